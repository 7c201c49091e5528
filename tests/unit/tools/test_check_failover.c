/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_check_failover.c: when the scheduler is asked again, planned changes, and the rules about GlusterFS and CephFS.
 * What the real scheduler answers is tested in tests/system/agent/test-cib-failover.
 */
#include "tests/unit/lib/cib/cib_rows.h"

#include <sys/mman.h>
#include <unistd.h>
#include <libxml/parser.h>
#include "tools/check/failover.h"
#include "tools/forecast/effects.h"
#include "tools/forecast/scheduler.h"

static const struct cib_corosync no_corosync = { .is_known = false };
static const char *graph; /* NULL: it fails */
static size_t n_asked;

xmlDoc *scheduler_ask(xmlDoc *cib, uint64_t deadline_ms, char error[SCHEDULER_ERROR_SIZE])
{
	(void)cib, (void)deadline_ms;
	n_asked++;
	(void)snprintf(error, SCHEDULER_ERROR_SIZE, "broken");
	return graph != NULL ? xmlReadDoc((const xmlChar *)graph, NULL, NULL, 0) : NULL;
}

#define PINGD                                                                                      \
	"<rsc_location id=\"p\" rsc=\"ip\"><rule id=\"r\" score=\"-INFINITY\">"                    \
	"<expression id=\"e\" attribute=\"pingd\" "                                                \
	"operation=\"not_defined\"/></rule></rsc_location>"
#define LINKS                                                                                      \
	"<rsc_location id=\"k\" rsc-pattern=\"^ip$\"><rule id=\"kr\" score=\"-INFINITY\">"         \
	"<expression id=\"ke\" attribute=\"cotdb-link-%0\" operation=\"eq\" value=\"down\"/>"      \
	"</rule></rsc_location>"

/* Whether a CIB with these transient attributes makes it ask. found: the last finding */
static bool asks(int memory, const char *attributes, enum cib_rule found)
{
	static unsigned int updates;
	char text[4096], error[CIB_TEXT_SIZE];
	struct cib_findings f = { 0 };
	size_t before = n_asked;
	struct cib *cib = NULL;

	updates++;
	(void)snprintf(
	    text, sizeof(text),
	    "<cib num_updates=\"%u\"><configuration><nodes><node id=\"1\" uname=\"a\"/>"
	    "<node id=\"2\" uname=\"b\"/></nodes><resources>%s</resources><constraints>%s"
	    "</constraints></configuration><status><node_state id=\"1\" uname=\"a\" "
	    "crm-debug-origin=\"%u\"><transient_attributes>" WITH(
		"%s") "</transient_attributes></node_state></status></cib>",
	    updates, THREE IP("ip"), ALL SERVED("ip") PINGD LINKS, updates, attributes);
	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	check_failover(cib, &no_corosync, memory, 30000, &f);
	assert_int_equal(f.list[f.n - 1].rule, found);
	cib_findings_free(&f);
	cib_free(cib);
	return n_asked > before;
}

static void asks_after_a_change(void **state)
{
	const enum cib_rule none = CIB_RULE_VOTES_UNCHECKED;
	int m = memfd_create("memory", 0);

	(void)state;
	graph = "<transition_graph/>";
	assert_true(asks(m, V("load", "1"), none));
	assert_false(asks(m, V("load", "2"), none));
	assert_false(asks(m, V("load", "2") V("other", "1"), none));
	assert_true(asks(m, V("cotdb-link-ip", "down"), none));
	assert_true(asks(m, V("pingd", "1"), none));
	assert_true(asks(m, V("pingd", "0"), none));
	assert_true(asks(m, V("pingd", "0") V("fail-count-ip#start_0", "1"), none));
	assert_true(asks(m, V("standby", "on"), none));
	assert_false(asks(m, V("standby", "on"), none));
	(void)close(m);
}

static void asks_when_time_is_up(void **state)
{
	int m = memfd_create("memory", 0);

	(void)state;
	graph = "<transition_graph recheck-by=\"1000\"/>";
	assert_true(asks(m, "", CIB_RULE_VOTES_UNCHECKED));
	assert_true(asks(m, "", CIB_RULE_VOTES_UNCHECKED));
	graph = NULL;
	assert_true(asks(m, "", CIB_RULE_FAILOVER_UNKNOWN));
	assert_false(asks(m, "", CIB_RULE_FAILOVER_UNKNOWN));
	assert_int_equal(ftruncate(m, 100), 0);
	assert_true(asks(m, "", CIB_RULE_FAILOVER_UNKNOWN));
	(void)close(m);
}

#define ACTION(operation, id, node)                                                                \
	"<synapse><action_set><rsc_op operation=\"" operation "\" on_node=\"" node "\">"           \
	"<primitive id=\"" id "\"/></rsc_op></action_set></synapse>"
#define RUNS(id)                                                                                   \
	"<lrm_resource id=\"" id "\"><lrm_rsc_op operation=\"start\" "                             \
	"rc-code=\"0\"/></lrm_resource>"

static struct cib *planned_read(void)
{
	static const char text[] =
	    "<cib><configuration><nodes><node id=\"1\" uname=\"a\"/><node "
	    "id=\"2\" uname=\"b\"/></nodes>"
	    "<resources>" THREE IP("ip") "</resources><constraints>" ALL SERVED(
		"ip") "</constraints></configuration><status><node_state id=\"1\" uname=\"a\" "
		      "in_ccm=\"true\" crmd=\"online\" join=\"member\" "
		      "expected=\"member\"><lrm><lrm_resources>" RUNS("p") RUNS("q") RUNS("r")
			  RUNS("s:0")
			      RUNS("t") "</lrm_resources></lrm></node_state></status></cib>";
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;

	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	return cib;
}

