/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_cib_check.c: the rules over CIBs that crmsh wrote (samples/), over changed ones, and
 * the verdict that a node gets; the schema.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "tools/check/findings.h"

#define GOOD   sample("crmsh-clone.xml")
#define POOR   sample("crmsh-poor.xml")
#define SCHEMA "cib-schema/cotdb.rng"

static struct cib_member two[] = { { 1, "node1", false }, { 2, "node2", false } };
static const struct cib_corosync agreed = {
	.is_known = true, .own_nodeid = 1, .members = two, .n_members = 2
};

static bool has(const struct cib_findings *f, enum cib_rule rule)
{
	for (size_t i = 0; i < f->n; i++) {
		if (f->list[i].rule == rule)
			return true;
	}
	return false;
}

static void assert_rules(const struct cib_findings *f, const enum cib_rule *rules, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		if (!has(f, rules[i]))
			fail_msg("%s was not found", cib_rule_row(rules[i])->name);
	}
	for (size_t i = 0; i < f->n; i++) {
		size_t k = 0;

		while (k < n && rules[k] != f->list[i].rule)
			k++;
		if (k == n)
			fail_msg("unexpected: %s: %s", cib_rule_row(f->list[i].rule)->name,
				 f->list[i].text);
	}
}
#define RULES(f, ...)                                                                              \
	assert_rules(f, (const enum cib_rule[]){ __VA_ARGS__ },                                    \
		     sizeof((const enum cib_rule[]){ __VA_ARGS__ }) / sizeof(enum cib_rule))

/* Its path, until the next call; make check says where the sources are */
static const char *sample(const char *name)
{
	static char path[PATH_MAX];
	const char *srcdir = getenv("srcdir");

	(void)snprintf(path, sizeof(path), "%s/tests/unit/lib/cib/samples/%s",
		       srcdir != NULL ? srcdir : ".", name);
	return path;
}

static char *slurp(const char *path)
{
	FILE *f = fopen(path, "r");
	char *text = calloc(1, 65536);

	assert_non_null(f);
	assert_non_null(text);
	assert_true(fread(text, 1, 65535, f) > 0);
	(void)fclose(f);
	return text;
}

/* The good CIB with the first occurrence of one text replaced by another */
static struct cib *changed(const char *from, const char *to)
{
	char *text = slurp(GOOD), *at = strstr(text, from), error[CIB_TEXT_SIZE];
	char *new = calloc(1, 65536 + strlen(to));
	struct cib *cib = NULL;

