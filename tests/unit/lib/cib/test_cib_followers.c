/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_cib_followers.c: NFS servers and event scripts: what check finds in their configuration, and their states */
#include <stdlib.h>
#include "cib_rows.h"
#include "lib/cib/cib_followers.h"

#define META(values)		"<meta_attributes id=\"m\">" values "</meta_attributes>"
#define RETRY			V("failure-timeout", "30s")
#define RIGHT			META(V("critical", "false") RETRY)
#define ADDRESS(id, ip)		OCF(id, "heartbeat", "IPaddr2", WITH(V("ip", ip)) STICKY)
#define NFS(id, ip, file, meta) OCF(id, "cotdb", "nfs", WITH(V("ip", ip) V("exports", file)) meta)
#define IP1			ADDRESS("ip1", "192.0.2.1")
#define IP2			ADDRESS("ip2", "2001:db8::a")
#define NFS1(meta)		NFS("n1", "192.0.2.1", "/shared/d/exports", meta)
#define NFS2(file)		NFS("n2", "2001:DB8:0::A", file, RIGHT)
#define EVENTS			CLONE("c_events", OCF("p_events", "cotdb", "events", META(RETRY)))
#define BASE			ALL SERVED("ip1")
#define TWO			BASE SERVED("ip2") BOTH("ip1", "n1") BOTH("ip2", "n2")
#define IN_SET(element, more)                                                                      \
	"<" element " id=\"s\"" more ">" SET("", REF("ip1") REF("n1")) "</" element ">"

static void expect_findings(const struct row *row, size_t i)
{
	static const struct cib_corosync no_corosync = { .is_known = false };
	struct cib *cib = read_cib(row->resources, row->constraints, NULL, "");
	struct cib_findings f = { 0 };
	char text[4096] = "";

	cib_check(cib, &no_corosync, NULL, &f);
	for (const struct cib_finding *x = f.list; x < f.list + f.n; x++) {
		const struct cib_rule_row *rule = cib_rule_row(x->rule);
		const char *particulars = x->text + strlen(rule->sentence);

		if (strstr(particulars, " n1") != NULL || strstr(particulars, " n2") != NULL ||
		    strstr(particulars, "_events") != NULL)
			(void)snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s%s;",
				       rule->name, particulars);
	}
	if (strcmp(text, row->found) != 0)
		fail_msg("row %zu: found %s, not %s", i, text, row->found);
	cib_findings_free(&f);
	cib_free(cib);
}