static void a_plan_has_to_serve(void **state)
{
	struct cib *cib = planned_read();
	struct cib_findings f = { 0 };

	(void)state;
	graph = "<transition_graph/>";
	check_failover_planned(cib, 30000, &f);
	graph = NULL;
	check_failover_planned(cib, 30000, &f);
	assert_int_equal(f.n, 2);
	assert_int_equal(f.list[0].rule, CIB_RULE_ADDRESS_NOWHERE);
	assert_int_equal(f.list[1].rule, CIB_RULE_FAILOVER_UNKNOWN);
	cib_findings_free(&f);
	cib_free(cib);
}

static void effects_of_a_plan(void **state)
{
	struct cib *cib = planned_read();
	struct forecast_effects e;
	char text[256] = "";

	(void)state;
	graph = "<transition_graph>" ACTION("stop", "p", "a") ACTION("stop", "q", "a")
	    ACTION("start", "q", "b") ACTION("stop", "r", "a") ACTION("start", "r", "a")
		ACTION("demote", "s:0", "a") ACTION("monitor", "t", "a")
		    ACTION("stop", "new", "a") "</transition_graph>";
	assert_true(forecast_effects_find(cib, 30000, &e));
	for (const struct forecast_effect *x = e.list; x < e.list + e.n; x++)
		(void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s %s %s;",
			       x->verb, x->resource, x->node);
	assert_string_equal(text, "stop p a;move q a;restart r a;demote s a;");
	forecast_effects_free(&e);
	graph = NULL;
	assert_false(forecast_effects_find(cib, 30000, &e));
	assert_string_equal(e.error, "broken");
	forecast_effects_free(&e);
	cib_free(cib);
}

#define RETRY "<meta_attributes id=\"m\">" V("failure-timeout", "30s") "</meta_attributes>"
#define MOUNT(type, more, monitor)                                                                 \
	CLONE("c", OCF("fs", "heartbeat", "Filesystem",                                            \
		       WITH(V("fstype", type)) more "<operations>" monitor "</operations>"))
#define MONITOR(more, within)                                                                      \
	"<op id=\"o\" name=\"monitor\" interval=\"20s\" " more ">" within "</op>"
#define DEEP   WITH(V("OCF_CHECK_LEVEL", "20"))
#define WRITES "fs has OCF_CHECK_LEVEL=20, which fails when the filesystem is full;"
#define XFS                                                                                        \
	OCF("fs", "heartbeat", "Filesystem",                                                       \
	    WITH(V("fstype", "xfs")) "<operations>" MONITOR("", DEEP) "</operations>")

static void filesystems(void **state)
{
	static const struct {
		const char *resources, *found;
	} rows[] = {
		{ MOUNT("gfs2", "", MONITOR("timeout=\"40s\" on-fail=\"fence\"", "")), "" },
		{ MOUNT("glusterfs", "", MONITOR("timeout=\"40s\" on-fail=\"fence\"", "")),
		  "fs times out after 40 s, but a stall can last 90 s;"
		  "fs has on-fail=fence, so a stall can get all nodes fenced;fs;" },
		{ MOUNT("ceph", RETRY, MONITOR("timeout=\"2min\"", "")), "" },
		{ MOUNT("ceph", RETRY, MONITOR("", "")),
		  "fs times out after 20 s, but a stall can last 90 s;" },
		{ MOUNT("ceph", RETRY, MONITOR("timeout=\"90\"", WITH(V("OCF_CHECK_LEVEL", "10")))),
		  "" },
		{ MOUNT("ceph", RETRY,
			MONITOR("timeout=\"90\"", "") MONITOR("timeout=\"90\"", DEEP)),
		  WRITES },
		{ MOUNT("ceph", RETRY DEEP, MONITOR("timeout=\"90\"", "")), WRITES },
		{ XFS OCF("smbd", "cotdb", "smbd", RETRY), "" },
		{ "<group id=\"g\">" XFS OCF("smbd", "cotdb", "smbd", RETRY) "</group>", WRITES },
		{ MOUNT("ceph", RETRY, ""), "fs has none;" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib *cib = read_cib(rows[i].resources, "", NULL, "");
		struct cib_findings f = { 0 };
		char text[2048] = "";

		cib_check(cib, &no_corosync, NULL, &f);
		for (const struct cib_finding *x = f.list; x < f.list + f.n; x++) {
			size_t len = strlen(text);

			if (x->rule == CIB_RULE_FILESYSTEM_MONITOR ||
			    x->rule == CIB_RULE_START_RETRY)
				(void)snprintf(text + len, sizeof(text) - len, "%s;",
					       x->text + strlen(cib_rule_row(x->rule)->sentence) +
						   2);
		}
		assert_string_equal(text, rows[i].found);
		cib_findings_free(&f);
		cib_free(cib);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(asks_after_a_change), cmocka_unit_test(asks_when_time_is_up),
		cmocka_unit_test(a_plan_has_to_serve), cmocka_unit_test(effects_of_a_plan),
		cmocka_unit_test(filesystems),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
