/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_votes.c: whose loss costs quorum, and why; rows are what votequorum and cmap answer */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>
#include <corosync/cmap.h>
#include <corosync/votequorum.h>
#include "tools/check/votes.h"

#define TWO  VOTEQUORUM_INFO_TWONODE
#define TIE  VOTEQUORUM_INFO_AUTO_TIE_BREAKER
#define LAST VOTEQUORUM_INFO_LAST_MAN_STANDING
#define CAST VOTEQUORUM_INFO_QDEVICE_CAST_VOTE

static const struct row {
	const char *votes; /* of n1, n2, ...; '-': away */
	unsigned int expected, quorum, device, flags;
	const char *tie_breaker, *found;
} rows[] = {
	{ "1", 1, 1, 0, 0, NULL, "" },
	{ "111", 3, 2, 0, 0, NULL, "" },
	{ "11", 2, 1, 0, TWO, NULL, "" },
	{ "1-", 2, 1, 0, TWO, NULL, "" },
	{ "11", 2, 2, 0, 0, NULL, "failover-quorum n1, n2; cause: two_node is not set" },
	{ "11", 3, 2, 1, CAST, NULL, "" },
	{ "11", 3, 2, 1, 0, NULL, "failover-quorum n1, n2; cause: the quorum device does not vote" },
	{ "111", 5, 3, 2, 0, NULL, "failover-quorum n1, n2, n3; cause: the quorum device does not vote" },
	{ "11-", 5, 3, 2, CAST, NULL, "" },
	{ "11", 2, 2, 0, TIE, NULL, "failover-quorum n1; cause: auto_tie_breaker favours that node" },
	{ "11", 2, 2, 0, TIE, "highest", "failover-quorum n2; cause: auto_tie_breaker favours that node" },
	{ "11", 2, 2, 0, TIE, "7 2 1", "failover-quorum n2; cause: auto_tie_breaker favours that node" },
	{ "1111", 4, 3, 0, TIE, NULL, "" },
	{ "111-", 4, 3, 0, TIE, NULL, "failover-suspended quorum needs n1; cause: n4 is not online" },
	{ "11-", 3, 2, 0, 0, NULL, "failover-suspended quorum needs n1, n2; cause: n3 is not online" },
	{ "111--", 5, 3, 0, LAST, NULL,
	  "failover-suspended quorum needs n1, n2, n3; cause: n4, n5 are not online" },
	{ "111--", 3, 2, 0, LAST, NULL, "" }, /* after last_man_standing_window */
	{ "211", 4, 3, 0, 0, NULL, "failover-quorum n1; cause: the nodes have different votes" },
	{ "2111", 5, 3, 0, 0, NULL, "" },
	{ "111", 4, 3, 0, 0, NULL,
	  "failover-quorum n1, n2, n3; cause: corosync expects more votes than there are" },
	{ "11", 0, 0, 0, 0, NULL, "failover-unknown corosync's votequorum does not answer" },
}, *row;

cs_error_t votequorum_initialize(votequorum_handle_t *handle, votequorum_callbacks_t *callbacks)
{
	(void)callbacks;
	*handle = 1;
	return row->expected != 0 ? CS_OK : CS_ERR_LIBRARY;
}

cs_error_t votequorum_finalize(votequorum_handle_t handle)
{
	return handle == 1 ? CS_OK : CS_ERR_BAD_HANDLE;
}

cs_error_t votequorum_getinfo(votequorum_handle_t handle, unsigned int nodeid,
			      struct votequorum_info *info)
{
	char own = row->votes[nodeid > 0 ? nodeid - 1 : 0];

	(void)handle;
	*info = (struct votequorum_info){ 0 };
	if (own == '-')
		return CS_ERR_NOT_EXIST;
	*info = (struct votequorum_info){ .node_votes = (unsigned int)(own - '0'),
					  .node_expected_votes = row->expected,
					  .highest_expected = row->expected,
					  .total_votes = (row->flags & CAST) != 0 ? row->device : 0,
					  .quorum = row->quorum,
					  .flags = row->flags,
					  .qdevice_votes = row->device };
	for (const char *v = row->votes; *v != '\0'; v++)
		info->total_votes += *v != '-' ? (unsigned int)(*v - '0') : 0;
	return CS_OK;
}

cs_error_t cmap_initialize(cmap_handle_t *handle)
{
	*handle = 1;
	return CS_OK;
}

cs_error_t cmap_finalize(cmap_handle_t handle)
{
	return handle == 1 ? CS_OK : CS_ERR_BAD_HANDLE;
}

cs_error_t cmap_get_string(cmap_handle_t handle, const char *key, char **text)
{
	(void)handle;
	if (row->tie_breaker == NULL || strcmp(key, "quorum.auto_tie_breaker_node") != 0)
		return CS_ERR_NOT_EXIST;
	*text = strdup(row->tie_breaker);
	return CS_OK;
}

cs_error_t cmap_get_uint32(cmap_handle_t handle, const char *key, uint32_t *number)
{
	(void)handle;
	*number = strstr(key, "lowest") != NULL ? 1 : (uint32_t)strcspn(row->votes, "-");
	return CS_OK;
}

static void losses(void **state)
{
	(void)state;
	for (row = rows; row < rows + sizeof(rows) / sizeof(rows[0]); row++) {
		struct cib_member members[5];
		struct cib_corosync c = { .is_known = true, .members = members };
		struct cib_findings f = { 0 };
		char text[2 * CIB_TEXT_SIZE] = "";

		for (uint32_t id = 1; row->votes[id - 1] != '\0'; id++) {
			members[c.n_members] =
			    (struct cib_member){ .nodeid = id,
						 .is_missing = row->votes[id - 1] == '-' };
			(void)snprintf(members[c.n_members++].name, CIB_NAME_SIZE, "n%u", id);
		}
		check_votes(&c, &f);
		assert_in_range(f.n, 0, 1);
		if (f.n > 0) {
			const struct cib_rule_row *rule = cib_rule_row(f.list[0].rule);

			(void)snprintf(text, sizeof(text), "%s %s", rule->name,
				       f.list[0].text + strlen(rule->sentence) + 2);
		}
		assert_string_equal(text, row->found);
		cib_findings_free(&f);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(losses) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
