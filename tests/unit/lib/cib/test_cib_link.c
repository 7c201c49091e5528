/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_cib_link.c: the interface that an address needs on a node, and the rule about its link */
#include "cib_rows.h"

#define ADDRESS(sets)	OCF("a", "heartbeat", "IPaddr2", sets)
#define ASKS(attribute) "<expression attribute=\"" attribute "\" operation=\"eq\" value=\"one\"/>"
#define RULE(within)	"<rule id=\"r\" score=\"-INFINITY\">" within "</rule>"
#define ON(attribute, nic)                                                                         \
	"<instance_attributes id=\"n\" score=\"9\">" RULE(ASKS(attribute))                         \
	    V("nic", nic) "</instance_attributes>"
#define LOCATION(what, within) "<rsc_location id=\"l\" " what ">" within "</rsc_location>"
#define OF_A(within)	       LOCATION("rsc=\"a\"", within)

static void interfaces(void **state)
{
	static const struct {
		const char *address, *constraints, *node;
		enum address_nic how;
		const char *nic;
	} rows[] = {
		{ ADDRESS(""), "", "one", NIC_BY_NETWORK, "" },
		{ ADDRESS(WITH(V("nic", ""))), "", "one", NIC_BY_NETWORK, "" },
		{ ADDRESS(WITH(V("nic", "eth0:smb"))), "", "one", NIC_NAMED, "eth0" },
		{ ADDRESS(WITH(V("nic", "fifteen-letters-and-more"))), "", "one", NIC_NAMED,
		  "fifteen-letters-" },
		{ ADDRESS(WITH(V("nic", "eth0"))), "", NULL, NIC_UNKNOWN, "" },
		{ ADDRESS(WITH(V("nic", "eth0")) ON("#uname", "bond0")), "", "one", NIC_NAMED,
		  "bond0" },
		{ ADDRESS(WITH(V("nic", "eth0")) ON("#uname", "bond0")), "", "two", NIC_NAMED,
		  "eth0" },
		{ ADDRESS(WITH(V("nic", "eth0")) ON("measured", "bond0")), "", "one", NIC_UNKNOWN,
		  "" },
		{ ADDRESS(WITH(V("nic", "eth0") V("network_namespace", "x"))), "", "one",
		  NIC_UNKNOWN, "" },
		/* where it never runs; the rule about the link is no such reason */
		{ ADDRESS(WITH(V("nic", "eth0"))), OF_A(RULE(ASKS("#uname"))), "one", NIC_BANNED,
		  "" },
		{ ADDRESS(WITH(V("nic", "eth0"))), OF_A(RULE(ASKS("cotdb-link-a"))), "one",
		  NIC_NAMED, "eth0" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib *cib = read_cib(rows[i].address, rows[i].constraints, NULL, "");
		char nic[CIB_NIC_SIZE];

		if (cib_address_nic(cib, &cib->primitives[0], rows[i].node, nic) != rows[i].how ||
		    strcmp(nic, rows[i].nic) != 0)
			fail_msg("row %zu: found '%s'", i, nic);
		cib_free(cib);
	}
}

static void rules(void **state)
{
	static const struct {
		const char *constraints;
		size_t findings;
	} rows[] = {
		{ "", 0 }, /* it has nothing to do with smbd */
		{ SERVED("g"), 1 },
		{ SERVED("g") OF_A(RULE(ASKS("cotdb-link-a"))), 0 },
		{ SERVED("g") OF_A(RULE(ASKS("cotdb-link-ab"))), 1 },
		{ SERVED("g") OF_A(RULE(ASKS("smbd-p_smbd"))), 1 },
		{ SERVED("g") OF_A("<rule id-ref=\"nowhere\"/>"), 1 },
		{ SERVED("g") OF_A(RULE(ASKS("site") RULE(ASKS("cotdb-link-a")))), 0 },
		{ SERVED("g") OF_A(RULE(ASKS("ethmonitor-eth0"))), 1 },
		{ SERVED("g") OF_A(RULE(ASKS("pingd"))), 1 },
		{ SERVED("g") LOCATION("rsc=\"c_fs\"", RULE(ASKS("cotdb-link-a"))), 1 },
		{ SERVED("g") LOCATION("rsc=\"g\"", RULE(ASKS("cotdb-link-a"))), 0 },
		{ SERVED("g") LOCATION("", SET("", REF("a")) RULE(ASKS("cotdb-link-a"))), 0 },
		{ SERVED("g") LOCATION("rsc-pattern=\"^g\"", RULE(ASKS("cotdb-link-a"))), 0 },
	};
	static const struct cib_corosync no_corosync = { .is_known = false };

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib *cib =
		    read_cib(THREE GROUP("g", IP("a")), rows[i].constraints, NULL, "");
		struct cib_findings f = { 0 };
		size_t n = 0;

		cib_check(cib, &no_corosync, NULL, &f);
		for (size_t k = 0; k < f.n; k++)
			n += f.list[k].rule == CIB_RULE_NO_LINK_RULE;
		if (n != rows[i].findings)
			fail_msg("row %zu: %zu findings", i, n);
		cib_findings_free(&f);
		cib_free(cib);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(interfaces), cmocka_unit_test(rules) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
