/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_cib_service.c: the resources around the daemon: order and colocation in all forms that a CIB allows, stickiness,
 * and resources that have failed.
 */
#include "cib_rows.h"
#include "tools/check/fix_layout.h"
#include "tools/common/fix_text.h"

#define BOTH_SHELLS "crm pcs"
static const char *installed = BOTH_SHELLS;

bool command_exists(const char *name)
{
	return strstr(installed, name) != nullptr;
}

#define LOCKED_BY(lock)                                                                            \
	CLONE("c_fs", FS)                                                                          \
	CLONE("c_dlm", OCF("p_dlm", "pacemaker", "controld", ""))                                  \
	CLONE("c_cotdb", OCF("p_cotdb", "cotdb", "cotdbd", WITH(V("recovery_lock", lock))))

static void what_the_lock_needs_comes_first(void **state)
{
	static const struct row rows[] = {
		{ LOCKED_BY("flock:/shared/lock"), "", NULL,
		  "not-ordered c_cotdb must start after c_fs;not-placed c_cotdb must run with "
		  "c_fs;" },
		{ LOCKED_BY("dlm:cotdb/lock"), "", NULL,
		  "not-ordered c_cotdb must start after c_dlm;not-placed c_cotdb must run with "
		  "c_dlm;" },
		{ LOCKED_BY("dlm:cotdb/lock"), BOTH("c_dlm", "c_fs") BOTH("c_fs", "c_cotdb"), NULL,
		  "" },
		{ LOCKED_BY("!/usr/libexec/ctdb/ctdb_etcd_lock"), "", NULL, "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(rows[i].resources, rows[i].constraints, NULL, ""),
			     rows[i].found, i);
}

static void orders_and_places(void **state)
{
	static const struct row rows[] = {
		{ THREE, ALL, NULL, "" },
		{ THREE, "", NULL,
		  "not-ordered c_cotdb must start after c_fs;not-placed c_cotdb must run with c_fs;"
		  "not-ordered c_smbd must start after c_cotdb;not-placed c_smbd must run with "
		  "c_cotdb;" },
		{ THREE, BOTH("c_fs", "c_cotdb") ORDER("c_cotdb", "c_smbd", ""), NULL,
		  "not-placed c_smbd must run with c_cotdb;" },
		/* the wrong way round */
		{ THREE, ALL PLACE("c_fs", "c_cotdb", INF) ORDER("c_smbd", "c_fs", ""), NULL, "" },
		{ THREE, BOTH("c_cotdb", "c_fs") BOTH("c_cotdb", "c_smbd"), NULL,
		  "not-ordered c_cotdb must start after c_fs;not-placed c_cotdb must run with "
		  "c_fs;" },
		/* what does not hold always */
		{ THREE,
		  BOTH("c_fs", "c_cotdb") PLACE("c_smbd", "c_cotdb", INF)
		      ORDER("c_cotdb", "c_smbd", " kind=\"Optional\""),
		  NULL, "not-ordered c_smbd must start after c_cotdb;" },
		{ THREE,
		  BOTH("c_fs", "c_cotdb") PLACE("c_smbd", "c_cotdb", INF)
		      ORDER("c_cotdb", "c_smbd", " symmetrical=\"false\""),
		  NULL, "not-ordered c_smbd must start after c_cotdb;" },
		{ THREE,
		  BOTH("c_fs", "c_cotdb") ORDER("c_cotdb", "c_smbd", "")
		      PLACE("c_smbd", "c_cotdb", " score=\"-INFINITY\""),
		  NULL, "not-placed c_smbd must run with c_cotdb;" },
		{ THREE,
		  BOTH("c_fs", "c_cotdb") ORDER("c_cotdb", "c_smbd", "")
		      PLACE("c_smbd", "c_cotdb", ""),
		  NULL, "not-placed c_smbd must run with c_cotdb;" },
		{ THREE,
		  BOTH("c_fs", "c_cotdb") PLACE("c_smbd", "c_cotdb", INF)
		      ORDER("c_cotdb", "c_smbd", " first-action=\"stop\""),
		  NULL, "not-ordered c_smbd must start after c_cotdb;" },
		/* by the primitives, by way of another resource, by a group, by a cloned one */
		{ THREE, BOTH("p_fs", "p_cotdb") BOTH("p_cotdb", "p_smbd"), NULL, "" },
		{ CLONE("c_x", OCF("x", "pacemaker", "Dummy", "")) THREE,
		  BOTH("c_fs", "c_x") BOTH("c_x", "c_cotdb") BOTH("c_cotdb", "c_smbd"), NULL, "" },
		{ CLONE("c", GROUP("g", FS COTDB SMBD)), "", NULL, "" },
		{ CLONE("c_fs", FS) CLONE("c", GROUP("g", COTDB SMBD)), BOTH("c_fs", "c"), NULL,
		  "" },
		{ CLONE("c", GROUP("g", SMBD COTDB)), "", NULL,
		  "not-ordered p_smbd must start after p_cotdb in their group;" },
		/* Samba's other daemons, which end when it does */
		{ THREE CLONE("c_n", SYSTEMD("n", "nmbd"))
		      CLONE("c_w", SYSTEMD("w", "winbind.service")),
		  ALL, NULL,
		  "not-ordered c_n must start after c_cotdb;not-placed c_n must run with c_cotdb;"
		  "not-ordered c_w must start after c_cotdb;not-placed c_w must run with "
		  "c_cotdb;" },
		{ THREE CLONE("c_n", SYSTEMD("n", "nmbd")),
		  ALL ORDER("c_cotdb", "c_n", "") PLACE("c_n", "c_smbd", INF), NULL, "" },
		/* a filesystem that has nothing to do with it, or none */
		{ OCF("p_fs", "heartbeat", "Filesystem", WITH(V("directory", "/share")))
		      CLONE("c_cotdb", COTDB),
		  "", NULL, "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(rows[i].resources, rows[i].constraints, rows[i].tags, ""),
			     rows[i].found, i);
}

static void sets_and_tags(void **state)
{
#define IN_ORDER(sets) "<rsc_order id=\"o\">" sets "</rsc_order>"
#define PLACED(sets)   "<rsc_colocation id=\"l\" score=\"INFINITY\">" sets "</rsc_colocation>"
#define CHAIN	       REF("c_fs") REF("c_cotdb") REF("c_smbd")
	static const struct row rows[] = {
		{ THREE, IN_ORDER(SET("", CHAIN)) PLACED(SET("", CHAIN)), NULL, "" },
		/* of places the first set goes where the next one is */
		{ THREE,
		  IN_ORDER(SET("", REF("c_fs")) SET("", REF("c_cotdb")) SET("", REF("c_smbd")))
		      PLACED(SET("", REF("c_smbd")) SET("", REF("c_cotdb")) SET("", REF("c_fs"))),
		  NULL, "" },
		{ THREE,
		  IN_ORDER(SET("", CHAIN)) "<rsc_colocation id=\"l\">" SET(
		      INF, CHAIN) "</rsc_colocation>",
		  NULL, "" },
		{ THREE,
		  IN_ORDER(SET("", CHAIN))
		      PLACED(SET("", REF("c_fs")) SET("", REF("c_cotdb")) SET("", REF("c_smbd"))),
		  NULL,
		  "not-placed c_cotdb must run with c_fs;not-placed c_smbd must run with "
		  "c_cotdb;" },
		{ THREE, IN_ORDER(SET(" sequential=\"false\"", CHAIN)) PLACED(SET("", CHAIN)), NULL,
		  "not-ordered c_cotdb must start after c_fs;not-ordered c_smbd must start after "
		  "c_cotdb;" },
		{ THREE,
		  IN_ORDER(SET(" sequential=\"false\"", REF("c_fs") REF("c_x")) SET(
		      "", REF("c_cotdb"))) PLACE("c_cotdb", "c_fs", INF) BOTH("c_cotdb", "c_smbd"),
		  NULL, "" },
		{ THREE, BOTH("shared", "c_cotdb") BOTH("c_cotdb", "c_smbd"),
		  "<tag id=\"shared\"><obj_ref id=\"c_fs\"/></tag>", "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(rows[i].resources, rows[i].constraints, rows[i].tags, ""),
			     rows[i].found, i);
}

static void addresses(void **state)
{
#define STOPS(first, then) ORDER(first, then, " first-action=\"stop\" symmetrical=\"false\"")
#define GATE(score, smbd)                                                                          \
	"<rsc_location id=\"g\" rsc=\"a\"><rule score=\"" score                                    \
	"\"><expression attribute=\"smbd-" smbd                                                    \
	"\" operation=\"ne\" value=\"1\"/></rule></rsc_location>"
	static const struct row rows[] = {
		{ THREE IP("a"), ALL SERVED("a"), NULL, "" },
		{ THREE IP("a"), ALL, NULL, "not-placed a must run with c_smbd;" },
		{ THREE IP("a"), ALL PLACE("a", "c_smbd", INF), NULL,
		  "not-ordered a must start after c_smbd;not-ordered a must stop before c_smbd;" },
		/* a rule for the start, and an order for the stop */
		{ THREE IP("a"),
		  ALL PLACE("a", "c_smbd", INF) STOPS("a", "c_smbd") GATE("-INFINITY", "p_smbd"),
		  NULL, "" },
		{ THREE IP("a"),
		  ALL PLACE("a", "c_smbd", INF) GATE("-INFINITY", "p_smbd") IN_ORDER(
		      SET(" action=\"stop\"", REF("a")) SET(" action=\"stop\"", REF("c_smbd"))),
		  NULL, "" },
		{ THREE IP("a"),
		  ALL PLACE("a", "c_smbd", INF) STOPS("c_smbd", "a") GATE("-INFINITY", "p_smbd"),
		  NULL, "not-ordered a must stop before c_smbd;" },
		{ THREE IP("a"),
		  ALL PLACE("a", "c_smbd", INF) STOPS("a", "c_smbd") GATE("-100", "p_smbd"), NULL,
		  "not-ordered a must start after c_smbd;" },
		{ THREE IP("a"),
		  ALL PLACE("a", "c_smbd", INF) STOPS("a", "c_smbd") GATE("-INFINITY", "renamed"),
		  NULL, "not-ordered a must start after c_smbd;" },
		/* one for something else */
		{ THREE IP("a") IP("b"), ALL SERVED("a"), NULL,
		  "(info) not-placed b must run with c_smbd;" },
		{ THREE IP("a") GROUP("g", OCF("web", "heartbeat", "nginx", "") IP("b")),
		  ALL SERVED("a"), NULL, "" },
		/* both in a group of their own */
		{ THREE GROUP("g", IP("a") IP("b")), ALL SERVED("g"), NULL, "" },
		{ THREE OCF("a", "heartbeat", "IPaddr2", "") OCF("b", "heartbeat", "IPaddr2", ""),
		  ALL SERVED("a") SERVED("b"), NULL, "no-stickiness a, b;" },
		/* no smbd here, so nothing is known of them */
		{ CLONE("c_fs", FS) CLONE("c_cotdb", COTDB) OCF("a", "heartbeat", "IPaddr2", ""),
		  BOTH("c_fs", "c_cotdb"), NULL, "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(rows[i].resources, rows[i].constraints, rows[i].tags, ""),
			     rows[i].found, i);
}

/* Which addresses move with smbd, in the forms that crmsh and pcs write */
static void movable(void **state)
{
#define DUMMY(id) OCF(id, "pacemaker", "Dummy", "")
#define APART	  " sequential=\"false\""
#define STOPPED                                                                                    \
	"<meta_attributes id=\"m\">" V("target-role", "Stopped")                                   \
	    V("is-managed", "false") "</meta_attributes>"
	static const struct row rows[] = {
		{ THREE IP("a") IP("b"), ALL PLACE("a", "c_smbd", INF), NULL, "a;" },
		{ THREE IP("a"), ALL PLACE("a", "p_smbd", " score=\"100\""), NULL, "a;" },
		{ THREE IP("a"), ALL PLACE("a", "c_smbd", " score=\"-INFINITY\""), NULL, "" },
		{ THREE OCF("a", "heartbeat", "IPaddr2", STOPPED)
		      OCF("b", "heartbeat", "IPaddr", ""),
		  PLACE("a", "c_smbd", INF) PLACE("b", "c_smbd", INF), NULL, "a;b;" },
		{ CLONE("c", SYSTEMD("s", "smb")) IP("a"), PLACE("a", "c", INF), NULL, "a;" },
		{ THREE OCF("a", "heartbeat", "IPv6addr", ""), PLACE("a", "c_smbd", INF), NULL,
		  "a;" },
		/* a clone has its address everywhere */
		{ THREE CLONE("c_a", IP("a")), PLACE("c_a", "c_smbd", INF), NULL, "" },
		/* the other way round; of crmsh's "inf: a b c_smbd" each is where the one before is */
		{ THREE IP("a"), PLACE("c_smbd", "a", INF), NULL, "a;" },
		{ THREE IP("a") IP("b"), PLACED(SET("", REF("a") REF("b") REF("c_smbd"))), NULL,
		  "a;b;" },
		/* pcs constraint colocation set a b sequential=false set c_smbd */
		{ THREE IP("a") IP("b"),
		  PLACED(SET(APART, REF("a") REF("b")) SET("", REF("c_smbd"))), NULL, "a;b;" },
		{ THREE IP("a") IP("b"), PLACED(SET(APART, REF("a") REF("c_smbd"))), NULL, "" },
		/* a group, by itself and by one of its members; what is placed by one in it */
		{ THREE GROUP("g", IP("a") IP("b")), PLACE("g", "c_smbd", INF), NULL, "a;b;" },
		{ THREE GROUP("g", IP("a") DUMMY("x") IP("b")), PLACE("x", "c_smbd", INF), NULL,
		  "a;b;" },
		{ GROUP("g", IP("a") SMBD IP("b")) IP("c"), PLACE("c", "b", INF), NULL, "a;b;c;" },
		/* by way of another resource, and by a tag */
		{ THREE DUMMY("x") IP("a"), PLACE("x", "c_smbd", INF) PLACE("a", "x", INF), NULL,
		  "a;" },
		{ THREE IP("a") IP("b"), PLACE("all", "c_smbd", INF),
		  "<tag id=\"all\"><obj_ref id=\"a\"/><obj_ref id=\"b\"/></tag>", "a;b;" },
		/* that of an NFS server on the same filesystem */
		{ THREE GROUP("g", DUMMY("nfs") IP("a")), ALL PLACE("g", "c_fs", INF), NULL, "" },
		{ CLONE("c_cotdb", COTDB) IP("a"), PLACE("a", "c_cotdb", INF), NULL, "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib *cib =
		    read_cib(rows[i].resources, rows[i].constraints, rows[i].tags, "");
		bool is_movable[16];
		char text[64] = "";

		assert_true(cib->n_primitives <= 16);
		assert_int_equal(cib_movable(cib, is_movable), 0);
		for (size_t k = 0; k < cib->n_primitives; k++) {
			if (is_movable[k])
				(void)strcat(strcat(text, cib->primitives[k].id), ";");
		}
		if (strcmp(text, rows[i].found) != 0)
			fail_msg("row %zu: found %s, not %s", i, text, rows[i].found);
		cib_free(cib);
	}
}

/* Only the second one of two clones in order has to be interleaved */
static void clones(void **state)
{
#define LVM	  OCF("p_lvm", "heartbeat", "LVM-activate", "")
#define WEB(more) TOGETHER("c_web", OCF("p_web", "heartbeat", "nginx", "")) more
	static const struct row rows[] = {
		{ TOGETHER("c_cotdb", COTDB), "", NULL, "" },
		{ TOGETHER("c_fs", FS) CLONE("c_cotdb", COTDB) TOGETHER("c_smbd", SMBD), ALL, NULL,
		  "not-interleaved c_smbd;" },
		{ CLONE("c_fs", FS) TOGETHER("c_cotdb", COTDB) CLONE("c_smbd", SMBD), ALL, NULL,
		  "not-interleaved c_cotdb;" },
		{ TOGETHER("c", GROUP("g", FS COTDB SMBD)), "", NULL, "" },
		{ CLONE("c_fs", FS) TOGETHER("c", GROUP("g", COTDB SMBD)), BOTH("c_fs", "c"), NULL,
		  "not-interleaved c;" },
		{ TOGETHER("c_lvm", LVM) TOGETHER("c_fs", FS) CLONE("c_cotdb", COTDB)
		      CLONE("c_smbd", SMBD),
		  ALL BOTH("c_lvm", "c_fs"), NULL, "not-interleaved c_fs;" },
		/* one that they need counts as they do, and one that needs them is nobody's concern */
		{ CLONE("c_dlm", OCF("p_dlm", "pacemaker", "other", "")) TOGETHER("c_lvm", LVM)
		      THREE,
		  ALL BOTH("c_dlm", "c_lvm") BOTH("c_lvm", "c_fs"), NULL,
		  "not-interleaved c_lvm;" },
		{ WEB(THREE), ALL BOTH("c_smbd", "c_web"), NULL, "" },
		{ THREE, ALL ORDER("c_smbd", "c_fs", " kind=\"Optional\""), NULL, "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(rows[i].resources, rows[i].constraints, rows[i].tags, ""),
			     rows[i].found, i);
}

static void failures(void **state)
{
#define NODE(more, transient, history)                                                             \
	"<node_state id=\"2\" uname=\"two\"" more "><transient_attributes id=\"2\">"               \
	"<instance_attributes id=\"i\">" transient "</instance_attributes></transient_attributes>" \
	"<lrm><lrm_resources>" history "</lrm_resources></lrm></node_state>"
#define OF(id, ops) "<lrm_resource id=\"" id "\">" ops "</lrm_resource>"
#define OP(name, call, interval, code, more)                                                       \
	"<lrm_rsc_op id=\"x\" operation=\"" name "\" call-id=\"" call "\" interval=\"" interval    \
	"\" rc-code=\"" code "\" op-status=\"0\"" more "/>"
#define STARTED OP("monitor", "1", "0", "7", "") OP("start", "2", "0", "0", "")
	static const struct {
		const char *status, *found;
	} rows[] = {
		{ NODE("", "", OF("p_cotdb", STARTED OP("monitor", "3", "10000", "0", ""))), "" },
		{ NODE("", "",
		       OF("p_cotdb",
			  STARTED OP("monitor", "3", "10000", "1", " exit-reason=\"it is\""))),
		  "resource-failed p_cotdb on two: monitor returned exit code 1: it is;" },
		{ NODE("", "", OF("p_cotdb", STARTED OP("monitor", "3", "10000", "7", ""))),
		  "resource-failed p_cotdb on two: monitor returned exit code 7;" },
		/* it runs again, or another instance is meant, or another resource, or the node has left */
		{ NODE("", "",
		       OF("p_cotdb",
			  OP("monitor", "3", "10000", "1", "") OP("stop", "4", "0", "0", "")
			      OP("start", "5", "0", "0", ""))),
		  "" },
		{ NODE("", "", OF("p_cotdb:1", OP("start", "3", "0", "5", ""))),
		  "resource-failed p_cotdb on two: start returned exit code 5;" },
		{ NODE("", "", OF("unknown", OP("start", "3", "0", "1", ""))), "" },
		{ NODE(" crmd=\"offline\"", "", OF("p_cotdb", OP("start", "3", "0", "1", ""))),
		  "" },
		{ NODE(" crmd=\"0\"", "", OF("p_cotdb", OP("start", "3", "0", "1", ""))), "" },
		{ NODE(" crmd=\"1767225600\"", "", OF("p_cotdb", OP("start", "3", "0", "1", ""))),
		  "resource-failed p_cotdb on two: start returned exit code 1;" },
		/* stopped after a failed start, and not tried again */
		{ NODE("", V("fail-count-p_cotdb#start_0", "INFINITY"),
		       OF("p_cotdb", OP("start", "3", "0", "6", "") OP("stop", "4", "0", "0", ""))),
		  "resource-failed p_cotdb on two: start returned exit code 6;" },
		{ NODE("", V("fail-count-p_cotdb#start_0", "1"),
		       OF("p_cotdb", OP("start", "3", "0", "6", "") OP("stop", "4", "0", "0", ""))),
		  "" },
		{ NODE("", V("fail-count-p_smbd#start_0", "INFINITY"),
		       OF("p_cotdb", OP("start", "3", "0", "6", "") OP("stop", "4", "0", "0", ""))),
		  "" },
		/* names as Pacemaker reads them: an instance has a number, and the counts add up */
		{ NODE("", V("fail-count-p_cotdb:12#start_0", "INFINITY"),
		       OF("p_cotdb", OP("stop", "4", "0", "0", ""))),
		  "resource-failed p_cotdb on two: it failed too often;" },
		{ NODE("",
		       V("fail-count-p_cotdb#start_0", "999999")
			   V("fail-count-p_cotdb#monitor_10000", "1"),
		       OF("p_cotdb", OP("stop", "4", "0", "0", ""))),
		  "resource-failed p_cotdb on two: it failed too often;" },
		{ NODE("",
		       V("fail-count-p_cotdb2#start_0", "INFINITY")
			   V("fail-count-p_cotdb:x#start_0", "INFINITY")
			       V("fail-count-p_cotdb", "INFINITY") V("fail-count-#", "INFINITY"),
		       OF("p_cotdb", OP("stop", "4", "0", "0", ""))),
		  "" },
		{ NODE("", "", OF("p_cotdb:x", OP("start", "3", "0", "1", ""))), "" },
		/* on-fail=block */
		{ NODE("", "", OF("p_smbd", OP("stop", "4", "0", "1", ""))),
		  "resource-blocked p_smbd on two: stop returned exit code 1;" },
		{ NODE("", "", OF("p_smbd", OP("start", "4", "0", "1", ""))),
		  "resource-failed p_smbd on two: start returned exit code 1;" },
	};
	static const char resources[] = CLONE(
	    "c", GROUP("g", COTDB "<primitive id=\"p_smbd\" class=\"ocf\" provider=\"cotdb\" "
				  "type=\"smbd\"><operations><op id=\"s\" name=\"stop\" "
				  "interval=\"0\" on-fail=\"block\"/></operations></primitive>"));

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(resources, "", NULL, rows[i].status), rows[i].found, i);
}

/* Where a resource never runs it need not be installed, though Pacemaker looks for it there */
static void not_installed(void **state)
{
#define OFF(rsc, score)                                                                            \
	"<rsc_location id=\"off\" rsc=\"" rsc "\" node=\"two\" score=\"" score "\"/>"
	static const struct row rows[] = {
		{ THREE, ALL, NULL,
		  "resource-failed p_smbd on two: monitor returned exit code 5;" },
		{ THREE, ALL OFF("c_smbd", "-INFINITY"), NULL, "" },
		{ THREE, ALL OFF("c_fs", "-INFINITY"), NULL, "" },
		{ THREE, ALL OFF("c_fs", "-100"), NULL,
		  "resource-failed p_smbd on two: monitor returned exit code 5;" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(rows[i].resources, rows[i].constraints, rows[i].tags,
				      NODE("", "", OF("p_smbd", OP("monitor", "1", "0", "5", "")))),
			     rows[i].found, i);
	expect_found(read_cib(THREE, ALL OFF("c_smbd", "-INFINITY"), NULL,
			      NODE("", "", OF("p_smbd", OP("stop", "1", "0", "5", "")))),
		     "resource-failed p_smbd on two: stop returned exit code 5;", 0);
}

/* What runs smbd is watched, and started again after a failure, as the databases are */
static void smbd_by_itself(void **state)
{
#define OP_OF(id, name, interval, more)                                                            \
	"<op id=\"" id "\" name=\"" name "\" interval=\"" interval "\"" more "/>"
#define AGAIN	 "<meta_attributes id=\"m\">" V("failure-timeout", "30s") "</meta_attributes>"
#define BY(more) "<primitive id=\"p\" class=\"systemd\" type=\"smbd\">" more "</primitive>"
	static const struct {
		const char *smbd, *monitor; /* the cure, or NULL */
		bool can_retry;
	} cases[] = {
		{ OCF("p", "cotdb", "smbd", ""),
		  "crm configure monitor p 10s:30s; with pcs: pcs resource op add p monitor "
		  "interval=10s timeout=30s",
		  false },
		{ OCF("p", "cotdb", "smbd",
		      "<operations>" OP_OF("o", "monitor", "10s", "") "</operations>" AGAIN),
		  NULL, true },
		{ BY(AGAIN "<operations>" OP_OF("o", "monitor", "0", "") "</operations>"),
		  "crm configure monitor p 10s:30s; with pcs: pcs resource op add p monitor "
		  "interval=10s timeout=30s",
		  true },
	};
	static const struct cib_corosync no_corosync = { .is_known = false };

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib *cib = read_cib(cases[i].smbd, "", NULL, "");
		struct cib_findings f = { 0 };
		const char *monitor = NULL;
		bool can_retry = true;

		cib_check(cib, &no_corosync, NULL, &f);
		for (size_t k = 0; k < f.n; k++) {
			assert_int_not_equal(f.list[k].rule, CIB_RULE_MONITOR_ON_FAIL);
			if (f.list[k].rule == CIB_RULE_NO_MONITOR) {
				assert_int_equal(f.list[k].severity, CIB_WARNING);
				monitor = cib_finding_cure(&f.list[k]);
			}
			can_retry = can_retry && f.list[k].rule != CIB_RULE_START_RETRY;
		}
		assert_int_equal(can_retry, cases[i].can_retry);
		assert_int_equal(monitor != NULL, cases[i].monitor != NULL);
		if (monitor != NULL)
			assert_string_equal(monitor, cases[i].monitor);
		cib_findings_free(&f);
		cib_free(cib);
	}
}

/* Of the parameters only those are wrong that nobody takes: ocf-shellfuncs has some of its own */
static void parameters_of_agents(void **state)
{
	static const struct cib_corosync no_corosync = { .is_known = false };
	struct cib *cib = read_cib(
	    OCF("p", "cotdb", "cotdbd", WITH(V("trace_ra", "1") V("trace_rb", "1"))), "", NULL, "");
	struct cib_findings f = { 0 };
	size_t n = 0;

	(void)state;
	cib_check(cib, &no_corosync, NULL, &f);
	for (size_t i = 0; i < f.n; i++) {
		if (f.list[i].rule != CIB_RULE_BAD_PARAMETER)
			continue;
		assert_non_null(strstr(f.list[i].text, "trace_rb"));
		n++;
	}
	assert_int_equal(n, 1);
	cib_findings_free(&f);
	cib_free(cib);
}

/* An operation that the resource has by its template, or by reference, is changed where it stands */
static void fixes_of_operations_elsewhere(void **state)
{
#define USUAL                                                                                      \
	"<operations id=\"usual\">" OP_OF("there", "start", "0", " timeout=\"7s\"") "</"           \
										    "operations>"
	static const char *const resources[] = {
		"<template id=\"t\" class=\"ocf\" provider=\"cotdb\" type=\"cotdbd\">" USUAL
		"</template><primitive id=\"p\" template=\"t\"/>",
		OCF("other", "pacemaker", "Dummy", USUAL)
		    OCF("p", "cotdb", "cotdbd", "<operations id-ref=\"usual\"/>"),
	};
	static const struct cib_corosync no_corosync = { .is_known = false };

	(void)state;
	for (size_t i = 0; i < sizeof(resources) / sizeof(resources[0]); i++) {
		struct cib *cib = read_cib(resources[i], "", NULL, "");
		struct cib_findings f = { 0 };
		const char *cure = "";

		cib_check(cib, &no_corosync, NULL, &f);
		for (size_t k = 0; k < f.n; k++) {
			if (f.list[k].rule == CIB_RULE_START_TIMEOUT)
				cure = cib_finding_cure(&f.list[k]);
		}
		assert_string_equal(
		    cure, "cibadmin --modify --xml-text '<op id=\"there\" timeout=\"26s\"/>'");
		cib_findings_free(&f);
		cib_free(cib);
	}
}

/* A finding that is too long ends with a whole character: it may be printed as JSON */
static void long_texts_end_whole(void **state)
{
	struct cib_findings f = { 0 };
	char text[2 * CIB_TEXT_SIZE + 2] = "";

	(void)state;
	for (size_t before = 0; before < 2; before++) {
		const char *end;

		memset(text, 'x', before);
		for (size_t i = before; i + 1 < sizeof(text) - 1; i += 2)
			memcpy(text + i, "\xC3\xBC", 3);
		cib_findings_add(&f, CIB_RULE_NO_MONITOR, 0, "%s", text);
		cib_findings_cure(&f, "%s", text);
		end = strrchr(f.list[before].text, 0xC3);
		assert_string_equal(end, "\xC3\xBC");
		/* A command that is cut off might do something else */
		assert_string_equal(cib_finding_cure(&f.list[before]),
				    cib_rule_row(CIB_RULE_NO_MONITOR)->cure);
	}
	cib_findings_free(&f);
}

/* What a finding says to type has the names in it, as one word each */
static void fixes_can_be_typed(void **state)
{
	static const struct cib_corosync no_corosync = { .is_known = false };
	struct cib *cib = read_cib(CLONE("it's; here", FS) CLONE("c_cotdb", COTDB), "", NULL, "");
	struct cib_findings f = { 0 };
	bool is_found = false;

	(void)state;
	cib_check(cib, &no_corosync, NULL, &f);
	for (size_t i = 0; i < f.n; i++) {
		if (f.list[i].rule != CIB_RULE_NOT_PLACED)
			continue;
		is_found = true;
		assert_non_null(
		    strstr(cib_finding_cure(&f.list[i]),
			   "pcs constraint colocation add c_cotdb with 'it'\"'\"'s; here'"));
	}
	assert_true(is_found);
	cib_findings_free(&f);
	cib_free(cib);
	assert_string_equal(cib_word("a-b.c").text, "a-b.c");
	assert_string_equal(cib_word("").text, "''");
	assert_string_equal(cib_word(NULL).text, "<NAME>");
}

/* Or no command at all: one that is cut off, or has a control character, is not to be typed */
static void a_fix_is_a_whole_command(void **state)
{
	struct cib_findings f = { 0 };
	char name[CIB_FIX_SIZE / 2] = "";

	(void)state;
	memset(name, 'a', sizeof(name) - 1);
	cib_findings_add(&f, CIB_RULE_NO_LINK_RULE, 0, "a");
	fix_add_link_rule(&f, name);
	fix_add_link_rule(&f, "a\nb");
	assert_string_equal(f.list[0].cure, "");
	fix_add_link_rule(&f, "a");
	assert_string_equal(
	    f.list[0].cure,
	    "crm configure location l_a_link a rule -inf: cotdb-link-a eq down; "
	    "with pcs: pcs constraint location a rule score=-INFINITY "
	    "'cotdb-link-a eq down' 2>/dev/null || pcs constraint location a rule score=-INFINITY "
	    "cotdb-link-a eq down");
	cib_findings_free(&f);
}

static void fix_is_for_the_installed_shell(void **state)
{
	static const char *const rows[][2] = {
		{ "crm", "crm configure colocation l_a_b inf: a b" },
		{ "pcs", "pcs constraint colocation add a with b" },
		{ "", "crm configure colocation l_a_b inf: a b; with pcs: pcs constraint "
		      "colocation add a with b" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib_findings f = {};

		installed = rows[i][0];
		cib_findings_add(&f, CIB_RULE_NOT_PLACED, 0, "a");
		fix_add_colocation(&f, "a", "b");
		installed = BOTH_SHELLS;
		assert_string_equal(f.list[0].cure, rows[i][1]);
		cib_findings_free(&f);
	}
}

static void witness(void **state)
{
#define WITNESS	 CLONE("c_w", OCF("p_w", "cotdb", "witness", ""))
#define LAST(ip) ORDER(ip, "c_w", " kind=\"Optional\"")
	static const struct row rows[] = {
		{ THREE IP("a") IP("b") WITNESS,
		  ALL SERVED("a") SERVED("b") LAST("a") LAST("b") PLACE("c_w", "c_smbd", INF), NULL,
		  "" },
		{ THREE IP("a") IP("b") WITNESS, ALL SERVED("a") SERVED("b") LAST("b"), NULL,
		  "not-placed c_w must run with c_smbd;not-ordered c_w must start after a;" },
		/* the wrong way round */
		{ THREE IP("a") WITNESS,
		  ALL SERVED("a") BOTH("c_smbd", "c_w") ORDER("c_w", "a", ""), NULL,
		  "not-ordered c_w must start after a;" },
		/* an address of something else */
		{ THREE IP("a") GROUP("g", OCF("web", "heartbeat", "nginx", "") IP("b")) WITNESS,
		  ALL SERVED("a") LAST("a") PLACE("c_w", "c_smbd", INF), NULL, "" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
		expect_found(read_cib(rows[i].resources, rows[i].constraints, rows[i].tags, ""),
			     rows[i].found, i);
}

static void only_a_moving_filesystem_excuses_the_lock(void **state)
{
	static const struct cib_corosync no_corosync = { .is_known = false };
	static const struct {
		const char *resources;
		size_t warnings;
	} rows[] = { { GROUP("g", FS SMBD), 0 },
		     { CLONE("c_fs", FS) SMBD, 1 },
		     { SMBD, 1 },
		     { FS CLONE("c_smbd", SMBD), 1 } };

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib_findings f = { 0 };
		char resources[2048];
		struct cib *cib;
		size_t n = 0;

		(void)snprintf(resources, sizeof(resources), "%s%s", rows[i].resources,
			       CLONE("c_cotdb", OCF("p_cotdb", "cotdb", "cotdbd", "")));
		cib = read_cib(resources, "", NULL, "");
		cib_check(cib, &no_corosync, NULL, &f);
		for (size_t k = 0; k < f.n; k++)
			n += f.list[k].rule == CIB_RULE_NO_RECOVERY_LOCK;
		assert_int_equal(n, rows[i].warnings);
		cib_findings_free(&f);
		cib_free(cib);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(fix_is_for_the_installed_shell),
		cmocka_unit_test(only_a_moving_filesystem_excuses_the_lock),
		cmocka_unit_test(orders_and_places),
		cmocka_unit_test(what_the_lock_needs_comes_first),
		cmocka_unit_test(sets_and_tags),
		cmocka_unit_test(addresses),
		cmocka_unit_test(movable),
		cmocka_unit_test(clones),
		cmocka_unit_test(failures),
		cmocka_unit_test(not_installed),
		cmocka_unit_test(smbd_by_itself),
		cmocka_unit_test(fixes_can_be_typed),
		cmocka_unit_test(a_fix_is_a_whole_command),
		cmocka_unit_test(fixes_of_operations_elsewhere),
		cmocka_unit_test(parameters_of_agents),
		cmocka_unit_test(long_texts_end_whole),
		cmocka_unit_test(witness),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
