/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_check_failover.c: when the scheduler is asked again, and the rules about GlusterFS and CephFS. What the real
 * scheduler answers is tested in tests/system/agent/test-cib-failover.
 */
#include "tests/unit/daemon/cib/cib_rows.h"

#include <sys/mman.h>
#include <unistd.h>
#include <libxml/parser.h>
#include "tools/check/failover.h"
#include "tools/check/scheduler.h"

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

#define RETRY "<meta_attributes id=\"m\">" V("failure-timeout", "30s") "</meta_attributes>"
#define MOUNT(type, more, monitor)                                                                 \
	CLONE("c", OCF("fs", "heartbeat", "Filesystem",                                            \
		       WITH(V("fstype", type)) more "<operations>" monitor "</operations>"))
#define MONITOR(more, within)                                                                      \
	"<op id=\"o\" name=\"monitor\" interval=\"20s\" " more ">" within "</op>"
#define DEEP	WITH(V("OCF_CHECK_LEVEL", "20"))
#define SHALLOW "fs lacks OCF_CHECK_LEVEL=20, so a dead mount passes;"

static void filesystems(void **state)
{
	static const struct {
		const char *resources, *found;
	} rows[] = {
		{ MOUNT("gfs2", "", MONITOR("timeout=\"40s\" on-fail=\"fence\"", "")), "" },
		{ MOUNT("glusterfs", "", MONITOR("timeout=\"40s\" on-fail=\"fence\"", "")),
		  "fs times out after 40 s, but a stall can last 90 s;"
		  "fs has on-fail=fence, so a stall can get all nodes fenced;" SHALLOW "fs;" },
		{ MOUNT("ceph", RETRY, MONITOR("timeout=\"2min\"", DEEP)), "" },
		{ MOUNT("ceph", RETRY, MONITOR("", DEEP)),
		  "fs times out after 20 s, but a stall can last 90 s;" },
		{ MOUNT("ceph", RETRY, MONITOR("timeout=\"90\"", WITH(V("OCF_CHECK_LEVEL", "10")))),
		  SHALLOW },
		{ MOUNT("ceph", RETRY,
			MONITOR("timeout=\"90\"", "") MONITOR("timeout=\"90\"", DEEP)),
		  "" },
		{ MOUNT("ceph", RETRY WITH(V("options", "noatime,ro")),
			MONITOR("timeout=\"90\"", "")),
		  "" },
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
		cmocka_unit_test(asks_after_a_change),
		cmocka_unit_test(asks_when_time_is_up),
		cmocka_unit_test(filesystems),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
