/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_cib_vetoes.c: from a CIB to whether cotdb may have a node fenced (lib/cib/cib_vetoes.c, lib/veto.c) */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>
#include "lib/cib/cib.h"
#include "lib/veto.h"

#define V(name, value)	  "<nvpair name=\"" name "\" value=\"" value "\"/>"
#define PROPERTY(inside)  "<cluster_property_set id=\"p\">" inside "</cluster_property_set>"
#define META(inside)	  "<meta_attributes id=\"m\">" inside "</meta_attributes>"
#define ATTRIBUTE(inside) "<instance_attributes id=\"i\">" inside "</instance_attributes>"
#define WEEKENDS	  "<rule><date_expression operation=\"date_spec\"/></rule>"
#define MONITOR(on_fail)                                                                           \
	"<operations><op name=\"monitor\" interval=\"10s\" on-fail=\"" on_fail "\"/></operations>"
#define STATE(id, expected, inside)                                                                \
	"<node_state id=\"" id "\" expected=\"" expected "\">" inside "</node_state>"
#define TRANSIENT(inside) "<transient_attributes>" ATTRIBUTE(inside) "</transient_attributes>"
#define OP(name, call, code)                                                                       \
	"<lrm_rsc_op operation=\"" name "\" call-id=\"" call "\" rc-code=\"" code "\"/>"
#define HISTORY(ops)                                                                               \
	"<node_state id=\"2\" uname=\"two\" crmd=\"online\"><lrm><lrm_resources><lrm_resource "    \
	"id=\"p\">" ops "</lrm_resource></lrm_resources></lrm></node_state>"
#define FIRST STATE("1", "member", "<lrm/>")

/* The question is about node 2 */
struct row {
	const char *properties, *node, *clone, *primitive, *defaults, *status;
	const char *if_lost, *if_failed; /* the veto while it is out of the ring, and in it */
	bool is_proven;
};

static const struct row rows[] = {
	{ .if_lost = NULL },
	{ .properties = PROPERTY(V("stonith-enabled", "false")),
	  .if_lost = "fencing-disabled",
	  .if_failed = "fencing-disabled" },
	{ .properties = PROPERTY(V("fencing-enabled", "no") V("dc-version", "3.0.2")),
	  .if_lost = "fencing-disabled",
	  .if_failed = "fencing-disabled" },
	{ .properties = PROPERTY(V("maintenance-mode", "on")),
	  .if_lost = "maintenance-mode",
	  .if_failed = "maintenance-mode" },
	{ .properties = PROPERTY(V("maintenance-mode", "false") V("stonith-enabled", "true")) },
	{ .properties = PROPERTY(WEEKENDS V("maintenance-mode", "true")),
	  .if_lost = "rule",
	  .if_failed = "rule" },
	{ .properties = PROPERTY(WEEKENDS V("stonith-enabled", "true")) },
	{ .node = ATTRIBUTE(V("maintenance", "on")),
	  .if_lost = "node-maintenance",
	  .if_failed = "node-maintenance" },
	{ .status = STATE("2", "member", "<lrm/>" TRANSIENT(V("maintenance", "true"))),
	  .if_lost = "node-maintenance",
	  .if_failed = "node-maintenance" },
	{ .node = ATTRIBUTE(V("maintenance", "on")),
	  .status = STATE("2", "member", "<lrm/>" TRANSIENT(V("maintenance", "off"))) },
	{ .status = STATE("1", "member", "<lrm/>" TRANSIENT(V("maintenance", "true"))) },
	{ .node = ATTRIBUTE(V("standby", "on")) },
	{ .clone = META(V("is-managed", "false")), .if_failed = "unmanaged" },
	{ .clone = META(V("maintenance", "true")), .if_failed = "unmanaged" },
	{ .primitive = META(V("is-managed", "false")), .if_failed = "unmanaged" },
	{ .primitive = META(V("is-managed", "default")) },
	{ .clone = META(WEEKENDS V("is-managed", "false")), .if_failed = "unmanaged" },
	{ .defaults = META(V("is-managed", "false")),
	  .if_lost = "nothing-managed",
	  .if_failed = "nothing-managed" },
	{ .defaults = META(V("is-managed", "false")), .clone = META(V("is-managed", "true")) },
	{ .primitive = MONITOR("block"), .if_failed = "on-fail" },
	{ .primitive = MONITOR("ignore"), .if_failed = "on-fail" },
	{ .primitive = MONITOR("restart") },
	{ .status = FIRST STATE("2", "down", "<lrm/>"),
	  .if_lost = "stopped",
	  .if_failed = "stopped" },
	{ .status = FIRST STATE("2", "down", "") }, /* it was fenced */
	{ .properties = PROPERTY(V("startup-fencing", "false")),
	  .status = FIRST,
	  .if_lost = "startup-fencing",
	  .if_failed = "startup-fencing" },
	{ .properties = PROPERTY(V("startup-fencing", "false")) },
	{ .status = FIRST },
	{ .status =
	      FIRST "<node_state id=\"2\" uname=\"two\" crmd=\"offline\" expected=\"down\"><lrm>"
		    "<lrm_resources><lrm_resource id=\"p\">" OP(
			"stop", "9", "0") "</lrm_resource></lrm_resources></lrm></node_state>",
	  .is_proven = true,
	  .if_lost = "stopped",
	  .if_failed = "stopped" },
	{ .status = HISTORY(OP("stop", "9", "0")),
	  .is_proven = true,
	  .if_lost = "daemon-stopped",
	  .if_failed = "daemon-stopped" },
	{ .status = HISTORY(OP("stop", "9", "0") OP("start", "10", "0")) },
	{ .status = HISTORY(OP("start", "8", "1") OP("stop", "9", "0")) },
	{ .status = HISTORY(OP("monitor", "8", "1")) },
	{ .status = HISTORY(OP("monitor", "8", "6") OP("stop", "9", "0")) },
	{ .status = HISTORY(OP("monitor", "8", "1") OP("stop", "9", "0")),
	  .is_proven = true,
	  .if_lost = "daemon-stopped",
	  .if_failed = "daemon-stopped" },
	{ .status = HISTORY(OP("monitor", "9", "7")) }, /* a probe, after a loss of power */
	{ .node = ATTRIBUTE(V("standby", "on")),
	  .status = HISTORY(OP("monitor", "9", "7")),
	  .if_lost = "daemon-stopped",
	  .if_failed = "daemon-stopped" },
	{ .node = ATTRIBUTE(V("standby", "on")), .status = HISTORY(OP("start", "9", "0")) },
	{ .status = STATE("1", "down", ""), .if_lost = "starting", .if_failed = "starting" },
};

