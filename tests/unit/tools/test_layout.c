/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_layout.c: the plans of tools/layout, as the daemon and `cotdb check` read them; long-layout asks Pacemaker */
#include <stdlib.h>
#include "tests/unit/lib/cib/cib_rows.h"
#include "tools/layout/layout.h"

#define BEFORE                                                                                     \
	"<cib><configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>"        \
	"<nvpair id='own' name='transition-delay' value='5s'/></cluster_property_set>"             \
	"</crm_config><nodes><node id='1' uname='a'/><node id='2' uname='b'/>"                     \
	"<node id='3' uname='voter'/></nodes><resources>"                                          \
	"<primitive id='p_ipmi' class='stonith' type='fence_ipmilan'/></resources>"                \
	"<constraints/></configuration></cib>"
#define ODD "/a <b> & \"c\" 'd' %s $(e) \xc3\xbc"

static const struct layout_address three[] = {
	{ .ip = "192.0.2.1", .prefix = 24, .nic = "eth0" },
	{ .id = "p_ip1", .ip = "2001:db8::1", .prefix = 64, .nic = "eth0" },
	{ .id = "vip", .ip = "192.0.2.3", .prefix = 24, .nic = "eth0" },
};

static struct cib *merged(const struct layout_plan *plan)
{
	char *text = layout_merge(plan, BEFORE, strlen(BEFORE)), error[CIB_TEXT_SIZE];
	struct cib *cib;

	assert_non_null(text);
	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	free(text);
	return cib;
}

static void clusters_are_right(void **state)
{
	static const char *const types[] = { "gfs2", "ocfs2", "glusterfs", "ceph", "xfs" };
	static const char *const voters[] = { "voter" };
	static const struct cib_corosync no_corosync = { .is_known = false };

	(void)state;
	for (size_t i = 0; i < sizeof(types) / sizeof(types[0]); i++) {
		const struct layout_filesystem mounts[] = {
			{ .device = "/dev/a", .directory = ODD, .fstype = types[i] },
			{ .device = "/dev/b",
			  .directory = "/b",
			  .fstype = types[i],
			  .is_for_shares = true },
		};
		bool is_passive = strcmp(types[i], "xfs") == 0, is_movable[16];
		const struct layout_spec spec = {
			.is_active_passive = is_passive,
			.lock = is_passive ? "/elsewhere/lock" : ODD "/lock",
			.filesystems = mounts,
			.n_filesystems = 2,
			.addresses = three,
			.n_addresses = 3,
			.voters = voters,
			.n_voters = 1,
		};
		struct layout_plan plan = { .n = 0 };
		struct cib_findings f = { 0 };
		size_t movable = 0;
		struct cib *cib;

		layout_cluster(&plan, &spec);
		assert_null(layout_problem(&plan, LAYOUT_XML));
		cib = merged(&plan);
		cib_check(cib, &no_corosync, NULL, &f);
		for (size_t k = 0; k < f.n; k++)
			if (f.list[k].severity != CIB_INFO)
				fail_msg("%s: %s", types[i], f.list[k].text);
		assert_string_equal(cib_param(cib_cotdb(cib), "recovery_lock").text, spec.lock);
		assert_string_equal(cib_property(cib, "transition-delay"), "300ms");
		assert_true(cib_keeps_cotdb_off(cib, "voter"));
		assert_false(cib_keeps_cotdb_off(cib, "a"));
		assert_false(cib_bans(cib, &cib->primitives[0], "voter"));
		assert_in_range(cib->n_primitives, 1, 16);
		assert_int_equal(cib_movable(cib, is_movable), 0);
		for (size_t k = 0; k < cib->n_primitives; k++)
			movable += is_movable[k];
		assert_int_equal(movable, 3);
		cib_findings_free(&f);
		cib_free(cib);
		layout_free(&plan);
	}
}

static void addresses_get_free_ids(void **state)
{
	struct layout_plan plan = { .n = 0 };

	(void)state;
	layout_addresses(&plan, &(struct layout_spec){ .addresses = three, .n_addresses = 3 });
	assert_string_equal(layout_find(&plan, "p_ip2")->params.pair[0].value, "192.0.2.1");
	assert_string_equal(layout_find(&plan, "p_ip1")->params.pair[0].value, "2001:db8::1");
	layout_free(&plan);
}

static void what_a_tool_cannot_take(void **state)
{
	static const struct {
		const char *lock, *voter, *filesystem;
		bool is_refused[3]; /* by enum layout_tool */
	} rows[] = {
		{ "/it's $(a)", "a.example", "c_fs", { false, false, false } },
		{ "/a\nproperty x=y", "a", "c_fs", { true, true, true } },
		{ "/\xfc", "a", "c_fs", { true, true, true } },
		{ "/\xc3\xbc", "a", "c_fs", { true, false, false } },
		{ "/a\\b", "a", "c_fs", { true, false, false } },
		{ "/a", "a or defined b", "c_fs", { true, true, false } },
		{ "/a", "a", "--force", { true, true, false } },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		const struct layout_filesystem fs = { .id = rows[i].filesystem };
		const struct layout_spec spec = { .lock = rows[i].lock,
						  .filesystems = &fs,
						  .n_filesystems = 1,
						  .voters = &rows[i].voter,
						  .n_voters = 1 };
		struct layout_plan plan = { .n = 0 };

		layout_cluster(&plan, &spec);
		for (int tool = LAYOUT_CRM; tool <= LAYOUT_XML; tool++) {
			char *problem = layout_problem(&plan, (enum layout_tool)tool);

			assert_int_equal(problem != NULL, rows[i].is_refused[tool]);
			assert_true(problem == NULL || strchr(problem, '\n') == NULL);
			free(problem);
		}
		assert_null(layout_merge(&plan, "<other/>", strlen("<other/>")));
		layout_free(&plan);
	}
}

/* The reference is made from rules.def by a script, so that table has the values written out */
static void the_table_of_check_agrees(void **state)
{
	static const struct {
		enum cib_rule rule;
		const char *words;
	} rows[] = {
		/* clang-format off */
		{ CIB_RULE_NO_MONITOR, "interval=" LAYOUT_TEXT(LAYOUT_MONITOR_S) "s" },
		{ CIB_RULE_START_RETRY, "failure-timeout=" LAYOUT_FAILURE_TIMEOUT " " },
		{ CIB_RULE_NO_STICKINESS, "resource-stickiness --update " LAYOUT_STICKINESS },
		{ CIB_RULE_FILESYSTEM_MONITOR, "interval=" LAYOUT_TEXT(LAYOUT_MOUNT_MONITOR_S)
		  "s timeout=" LAYOUT_TEXT(LAYOUT_MOUNT_TIMEOUT_S) "s'" },
		/* clang-format on */
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		assert_non_null(
		    strstr(cib_finding_cure(&(struct cib_finding){ .rule = rows[i].rule }),
			   rows[i].words));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(clusters_are_right),
		cmocka_unit_test(addresses_get_free_ids),
		cmocka_unit_test(what_a_tool_cannot_take),
		cmocka_unit_test(the_table_of_check_agrees),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