static void configuration(void **state)
{
	static const struct row rows[] = {
		{ THREE IP1 NFS1(RIGHT), BASE BOTH("ip1", "n1"), NULL, "" },
		{ THREE GROUP("g", IP1 NFS1(RIGHT)), ALL SERVED("g"), NULL, "" },
		{ THREE IP1 NFS1(RIGHT), BASE IN_SET("rsc_order", "") IN_SET("rsc_colocation", INF),
		  NULL, "" },
		{ THREE IP1 NFS1(RIGHT), BASE, NULL,
		  "not-ordered: n1 must start after ip1;not-placed: n1 must run with ip1;" },
		/* what does not always hold, or is for another address */
		{ THREE IP1 NFS1(RIGHT),
		  BASE ORDER("ip1", "n1", " kind=\"Optional\"")
		      PLACE("n1", "ip1", " score=\"100\""),
		  NULL, "not-ordered: n1 must start after ip1;not-placed: n1 must run with ip1;" },
		{ THREE IP1 IP2 NFS1(RIGHT), BASE SERVED("ip2") BOTH("ip2", "n1"), NULL,
		  "not-ordered: n1 must start after ip1;not-placed: n1 must run with ip1;" },
		{ THREE IP2 NFS1(RIGHT), ALL, NULL,
		  "not-placed: n1 must run with its address, but no resource has 192.0.2.1;" },
		/* an address that serves only NFS */
		{ THREE IP1 NFS1(RIGHT), ALL BOTH("ip1", "n1"), NULL,
		  "not-ordered: n1 must stop before c_cotdb;" },
		{ THREE IP1 NFS1(RIGHT), ALL BOTH("ip1", "n1") BOTH("c_fs", "n1"), NULL, "" },
		/* failures */
		{ THREE IP1 NFS1(""), BASE BOTH("ip1", "n1"), NULL,
		  "start-retry: n1;failure-spreads: n1 lacks critical=false;" },
		{ THREE GROUP("g", IP1 NFS1(META(RETRY))), ALL SERVED("g"), NULL,
		  "failure-spreads: n1 lacks critical=false;" },
		{ THREE IP1 NFS1(META(RETRY)),
		  BASE ORDER("ip1", "n1", "") PLACE("n1", "ip1", INF " influence=\"false\""), NULL,
		  "" },
		{ THREE IP1 NFS1(RIGHT),
		  BASE ORDER("ip1", "n1", "") PLACE("n1", "ip1", INF " influence=\"true\""), NULL,
		  "failure-spreads: l has influence=true for n1;" },
		{ THREE IP1 NFS1(RIGHT), BASE ORDER("ip1", "n1", "") PLACE("ip1", "n1", INF), NULL,
		  "failure-spreads: ip1 depends on n1;" },
		{ THREE GROUP("g", IP1 NFS1(RIGHT) IP2), ALL SERVED("g"), NULL,
		  "failure-spreads: ip2 depends on n1;" },
		/* the directories */
		{ THREE IP1 IP2 NFS1(RIGHT) NFS2("/shared//d/other"), TWO, NULL, "" },
		{ THREE IP1 IP2 NFS1(RIGHT) NFS2("/shared/d/e/exports"), TWO, NULL,
		  "nfs-directories: n1 has /shared/d/exports, and n2 has /shared/d/e/exports;" },
		{ THREE IP1 IP2 NFS1(RIGHT) NFS2("/shared/d2/exports"), TWO, NULL,
		  "nfs-directories: n1 has /shared/d/exports, and n2 has /shared/d2/exports;" },
		/* the clone of the scripts */
		{ THREE EVENTS, ALL BOTH("c_cotdb", "c_events"), NULL, "" },
		{ THREE EVENTS, ALL, NULL,
		  "not-ordered: c_events must start after c_cotdb;"
		  "not-placed: c_events must run with c_cotdb;" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_findings(&rows[i], i);
}

#define OP(name, interval, call, code, at, more)                                                   \
	"<lrm_rsc_op operation=\"" name "\" interval=\"" #interval "\" call-id=\"" #call           \
	"\" rc-code=\"" #code "\" last-rc-change=\"" #at "\"" more "/>"
#define WHY		 " exit-reason=\"why\""
#define START		 OP("start", 0, 1, 0, 10, "")
#define MONITOR		 START OP("monitor", 1, 2, 0, 11, "")
#define STOP		 OP("stop", 0, 3, 0, 5, "")
#define HISTORY(id, ops) "<lrm_resource id=\"" id "\">" ops "</lrm_resource>"
#define UP		 HISTORY("p_cotdb", START) HISTORY("ip1", START)

static void states(void **state)
{
	static const char *const names[] = { "runs", "restarted", "degraded", "failed", "stopped" };
	static const struct {
		const char *resource, *attributes, *history, *found;
	} rows[] = {
		{ NFS1(""), "", UP HISTORY("n1", MONITOR), "runs" },
		{ NFS1(""), "", UP HISTORY("n1", MONITOR OP("monitor", 1, 2, 190, 12, WHY)),
		  "degraded why" },
		{ NFS1(""), "", UP HISTORY("n1", MONITOR OP("monitor", 1, 2, 1, 12, WHY)),
		  "failed why" },
		{ NFS1(""), "", UP HISTORY("n1", OP("start", 0, 2, 1, 4, WHY) STOP), "failed why" },
		{ NFS1(""), "", UP HISTORY("n1", STOP), "stopped since 10" },
		{ NFS1(""), "", UP HISTORY("n1", OP("start", 0, -1, 193, 12, " op-status=\"-1\"")),
		  "stopped since 12" },
		/* it has recovered */
		{ NFS1(""), "", UP HISTORY("n1", OP("monitor", 1, 0, 1, 4, WHY) MONITOR),
		  "restarted why" },
		{ NFS1(""), "", UP HISTORY("n1", OP("monitor", 1, 2, 190, 10, WHY) MONITOR),
		  "runs" },
		/* it need not run */
		{ NFS1(META(V("target-role", "Stopped"))), "",
		  UP HISTORY("n1", OP("start", 0, 2, 1, 4, WHY) STOP), "" },
		{ NFS1(META(V("is-managed", "false"))), "", UP HISTORY("n1", STOP), "" },
		{ NFS1(""), V("standby", "on"), UP HISTORY("n1", STOP), "" },
		{ NFS1(""), "", HISTORY("p_cotdb", START) HISTORY("ip1", STOP), "" },
		{ EVENTS, "", HISTORY("p_cotdb", STOP), "" },
		/* the scripts' attribute */
		{ EVENTS, V("cotdb-events", "failing"), UP HISTORY("p_events", MONITOR),
		  "degraded" },
		{ EVENTS, V("cotdb-events", "failing"), UP, "failed" },
		{ NFS1(""), V("cotdb-events", "failing"), UP HISTORY("n1", MONITOR), "runs" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char text[8192], found[100] = "", error[CIB_TEXT_SIZE];
		struct cib_follower *all;
		struct cib *cib = NULL;
		size_t n;

		(void)snprintf(
		    text, sizeof(text),
		    "<cib><configuration><nodes><node id=\"1\" "
		    "uname=\"a\"/></nodes><resources>" THREE IP1
		    "%s</resources></configuration><status><node_state id=\"1\" uname=\"a\" "
		    "crmd=\"online\"><transient_attributes>" WITH(
			"%s") "</transient_attributes><lrm><lrm_resources>%s</lrm_resources></lrm>"
			      "</node_state></status></cib>",
		    rows[i].resource, rows[i].attributes, rows[i].history);
		assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
		all = cib_followers(cib, &n);
		assert_in_range(n, 0, 1);
		if (n > 0 && all->state == CIB_FOLLOWER_STOPPED)
			(void)snprintf(found, sizeof(found), "stopped since %d", (int)all->since_s);
		else if (n > 0)
			(void)snprintf(found, sizeof(found), "%s%s%s", names[all->state],
				       all->why != NULL ? " " : "",
				       all->why != NULL ? all->why : "");
		if (strcmp(found, rows[i].found) != 0)
			fail_msg("row %zu: found '%s', not '%s'", i, found, rows[i].found);
		free(all);
		cib_free(cib);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(configuration),
		cmocka_unit_test(states),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