static const char *or_else(const char *text, const char *otherwise)
{
	return text != NULL ? text : otherwise;
}

static uint16_t vetoes_of(const struct row *r)
{
	char text[4096], error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	uint16_t vetoes;

	(void)snprintf(
	    text, sizeof(text),
	    "<cib><configuration><crm_config>%s</crm_config><nodes><node id=\"1\" uname=\"one\"/>"
	    "<node id=\"2\" uname=\"two\">%s</node></nodes><resources>"
	    "<primitive id=\"fencing\" class=\"stonith\" type=\"fence_scsi\"/><clone id=\"c\">%s"
	    "<primitive id=\"p\" class=\"ocf\" provider=\"cotdb\" type=\"cotdbd\">%s</primitive>"
	    "</clone></resources><rsc_defaults>%s</rsc_defaults></configuration>"
	    "<status>%s</status></cib>",
	    or_else(r->properties, ""), or_else(r->node, ""), or_else(r->clone, ""),
	    or_else(r->primitive, ""), or_else(r->defaults, ""),
	    or_else(r->status, FIRST STATE("2", "member", "<lrm/>")));
	if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	vetoes = cib_cluster_vetoes(cib) | cib_node_vetoes(cib, 2);
	cib_free(cib);
	return vetoes;
}

static void test_rows(void **state)
{
	(void)state;
	for (size_t i = 0; i < 2 * sizeof(rows) / sizeof(rows[0]); i++) {
		const struct row *r = &rows[i / 2];
		const struct veto_row *veto = veto_find(vetoes_of(r), i % 2 != 0);
		const char *is = veto != NULL ? veto->name : "none";
		const char *should = or_else(i % 2 != 0 ? r->if_failed : r->if_lost, "none");

		if (strcmp(is, should) != 0)
			fail_msg("row %zu, in the ring %zu: %s, not %s", i / 2, i % 2, is, should);
		assert_int_equal((vetoes_of(r) & VETO_STOP_IS_PROVEN) != 0, r->is_proven);
	}
}

static void test_text(void **state)
{
	char text[256];

	(void)state;
	veto_text(veto_find(VETO_BIT(VETO_NODE_MAINTENANCE), false), "fs%s", false, text,
		  sizeof(text));
	assert_string_equal(
	    text,
	    "fs%s is not fenced: the node is in maintenance; to continue: "
	    "crm_attribute -D -n maintenance -N fs%s, or if it is off: cotdb confirm-off fs%s");
	veto_text(veto_find(VETO_BIT(VETO_NODE_MAINTENANCE), false), "a;b", false, text,
		  sizeof(text));
	assert_non_null(strstr(text, "-N 'a;b', or if it is off: cotdb confirm-off 'a;b'"));
	for (unsigned int i = 0; i < VETO_COUNT; i++) { /* a gate's text has room for each */
		veto_text(veto_find(VETO_BIT(i), true), "fileserver-12.example.org", false, text,
			  sizeof(text));
		assert_true(strlen(text) < sizeof(text) - 1);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_rows),
		cmocka_unit_test(test_text),
	};

	return cmocka_run_group_tests_name("cib_vetoes", tests, NULL, NULL);
}
