/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_cib_places.c: who is a server and who an arbitrator; clone-max, remote nodes, maintenance */
#include "cib_rows.h"

#define META(values) "<meta_attributes id='m'>" values "</meta_attributes>"
#define MAX(n)	     META(V("clone-max", #n))
#define OURS(meta)   CLONE("c_cotdb", meta COTDB)
#define BAN(id)	     "<rsc_location rsc='" id "' node='n3' score='-INFINITY'/>"
#define RULE(id, expression)                                                                       \
	"<rsc_location rsc='" id "'><rule score='-INFINITY'><expression " expression               \
	"/></rule></rsc_location>"
#define NOT_CLUSTER "attribute='#kind' operation='ne' value='cluster'"
#define VOTER	    "attribute='role' operation='eq' value='voter'"
#define REMOTE	    OCF("far", "pacemaker", "remote", "")
#define GUEST	    OCF("vm", "heartbeat", "VirtualDomain", META(V("remote-node", "inside")))

#define OP(name, call, code)                                                                       \
	"<lrm_rsc_op operation='" name "' call-id='" #call "' rc-code='" #code "' op-status='0'/>"
#define HISTORY(id, ops) "<lrm_resource id='" id "'>" ops "</lrm_resource>"
#define PROBED		 HISTORY("p_cotdb", OP("monitor", 1, 7))

/* Three nodes, of which n1 and n2 are online and probed. NULL is nothing, or for a history the same as theirs. */
struct cluster {
	const char *found, *resources, *constraints, *properties;
	const char *permanent, *transient, *history, *crmd; /* of n3 */
};

static const char *given(const char *text, const char *dflt)
{
	return text != NULL ? text : dflt;
}

static struct cib *cib_of(const struct cluster *c)
{
#define STATE(id, crmd, transient, history)                                                        \
	"<node_state id='" id "' crmd='" crmd "'><transient_attributes>" WITH(                     \
	    transient) "</transient_attributes><lrm><lrm_resources>" history                       \
		       "</lrm_resources></lrm></node_state>"
	static const char form[] =
	    "<cib><configuration><crm_config><cluster_property_set>%s</cluster_property_set>"
	    "</crm_config><nodes><node id='1' uname='n1'/><node id='2' uname='n2'/>"
	    "<node id='3' uname='n3'><instance_attributes>%s</instance_attributes></node></nodes>"
	    "<resources>%s<primitive id='f' class='stonith' type='x'/></resources>"
	    "<constraints>%s</constraints></configuration><status>" STATE("1", "online", "", PROBED)
		STATE("2", "1700000000", "", PROBED) STATE("3", "%s", "%s", "%s") "</status></cib>";
	char text[8192], error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;

	(void)snprintf(text, sizeof(text), form, given(c->properties, ""), given(c->permanent, ""),
		       c->resources, given(c->constraints, ""), given(c->crmd, "online"),
		       given(c->transient, ""), given(c->history, PROBED));
	if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	return cib;
}

/* What the rules from first to last find, as "rule particulars;..." */
static void expect_rows(const struct cluster *rows, size_t n, enum cib_rule first,
			enum cib_rule last)
{
	static const struct cib_corosync no_corosync = { .is_known = false };