	assert_non_null(at);
	assert_non_null(new);
	(void)sprintf(new, "%.*s%s%s", (int)(at - text), text, to, at + strlen(from));
	if (cib_of_text(new, strlen(new), &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	free(text);
	free(new);
	return cib;
}

/* What the daemon says of the CIB that was checked last */
static enum reason verdict;
static char verdict_text[CIB_TEXT_SIZE];

/* The findings over that CIB, which is dropped */
static struct cib_findings check(struct cib *cib, const struct cib_corosync *corosync,
				 const struct options *options)
{
	struct cib_findings f = { 0 };

	cib_check(cib, corosync, options, &f);
	verdict = cib_verdict(cib, corosync, has(&f, CIB_RULE_UNFENCED), verdict_text,
			      sizeof(verdict_text));
	cib_free(cib);
	return f;
}

static struct cib *read_file(const char *path)
{
	struct cib *cib = NULL;
	char error[CIB_TEXT_SIZE];

	if (cib_of_file(path, &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	return cib;
}

static void nothing_is_wrong(void **state)
{
	struct cib_findings f = check(read_file(GOOD), &agreed, NULL);

	(void)state;
	assert_int_equal(f.n, 0);
	assert_int_equal(verdict, REASON_NONE);
	assert_string_equal(verdict_text, "");
	cib_findings_free(&f);
}

static void much_is_wrong(void **state)
{
	struct cib_findings f = check(read_file(POOR), &agreed, NULL);

	(void)state;
	RULES(&f, CIB_RULE_FENCING_DISABLED, CIB_RULE_UNFENCED, CIB_RULE_NO_QUORUM_IGNORE,
	      CIB_RULE_GLOBALLY_UNIQUE, CIB_RULE_CLONE_NODE_MAX, CIB_RULE_PROMOTABLE,
	      CIB_RULE_NOTIFY, CIB_RULE_MONITOR_ON_FAIL, CIB_RULE_STOP_ON_FAIL,
	      CIB_RULE_START_TIMEOUT, CIB_RULE_STOP_TIMEOUT, CIB_RULE_START_RETRY,
	      CIB_RULE_BAD_PARAMETER, CIB_RULE_NO_RECOVERY_LOCK);
	/* allow_unfenced=true accepts it */
	assert_int_equal(verdict, REASON_NONE);
	cib_findings_free(&f);
}

/* One change of the good CIB, the rules that it breaks */
static void each_rule(void **state)
{
	static const struct {
		const char *from, *to;
		enum cib_rule rule;
	} cases[] = {
		{ "\"stonith\" type", "\"systemd\" type", CIB_RULE_NO_FENCING_DEVICE },
		{ "value=\"stop\"", "value=\"ignore\"", CIB_RULE_NO_QUORUM_IGNORE },
		{ "provider=\"cotdb\"", "provider=\"other\"", CIB_RULE_NO_RESOURCE },
		{ "<constraints/>", "", CIB_RULE_COUNT },
		{ "name=\"interleave\"", "name=\"notify\"", CIB_RULE_NOTIFY },
		{ "on-fail=\"fence\"", "on-fail=\"restart\"", CIB_RULE_MONITOR_ON_FAIL },
		{ " on-fail=\"fence\"", "", CIB_RULE_MONITOR_ON_FAIL },
		{ "name=\"monitor\" interval=\"10s\"", "name=\"monitor\" interval=\"0\"",
		  CIB_RULE_NO_MONITOR },
		{ "name=\"monitor\"", "name=\"monitor\" enabled=\"false\"", CIB_RULE_NO_MONITOR },
		{ "name=\"stop\"", "name=\"stop\" on-fail=\"ignore\"", CIB_RULE_STOP_ON_FAIL },
		{ "name=\"start\" interval=\"0s\" timeout=\"60s\"",
		  "name=\"start\" interval=\"0s\"", CIB_RULE_START_TIMEOUT },
		{ "name=\"stop\" interval=\"0s\" timeout=\"60s\"",
		  "name=\"stop\" interval=\"0s\" timeout=\"10\"", CIB_RULE_STOP_TIMEOUT },
		/* the daemon's own time-outs add up to 21 s, draining among them */
		{ "name=\"stop\" interval=\"0s\" timeout=\"60s\"",
		  "name=\"stop\" interval=\"0s\" timeout=\"25s\"", CIB_RULE_STOP_TIMEOUT },
		{ "name=\"stop\" interval=\"0s\" timeout=\"60s\"",
		  "name=\"stop\" interval=\"0s\" timeout=\"26s\"", CIB_RULE_COUNT },
		{ "<nvpair name=\"recovery_lock\"",
		  "<nvpair name=\"drain_timeout\" value=\"45s\" "
		  "id=\"x\"/><nvpair name=\"recovery_lock\"",
		  CIB_RULE_STOP_TIMEOUT },
		{ "failure-timeout", "migration-threshold", CIB_RULE_START_RETRY },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"", "port\" value=\"0\"",
		  CIB_RULE_BAD_PARAMETER },
		/* What only the daemon's start would refuse */
		{ "<nvpair name=\"recovery_lock\"",
		  "<nvpair name=\"log_level\" value=\"verbose\" id=\"x\"/><nvpair "
		  "name=\"recovery_lock\"",
		  CIB_RULE_BAD_PARAMETER },
		{ "<nvpair name=\"recovery_lock\"",
		  "<nvpair name=\"workers\" value=\"0\" id=\"x\"/><nvpair name=\"recovery_lock\"",
		  CIB_RULE_BAD_PARAMETER },
		{ "/clusterfs/.cotdb.lock", "", CIB_RULE_NO_RECOVERY_LOCK },
		{ "id=\"2\" uname", "id=\"3\" uname", CIB_RULE_NODE_ID },
		{ "uname=\"node2\"", "uname=\"node9\"", CIB_RULE_NODE_NAME },
		{ "id=\"2\" uname=\"node2\"", "id=\"node2\" uname=\"node2\" type=\"remote\"",
		  CIB_RULE_NODE_REMOTE },
		{ "<node id=\"2\" uname=\"node2\"/>", "", CIB_RULE_NODE_MISSING },
		{ "\"pcmk_host_list\"", "\"pcmk_delay_max\"", CIB_RULE_COUNT },
		{ "pcmk_host_list\" value=\"node1 node2\"", "pcmk_delay_max\" value=\"40s\"",
		  CIB_RULE_FENCE_GRACE },
		{ "pcmk_host_list\" value=\"node1 node2\"",
		  "pcmk_delay_base\" value=\"node1:0s;node2:40s\"", CIB_RULE_FENCE_GRACE },
		{ "pcmk_host_list\" value=\"node1 node2\"",
		  "pcmk_delay_base\" value=\"node1:0s node2:1s\"", CIB_RULE_COUNT },
		{ "stonith-enabled\" value=\"true\"", "fencing-enabled\" value=\"false\"",
		  CIB_RULE_FENCING_DISABLED },
		{ "<nvpair name=\"stonith-enabled",
		  "<nvpair name=\"fencing-enabled\" value=\"no\" "
		  "id=\"f\"/><nvpair name=\"stonith-enabled",
		  CIB_RULE_FENCING_DISABLED },
		{ "<nvpair name=\"stonith-enabled",
		  "<nvpair name=\"fencing-enabled\" value=\"no\" "
		  "id=\"f\"/><nvpair name=\"stonith-enabled",
		  CIB_RULE_FENCING_NAMES },
		{ "<nvpair name=\"stonith-enabled",
		  "<nvpair name=\"fencing-enabled\" value=\"yes\" "
		  "id=\"f\"/><nvpair name=\"stonith-enabled",
		  CIB_RULE_COUNT },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_findings f = check(changed(cases[i].from, cases[i].to), &agreed, NULL);

		if (cases[i].rule == CIB_RULE_COUNT)
			assert_int_equal(f.n, 0);
		else if (!has(&f, cases[i].rule))
			fail_msg("%s does not break %s", cases[i].to,
				 cib_rule_row(cases[i].rule)->name);
		cib_findings_free(&f);
	}
}

static void cures_of_operations(void **state)
{
	static const struct {
		const char *from, *to;
		enum cib_rule rule;
		const char *cure;
	} cases[] = {
		{ " on-fail=\"fence\"", "", CIB_RULE_MONITOR_ON_FAIL,
		  "cibadmin --modify --xml-text '<op id=\"p_cotdb-monitor-10s\" "
		  "on-fail=\"fence\"/>'" },
		{ "timeout=\"60s\" id=\"p_cotdb-stop-0s\"",
		  "timeout=\"7s\" on-fail=\"fence\" id=\"p_cotdb-stop-0s\"", CIB_RULE_STOP_TIMEOUT,
		  "cibadmin --modify --xml-text '<op id=\"p_cotdb-stop-0s\" timeout=\"26s\"/>'" },
		/* one of several */
		{ "on-fail=\"fence\" id=\"p_cotdb-monitor-10s\"/>",
		  "id=\"one\"/><op name=\"monitor\" interval=\"60s\" "
		  "on-fail=\"fence\" id=\"two\"/>",
		  CIB_RULE_MONITOR_ON_FAIL,
		  "cibadmin --modify --xml-text '<op id=\"one\" on-fail=\"fence\"/>'" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_findings f = check(changed(cases[i].from, cases[i].to), &agreed, NULL);

		RULES(&f, cases[i].rule);
		assert_string_equal(cib_finding_cure(&f.list[0]), cases[i].cure);
		cib_findings_free(&f);
	}
}

/* A DLM needs quorum to unmount its filesystems, so Pacemaker may not stop them without */
static void quorum_policy(void **state)
{
#define POLICY(value) "<nvpair id=\"p\" name=\"no-quorum-policy\" value=\"" value "\"/>"
#define DLM	      "<primitive id=\"d\" class=\"ocf\" provider=\"pacemaker\" type=\"controld\"/>"
	static const struct {
		const char *policy, *resource, *cure;
	} cases[] = {
		{ "", "", NULL },
		{ POLICY("freeze"), DLM, NULL },
		{ POLICY("suicide"), DLM, NULL },
		{ POLICY("ignore"), "", "--name no-quorum-policy --update stop" },
		{ POLICY("ignore"), DLM, "--name no-quorum-policy --update freeze" },
		{ POLICY("stop"), DLM, "--name no-quorum-policy --update freeze" },
		{ "", DLM, "--name no-quorum-policy --update freeze" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char text[1024], error[CIB_TEXT_SIZE];
		const char *cure = NULL;
		struct cib_findings f;
		struct cib *cib;

		(void)snprintf(text, sizeof(text),
			       "<cib><configuration><crm_config><cluster_property_set id=\"s\">%s"
			       "</cluster_property_set></crm_config><resources>%s</resources>"
			       "</configuration></cib>",
			       cases[i].policy, cases[i].resource);
		assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
		f = check(cib, &agreed, NULL);
		for (size_t k = 0; k < f.n; k++) {
			if (strstr(f.list[k].text, "no-quorum-policy") != NULL) {
				assert_null(cure); /* two would contradict each other */
				cure = cib_finding_cure(&f.list[k]);
			}
		}
		if (cases[i].cure == NULL)
			assert_null(cure);
		else
			assert_true(cure != NULL && strstr(cure, cases[i].cure) != NULL);
		cib_findings_free(&f);
	}
}

/* Only a static list proves that a device is not for a node */
static void devices_for_all(void **state)
{
#define HOSTS		 "pcmk_host_list\" value=\"node1 node2\""
#define AND(name, value) "\" id=\"first\"/><nvpair name=\"" name "\" value=\"" value "\""
	static const struct {
		const char *from, *to;
		bool is_found;
	} cases[] = {
		{ HOSTS, "pcmk_host_list\" value=\"node1\"", true },
		{ HOSTS, "pcmk_host_list\" value=\"node1,NODE2\"", false },
		{ HOSTS, "pcmk_host_list\" value=\"node1 node20\"", true },
		{ HOSTS, "pcmk_host_map\" value=\"node1:7;node2:8,9\"", false },
		{ HOSTS, "pcmk_host_map\" value=\"node1:node2\"", true },
		{ HOSTS, "pcmk_host_map\" value=\"node1=7 node2=8\"", false },
		{ HOSTS, "pcmk_host_check\" value=\"static-list\"", true },
		{ HOSTS, "pcmk_host_list\" value=\"node1" AND("pcmk_host_check", "dynamic-list"),
		  false },
		{ HOSTS, "pcmk_host_list\" value=\"node1" AND("pcmk_host_check", "status"), false },
		{ HOSTS, "pcmk_host_list\" value=\"node1" AND("pcmk_host_check", "none"), false },
		{ HOSTS, "ip\" value=\"192.0.2.1\"", false },
		{ HOSTS, "pcmk_host_list\" value=\"node1" AND("pcmk_host_map", "node2:3"), false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_findings f = check(changed(cases[i].from, cases[i].to), &agreed, NULL);

		if (has(&f, CIB_RULE_NODE_UNFENCEABLE) != cases[i].is_found)
			fail_msg("%s: %s", cases[i].to, cases[i].is_found ? "not found" : "found");
		cib_findings_free(&f);
	}
}

/* A device with a wrong password starts on no node. What counts is whether the other nodes can use it. */
static void devices_that_have_failed(void **state)
{
#define STATE(id, crmd, count)                                                                     \
	"<node_state id=\"" id "\" uname=\"node" id "\" crmd=\"" crmd "\"><transient_attributes>"  \
	"<instance_attributes><nvpair name=\"fail-count-f#start_0\" value=\"" count "\"/>"         \
	"</instance_attributes></transient_attributes></node_state>"
#define FAILED(id) STATE(id, "online", "INFINITY")
	static const char format[] =
	    "<cib><configuration><nodes><node id=\"1\" uname=\"node1\"/><node id=\"2\" "
	    "uname=\"node2\"/><node id=\"3\" uname=\"node3\"/></nodes><resources><primitive "
	    "id=\"f\" class=\"stonith\" type=\"fence_x\"/></resources></configuration>"
	    "<status>%s</status></cib>";
	static const struct {
		const char *status;
		bool may_fence_node1;
	} cases[] = {
		{ "", true },
		{ FAILED("1") FAILED("2") FAILED("3"), false },
		{ STATE("1", "online", "0") FAILED("2") FAILED("3"), false },
		{ FAILED("1") FAILED("2") STATE("3", "online", "1"), true },
		{ FAILED("1") FAILED("2") STATE("3", "offline", "0"), false },
		{ FAILED("1") STATE("2", "offline", "INFINITY"), true },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char text[4096], error[CIB_TEXT_SIZE];
		struct cib *cib = NULL;

		snprintf(text, sizeof(text), format, cases[i].status);
		if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
			fail_msg("%s", error);
		if (cib_may_fence(cib, "node1") != cases[i].may_fence_node1)
			fail_msg("case %zu", i);
		cib_free(cib);
	}
}

static void devices_by_topology_or_watchdog(void **state)
{
#define LEVEL(target, devices)                                                                     \
	"<fencing-topology><fencing-level id=\"t\" " target " index=\"1\" devices=\"" devices      \
	"\"/></fencing-topology>"
#define ONE                                                                                        \
	"<nvpair name=\"pcmk_host_list\" value=\"node1\" "                                         \
	"id=\"l\"/></instance_attributes></primitive>"
	static const char alone[] =
	    "<cib><configuration><crm_config><cluster_property_set id=\"s\">%s"
	    "</cluster_property_set></crm_config><nodes><node id=\"1\" uname=\"node1\"/>"
	    "<node id=\"2\" uname=\"node2\"/></nodes><resources><primitive id=\"f\" "
	    "class=\"stonith\" type=\"fence_x\"><instance_attributes id=\"i\">" ONE
	    "</resources>%s</configuration></cib>";
	static const struct {
		const char *property, *topology;
		bool is_found;
	} cases[] = {
		{ "", "", true },
		/* the device does not become one for node2 by being named */
		{ "", LEVEL("target=\"node2\"", "f"), true },
		{ "", LEVEL("target=\"node1\"", "f"), true },
		{ "<nvpair id=\"w\" name=\"have-watchdog\" value=\"true\"/>"
		  "<nvpair id=\"t\" name=\"stonith-watchdog-timeout\" value=\"10s\"/>",
		  "", false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		char text[4096], error[CIB_TEXT_SIZE];
		struct cib *cib = NULL;
		struct cib_findings f;

		snprintf(text, sizeof(text), alone, cases[i].property, cases[i].topology);
		if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
			fail_msg("%s", error);
		f = check(cib, &agreed, NULL);
		if (has(&f, CIB_RULE_NODE_UNFENCEABLE) != cases[i].is_found)
			fail_msg("case %zu: %s", i, cases[i].is_found ? "not found" : "found");
		cib_findings_free(&f);
	}
}

/* Levels choose among devices that are for the node */
static void devices_in_levels(void **state)
{
	static const struct {
		const char *level;
		bool is_found;
	} cases[] = {
		{ LEVEL("target=\"node2\"", "fencing"), false },
		{ LEVEL("target=\"node2\"", "fencing,other"), true },
		{ LEVEL("target=\"node2\"", "other"), true },
		{ LEVEL("target=\"node9\"", "other"), false },
		{ LEVEL("target-pattern=\"node.*\"", "other"), false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_findings f =
		    check(changed("<constraints/>", cases[i].level), &agreed, NULL);

		if (has(&f, CIB_RULE_NODE_UNFENCEABLE) != cases[i].is_found)
			fail_msg("%s: %s", cases[i].level,
				 cases[i].is_found ? "not found" : "found");
		cib_findings_free(&f);
	}
}

/* Without a clone, twice, in a bundle */
static void around_the_primitive(void **state)
{
#define COTDB(id) "<primitive id=\"" id "\" class=\"ocf\" provider=\"cotdb\" type=\"cotdbd\"/>"
	struct cib_findings f =
	    check(changed("<clone id", COTDB("again") "<clone id"), &agreed, NULL);

	(void)state;
	assert_true(has(&f, CIB_RULE_SEVERAL_RESOURCES));
	assert_true(has(&f, CIB_RULE_NOT_CLONED));
	assert_true(has(&f, CIB_RULE_NO_MONITOR));
	cib_findings_free(&f);
	f = check(changed("<clone id", "<bundle id=\"b\">" COTDB("again") "</bundle><clone id"),
		  &agreed, NULL);
	assert_true(has(&f, CIB_RULE_IN_BUNDLE));
	cib_findings_free(&f);
}

/* Only what is about this node or about the cluster keeps this node out */
static void verdicts(void **state)
{
	static const struct {
		const char *from, *to;
		uint32_t own;
		enum reason reason;
	} cases[] = {
		{ "id=\"2\" uname", "id=\"3\" uname", 2, REASON_TOPOLOGY },
		{ "id=\"2\" uname", "id=\"3\" uname", 1, REASON_NONE },
		{ "uname=\"node1\"", "uname=\"nodeX\"", 1, REASON_TOPOLOGY },
		{ "<node id=\"2\" uname=\"node2\"/>", "", 2, REASON_NONE },
		{ "stonith-enabled\" value=\"true\"", "stonith-enabled\" value=\"false\"", 1,
		  REASON_FENCING_DISABLED },
		{ "\"stonith\" type", "\"systemd\" type", 2, REASON_NO_FENCING_DEVICE },
		{ "name=\"monitor\"", "name=\"start\"", 1, REASON_NONE },
	};
	struct cib_corosync corosync = agreed;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_findings f;

		corosync.own_nodeid = cases[i].own;
		f = check(changed(cases[i].from, cases[i].to), &corosync, NULL);
		assert_int_equal(verdict, cases[i].reason);
		assert_int_equal(verdict_text[0] != '\0', cases[i].reason != REASON_NONE);
		cib_findings_free(&f);
	}
}

static void unfenced_only_where_quorum_decides(void **state)
{
	struct cib_corosync corosync = agreed;
	struct options options;
	struct cib_findings f;
	char error[CIB_TEXT_SIZE];
	static const char off[] = "stonith-enabled\" value=\"false\"";
	static const char on[] = "stonith-enabled\" value=\"true\"";

	(void)state;
	options_init(&options);
	assert_int_equal(options_parse(&options, "--allow_unfenced=true", error, sizeof(error)), 0);
	f = check(changed(on, off), &corosync, &options);
	assert_int_equal(verdict, REASON_NONE);
	assert_true(has(&f, CIB_RULE_UNFENCED));
	cib_findings_free(&f);

	corosync.is_two_node = true;
	f = check(changed(on, off), &corosync, &options);
	assert_int_equal(verdict, REASON_UNFENCED_TWO_NODE);
	cib_findings_free(&f);
	f = check(read_file(GOOD), &corosync, &options); /* refused with fencing, too */
	assert_int_equal(verdict, REASON_UNFENCED_TWO_NODE);
	cib_findings_free(&f);

	corosync.is_two_node = false;
	corosync.has_auto_tie_breaker = true; /* one half has quorum, as with an odd number */
	f = check(changed(on, off), &corosync, &options);
	assert_int_equal(verdict, REASON_NONE);
	cib_findings_free(&f);
}

static void corosync_side(void **state)
{
	struct cib_member odd[] = { { 1, "", false }, { 2000, "far", false } };
	struct cib_corosync corosync = { .is_known = true,
					 .is_crypto_off = true,
					 .own_nodeid = 1,
					 .members = odd,
					 .n_members = 2 };
	struct cib_findings f = check(read_file(GOOD), &corosync, NULL);

	(void)state;
	RULES(&f, CIB_RULE_NODE_NO_NAME, CIB_RULE_NODEID_TOO_HIGH, CIB_RULE_NODE_MISSING,
	      CIB_RULE_CRYPTO_OFF);
	cib_findings_free(&f);
}

static void long_token(void **state)
{
	struct cib_corosync corosync = agreed;
	struct cib_findings f;

	(void)state;
	corosync.token_ms = 19000;
	corosync.consensus_ms = 22800;
	/* fence_grace has grown above the delay */
	f = check(changed(HOSTS, "pcmk_delay_max\" value=\"40s\""), &corosync, NULL);
	assert_int_equal(f.n, 0);
	f = check(changed("\"60s\" id=\"p_cotdb-stop", "\"30s\" id=\"p_cotdb-stop"), &corosync,
		  NULL);
	RULES(&f, CIB_RULE_STOP_TIMEOUT);
	cib_findings_free(&f);
	corosync.token_ms = 30000;
	f = check(read_file(GOOD), &corosync, NULL);
	RULES(&f, CIB_RULE_MONITOR_TIMEOUT);
	assert_non_null(
	    strstr(cib_finding_cure(&f.list[0]), "\"p_cotdb-monitor-10s\" timeout=\"50s\""));
	cib_findings_free(&f);
}

/* A lockspace is left within lock_timeout, which a stop has to have time for */
static void stop_with_dlm(void **state)
{
	struct cib_findings f =
	    check(changed("/clusterfs/.cotdb.lock\"", "dlm:a/b" AND("lock_timeout", "50s")),
		  &agreed, NULL);

	(void)state;
	assert_true(has(&f, CIB_RULE_STOP_TIMEOUT));
	cib_findings_free(&f);
}

/* That there is no quorum, or wait_for_all, is told while a node is missing, and by its name */
static void waits_for_all(void **state)
{
	struct cib_member nodes[] = { { 1, "node1", true }, { 2, "node2", false } };
	struct cib_corosync corosync = agreed;
	char text[CIB_TEXT_SIZE];

	(void)state;
	corosync.members = nodes;
	corosync.n_members = 2;
	assert_int_equal(cib_corosync_waits(&corosync, text, sizeof(text)), CIB_REFUSAL_NONE);
	corosync.is_without_quorum = true;
	assert_int_equal(cib_corosync_waits(&corosync, text, sizeof(text)), CIB_REFUSAL_NO_QUORUM);
	corosync.is_waiting_for_all = true;
	/* One vote of two is too few anyway */
	assert_int_equal(cib_corosync_waits(&corosync, text, sizeof(text)), CIB_REFUSAL_NO_QUORUM);
	corosync.is_two_node = true;
	assert_int_equal(cib_corosync_waits(&corosync, text, sizeof(text)),
			 CIB_REFUSAL_WAIT_FOR_ALL);
	assert_string_equal(text, "waiting for node1");
	nodes[0].is_missing = false;
	assert_int_equal(cib_corosync_waits(&corosync, text, sizeof(text)), CIB_REFUSAL_NONE);
}

static void schema(void **state)
{
	static const struct {
		const char *from, *to;
		bool is_valid;
	} cases[] = {
		{ "<constraints/>", "", true },
		{ "\"recovery_lock\"", "\"recovery_lok\"", false },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"", "port\" value=\"70000\"",
		  false },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"", "port\" value=\"4380\"",
		  true },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"",
		  "state_timeout\" value=\"5 bananas\"", false },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"",
		  "state_timeout\" value=\"500ms\"", true },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"",
		  "allow_unfenced\" value=\"maybe\"", false },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"", "log_file\" value=\"-\"",
		  true },
		{ "recovery_lock\" value=\"/clusterfs/.cotdb.lock\"", "trace_ra\" value=\"1\"",
		  true },
		{ "name=\"monitor\"", "name=\"promote\"", false },
		{ "on-fail=\"fence\"", "on-fail=\"hope\"", false },
		{ "interval=\"10s\"", "interval=\"often\"", false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib *cib = changed(cases[i].from, cases[i].to);
		struct cib_findings f = { 0 };

		assert_int_equal(cib_schema_check(cib, SCHEMA, &f), 0);
		if ((f.n == 0) != cases[i].is_valid)
			fail_msg("schema over %s: %s", cases[i].to, f.n > 0 ? f.list[0].text : "");
		cib_free(cib);
		cib_findings_free(&f);
	}
}

static void schema_names_the_element_within_a_line(void **state)
{
	struct cib *cib =
	    changed("-recovery_lock\"/>", "\"/><nvpair id=\"bad\" name=\"port\" value=\"x\"/>");
	struct cib_findings f = { 0 };

	(void)state;
	assert_int_equal(cib_schema_check(cib, SCHEMA, &f), 0);
	assert_int_equal(f.n, 1);
	assert_non_null(strstr(f.list[0].text, "element nvpair bad:"));
	cib_free(cib);
	cib_findings_free(&f);
}

static void schema_that_is_not_there(void **state)
{
	struct cib *cib = read_file(GOOD);
	struct cib_findings f = { 0 };

	(void)state;
	assert_true(cib_schema_check(cib, "/nonexistent/cotdb.rng", &f) < 0);
	cib_free(cib);
	cib_findings_free(&f);
}

/* The schema allows the default of every option, and what options.c allows is not refused */
static void schema_knows_every_option(void **state)
{
	(void)state;
	for (size_t i = 0; i < OPTION_COUNT_OF; i++) {
		char pair[5000];
		struct cib_findings f = { 0 };
		struct cib *cib;

		(void)snprintf(pair, sizeof(pair), "name=\"%s\" value=\"%s\"", option_table[i].name,
			       option_table[i].dflt);
		cib = changed("name=\"recovery_lock\" value=\"/clusterfs/.cotdb.lock\"", pair);
		assert_int_equal(cib_schema_check(cib, SCHEMA, &f), 0);
		if (f.n > 0)
			fail_msg("%s", f.list[0].text);
		cib_free(cib);
		cib_findings_free(&f);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(nothing_is_wrong),
		cmocka_unit_test(much_is_wrong),
		cmocka_unit_test(each_rule),
		cmocka_unit_test(cures_of_operations),
		cmocka_unit_test(quorum_policy),
		cmocka_unit_test(devices_for_all),
		cmocka_unit_test(devices_that_have_failed),
		cmocka_unit_test(devices_by_topology_or_watchdog),
		cmocka_unit_test(devices_in_levels),
		cmocka_unit_test(around_the_primitive),
		cmocka_unit_test(verdicts),
		cmocka_unit_test(unfenced_only_where_quorum_decides),
		cmocka_unit_test(corosync_side),
		cmocka_unit_test(long_token),
		cmocka_unit_test(stop_with_dlm),
		cmocka_unit_test(waits_for_all),
		cmocka_unit_test(schema),
		cmocka_unit_test(schema_names_the_element_within_a_line),
		cmocka_unit_test(schema_that_is_not_there),
		cmocka_unit_test(schema_knows_every_option),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
