/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_databases.c: what each node's smbd has attached, against the other nodes and against smb.conf */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <cmocka.h>
#include <json-c/json.h>
#include "tools/check/smbd.h"

#define OPENS "smbXsrv_open_global.tdb"
#define LOCAL                                                                                      \
	"'locking.tdb','brlock.tdb','leases.tdb','smbXsrv_session_global.tdb',"                    \
	"'smbXsrv_client_global.tdb','smbXsrv_tcon_global.tdb','smbXsrv_version_global.tdb'"
#define ALL LOCAL ",'" OPENS "'"
#define SMBD(age_ms)                                                                               \
	"'processes':[{'program':'cotdbd','age_ms':9000},{'program':'smbd','age_ms':" #age_ms "}]"
#define SETTLED "'is_active':true," SMBD(5000)
#define NODE(name, databases, rest)                                                                \
	"{'node':{'name':'" name "'},'samba':{'databases':[" databases "]}," rest "}"
#define BESIDE_A(nodes) "[" NODE("a", ALL, SETTLED) "," nodes "]"
#define WITH_NODEID(id)                                                                            \
	"{'node':{'name':'b','nodeid':" #id "},'samba':{'databases':[" LOCAL "]}," SETTLED "}"
#define START_ON(id, result)                                                                       \
	"<node_state id='" #id "' uname='n" #id                                                    \
	"' in_ccm='true' crmd='online' join='member' expected='member'>"                           \
	"<lrm><lrm_resources><lrm_resource id='s'><lrm_rsc_op id='s_last_0' operation='start' "    \
	"transition-key='1:1:0:x' interval='0' " result                                            \
	"/></lrm_resource></lrm_resources></lrm></node_state>"
#define STARTED_ON_1  START_ON(1, "op-status='0' rc-code='0' call-id='7'")
#define STARTING_ON_2 START_ON(2, "op-status='-1' rc-code='193' call-id='-1'")

static struct cib *cib;

static int cib_setup(void **state)
{
	static const char text[] =
	    "<cib><configuration><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/></nodes>"
	    "<resources><primitive id='s' class='ocf' provider='cotdb' type='smbd'/></resources>"
	    "</configuration><status>" STARTED_ON_1 STARTING_ON_2 "</status></cib>";
	char error[CIB_TEXT_SIZE];

	(void)state;
	return cib_of_text(text, strlen(text), &cib, error, sizeof(error));
}

static int cib_teardown(void **state)
{
	(void)state;
	cib_free(cib);
	return 0;
}

/* Frees them. should: the particulars of the only finding; NULL: there is none */
static void finding_expect(struct cib_findings *f, enum cib_rule rule, const char *should)
{
	assert_int_equal(f->n, should != NULL);
	if (should != NULL && f->n == 1) {
		assert_int_equal(f->list[0].rule, rule);
		assert_string_equal(f->list[0].text + strlen(cib_rule_row(rule)->sentence) + 2,
				    should);
	}
	cib_findings_free(f);
}

static void between_nodes(void **state)
{
	static const struct {
		const char *statuses, *found;
	} rows[] = {
		{ "[]", NULL },
		{ "[" NODE("a", LOCAL, SETTLED) "," NODE("b", LOCAL, SETTLED) "]", NULL },
		{ BESIDE_A(NODE("b", LOCAL, SETTLED) "," NODE("c", LOCAL, SETTLED)),
		  OPENS " is local on b, c, but clustered on a" },
		{ BESIDE_A(NODE("b", ALL ",'passdb.tdb'", SETTLED)), NULL },
		{ BESIDE_A(WITH_NODEID(1)), OPENS " is local on b, but clustered on a" },
		/* smbd is still starting */
		{ BESIDE_A(WITH_NODEID(2)), NULL },
		{ BESIDE_A(NODE("b", LOCAL, "'is_active':true," SMBD(4999))), NULL },
		{ BESIDE_A(NODE("b", LOCAL, "'is_active':false," SMBD(5000))), NULL },
		{ BESIDE_A(NODE("b", LOCAL, SETTLED ",'clients':{'attaching':1}")), NULL },
		{ BESIDE_A(NODE("b", LOCAL, SETTLED ",'waiting':{'waited_ms':4000}")), NULL },
		/* no smbd; an older release */
		{ BESIDE_A(NODE("b", "", "'is_active':true")), NULL },
		{ BESIDE_A("{" SETTLED "}"), NULL },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct json_object *statuses = json_tokener_parse(rows[i].statuses);
		struct cib_findings f = { 0 };

		assert_non_null(statuses);
		check_databases_agree(cib, statuses, &f);
		finding_expect(&f, CIB_RULE_DATABASES_DIFFER, rows[i].found);
		json_object_put(statuses);
	}
}

static void against_smb_conf(void **state)
{
	static const struct {
		const char *conf, *status, *found;
	} rows[] = {
		{ "[global]\n", NODE("a", ALL, SETTLED), NULL },
		{ "[global]\n", NODE("a", LOCAL, SETTLED), OPENS " is still local" },
		{ "[global]\n", WITH_NODEID(2), NULL },
		{ "[global]\n", "null", NULL },
		{ "[global]\n\tctdb:" OPENS " = no\n", NODE("a", LOCAL, SETTLED), NULL },
		{ "[global]\n\tctdb:" OPENS " = no\n", NODE("a", ALL, SETTLED),
		  OPENS " is still clustered" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct json_object *status = json_tokener_parse(rows[i].status);
		struct cib_findings f = { 0 };
		struct smb_conf conf;

		assert_int_equal(smb_conf_parse(strdup(rows[i].conf), &conf), 0);
		check_databases_in_force(cib, &conf, status, 1, &f);
		finding_expect(&f, CIB_RULE_SMBD_NOT_RESTARTED, rows[i].found);
		smb_conf_free(&conf);
		json_object_put(status);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(between_nodes),
					    cmocka_unit_test(against_smb_conf) };

	return cmocka_run_group_tests(tests, cib_setup, cib_teardown);
}