	for (size_t i = 0; i < n; i++) {
		struct cib *cib = cib_of(&rows[i]);
		struct cib_findings f = { 0 };
		char text[4096] = "";

		cib_check(cib, &no_corosync, NULL, &f);
		for (size_t k = 0; k < f.n; k++) {
			const struct cib_rule_row *rule = cib_rule_row(f.list[k].rule);
			size_t len = strlen(text);

			if (f.list[k].rule >= first && f.list[k].rule <= last)
				(void)snprintf(text + len, sizeof(text) - len, "%s %s;", rule->name,
					       f.list[k].text + strlen(rule->sentence) + 2);
		}
		if (strcmp(text, rows[i].found) != 0)
			fail_msg("row %zu: found %s, not %s", i, text, rows[i].found);
		cib_findings_free(&f);
		cib_free(cib);
	}
}
#define EXPECT_ROWS(rows, first, last)                                                             \
	expect_rows(rows, sizeof(rows) / sizeof(rows[0]), CIB_RULE_##first, CIB_RULE_##last)

static void clone_max(void **state)
{
#define ERROR	 "clone-max c_cotdb has clone-max=2 for n1, n2, n3;"
#define OPEN	 "clone-max-open c_cotdb has clone-max=2 for n1, n2, n3;"
#define TWO	 .resources = OURS(MAX(2))
#define BOTH_TWO .resources = CLONE("c_fs", FS) OURS(MAX(2)), .constraints = BOTH("c_fs", "c_cotdb")
	static const struct cluster rows[] = {
		{ .found = "", .resources = OURS("") },
		{ .found = "", .resources = OURS(MAX(3)) },
		{ .found = ERROR, TWO },
		/* n3 is an arbitrator */
		{ .found = "", TWO, .constraints = BAN("c_cotdb") },
		/* a server that is banned for a while is none */
		{ .found = OPEN,
		  TWO,
		  .constraints = "<rsc_location id='cli-ban-c_cotdb-on-n3' rsc='c_cotdb' node='n3' "
				 "score='-INFINITY'/>" },
		{ .found = "",
		  TWO,
		  .constraints = RULE("c_cotdb", VOTER),
		  .permanent = V("role", "voter") },
		{ .found = "",
		  .resources = CLONE("c_fs", FS) OURS(MAX(2)),
		  .constraints = BOTH("c_fs", "c_cotdb") BAN("c_fs") },
		{ .found = "clone-max c_cotdb has clone-max=1 for n1, n2;",
		  .resources = OURS(MAX(1)),
		  .constraints = BAN("c_cotdb") },
		/* it may be one */
		{ .found = OPEN, TWO, .permanent = V("standby", "on") },
		{ .found = OPEN, TWO, .transient = V("standby", "on") },
		{ .found = OPEN, TWO, .crmd = "offline" },
		{ .found = OPEN, TWO, .history = "" },
		{ .found = OPEN, TWO, .history = HISTORY("p_cotdb", OP("monitor", 1, 5)) },
		{ .found = OPEN, TWO, .properties = V("placement-strategy", "utilization") },
		{ .found = OPEN,
		  TWO,
		  .constraints = RULE("c_cotdb", VOTER),
		  .transient = V("role", "voter") },
		{ .found = OPEN, BOTH_TWO, .history = PROBED HISTORY("p_fs", OP("start", 2, 1)) },
		/* it is none; a start that was refused does not make way for the next one */
		{ .found = ERROR, BOTH_TWO },
		{ .found = ERROR,
		  TWO,
		  .permanent = V("standby", "on"),
		  .transient = V("standby", "off") },
		{ .found = ERROR,
		  TWO,
		  .history = HISTORY("p_cotdb", OP("start", 2, 1) OP("stop", 3, 0)) },
		/* other clones */
		{ .found = "clone-max-open c_fs has clone-max=2 for n1, n2, n3;",
		  .resources = CLONE("c_fs", MAX(2) FS) OURS(""),
		  .constraints = BOTH("c_fs", "c_cotdb") },
		{ .found = "", .resources = CLONE("c_fs", MAX(2) FS) OURS("") },
		{ .found = "clone-max-smbd c_smbd has clone-max=1 for n1, n2, n3;",
		  .resources = OURS("") CLONE("c_smbd", MAX(1) SMBD) },
		{ .found = ERROR, .resources = CLONE("c_cotdb", MAX(2) GROUP("g", FS COTDB SMBD)) },
	};

	(void)state;
	EXPECT_ROWS(rows, CLONE_MAX, CLONE_MAX_SMBD);
}

static enum reason verdict_of_n3(const char *history, size_t n_members)
{
	struct cib_member members[] = { { 3, "n3", false },
					{ 1, "n1", false },
					{ 2, "n2", false } };
	const struct cib_corosync corosync = {
		.is_known = true, .own_nodeid = 3, .members = members, .n_members = n_members
	};
	struct cib *cib = cib_of(&(struct cluster){ TWO, .history = history });
	char text[CIB_TEXT_SIZE];
	enum reason verdict = cib_verdict(cib, &corosync, false, text, sizeof(text));

	cib_free(cib);
	return verdict;
}

static void only_a_start_is_refused(void **state)
{
#define STARTING "<lrm_rsc_op operation='start' call-id='-1' rc-code='193' op-status='-1'/>"
	(void)state;
	assert_int_equal(verdict_of_n3(PROBED, 3), REASON_CLONE_MAX);
	assert_int_equal(verdict_of_n3(HISTORY("p_cotdb", STARTING OP("monitor", 8, 0)), 3),
			 REASON_CLONE_MAX);
	assert_int_equal(verdict_of_n3(HISTORY("p_cotdb", OP("stop", 9, 0) OP("monitor", 8, 0)), 3),
			 REASON_CLONE_MAX);
	assert_int_equal(verdict_of_n3(HISTORY("p_cotdb", OP("start", 2, 0)), 3), REASON_NONE);
	assert_int_equal(verdict_of_n3(HISTORY("p_cotdb:1", OP("monitor", 2, 190)), 3),
			 REASON_NONE);
	/* an entry that corosync has no node for */
	assert_int_equal(verdict_of_n3(PROBED, 2), REASON_NONE);
}

static void instances_on_a_node(void **state)
{
	static const struct cluster rows[] = {
		{ .found = "", .resources = OURS(META(V("clone-node-max", "1"))) },
		{ .found = "clone-node-max c_cotdb has clone-node-max=0;",
		  .resources = OURS(META(V("clone-node-max", "0"))) },
		{ .found = "clone-node-max c_smbd has clone-node-max=2;",
		  .resources = OURS("") CLONE("c_smbd", META(V("clone-node-max", "2")) SMBD) },
		{ .found = "globally-unique c_smbd;",
		  .resources = OURS("") CLONE("c_smbd", META(V("globally-unique", "true")) SMBD) },
	};

	(void)state;
	EXPECT_ROWS(rows, GLOBALLY_UNIQUE, CLONE_NODE_MAX);
}

static void remote_nodes(void **state)
{
#define FAR .resources = CLONE("c_fs", FS) OURS("") REMOTE GUEST
	static const struct cluster rows[] = {
		{ .found = "remote-allowed c_cotdb on far, inside;", FAR },
		{ .found = "", FAR, .constraints = RULE("c_cotdb", NOT_CLUSTER) },
		{ .found = "",
		  FAR,
		  .constraints = RULE("c_fs", NOT_CLUSTER) BOTH("c_fs", "c_cotdb") },
		{ .found = "remote-allowed c_cotdb on inside;",
		  FAR,
		  .constraints =
		      RULE("c_cotdb", "attribute='#kind' operation='eq' value='remote'") },
		{ .found = "", FAR, .properties = V("symmetric-cluster", "false") },
	};

	(void)state;
	EXPECT_ROWS(rows, REMOTE_ALLOWED, REMOTE_ALLOWED);
}

static void maintenance(void **state)
{
	static const struct cluster rows[] = {
		{ .found = "", .resources = OURS("") },
		{ .found = "unmanaged the cluster is in maintenance-mode;",
		  .resources = OURS(""),
		  .properties = V("maintenance-mode", "true") },
		{ .found = "unmanaged the resource has maintenance=true;",
		  .resources = OURS(META(V("maintenance", "true"))) },
		{ .found = "unmanaged the resource has is-managed=false;",
		  .resources = OURS(META(V("is-managed", "false"))) },
		{ .found = "unmanaged n3 is in maintenance;",
		  .resources = OURS(""),
		  .transient = V("maintenance", "on") },
	};

	(void)state;
	EXPECT_ROWS(rows, UNMANAGED, UNMANAGED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(clone_max),	       cmocka_unit_test(only_a_start_is_refused),
		cmocka_unit_test(instances_on_a_node), cmocka_unit_test(remote_nodes),
		cmocka_unit_test(maintenance),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
