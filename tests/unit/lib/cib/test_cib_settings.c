/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_cib_settings.c: where a setting's value comes from: own, referred, template, group, clone,
 * defaults, and rules. tests/system/agent/test-cib-settings asks Pacemaker itself the same.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>
#include "lib/cib/cib.h"

#define V(name, value)	  "<nvpair id=\"" name value "\" name=\"" name "\" value=\"" value "\"/>"
#define META(id, more)	  "<meta_attributes id=\"" id "\">" more "</meta_attributes>"
#define PARAMS(id, more)  "<instance_attributes id=\"" id "\">" more "</instance_attributes>"
#define OPS(more)	  "<operations>" more "</operations>"
#define AGENT		  " class=\"ocf\" provider=\"cotdb\" type=\"cotdbd\""
#define P(more)		  "<primitive id=\"p\"" AGENT ">" more "</primitive>"
#define OF_TEMPLATE(more) "<primitive id=\"p\" template=\"t\">" more "</primitive>"
#define TEMPLATE(more)	  "<template id=\"t\"" AGENT ">" more "</template>"
#define CLONE(more)	  "<clone id=\"c\">" more "</clone>"
#define OTHER(more)	  "<primitive id=\"o\" class=\"ocf\" type=\"x\">" more "</primitive>"
#define RULE(expression)  "<rule id=\"r\" boolean-op=\"and\">" expression "</rule>"
#define MONITOR(more)	  "<op id=\"om\" name=\"monitor\" interval=\"10s\"" more

struct row {
	char kind; /* m: meta, c: of the clone, i: parameter, o: of the monitor, s: of start */
	const char *name, *expected;
	const char *resources, *rsc_defaults, *op_defaults;
	const char *open_set;
};

/* resources, and as far as needed what follows it */
#define ROW(the_kind, the_name, the_value, ...)                                                    \
	{                                                                                          \
		.kind = the_kind, .name = the_name, .expected = the_value,                         \
		.resources = __VA_ARGS__                                                           \
	}

static struct cib_value find(const struct cib *cib, const struct row *row)
{
	const struct cib_primitive *p = NULL;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (strcmp(cib->primitives[i].id, "p") == 0)
			p = &cib->primitives[i];
	}
	assert_non_null(p);
	switch (row->kind) {
	case 'm':
		return cib_meta(cib, p, row->name);
	case 'c':
		return cib_clone_meta(cib, p, row->name);
	case 'i':
		return cib_param(p, row->name);
	case 's':
		return cib_op_value(cib, p, NULL, "start", row->name);
	default:
		assert_true(p->n_ops > 0);
		return cib_op_value(cib, p, &p->ops[0], "monitor", row->name);
	}
}

static void check_rows(const struct row *rows, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct row *r = &rows[i];
		char text[8192], error[CIB_TEXT_SIZE];
		struct cib_value v;
		struct cib *cib;

		(void)snprintf(text, sizeof(text),
			       "<cib><configuration><resources>%s</resources><rsc_defaults>%s"
			       "</rsc_defaults><op_defaults>%s</op_defaults></configuration></cib>",
			       r->resources, r->rsc_defaults != NULL ? r->rsc_defaults : "",
			       r->op_defaults != NULL ? r->op_defaults : "");
		if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
			fail_msg("row %zu: %s", i, error);
		v = find(cib, r);
		if ((v.text == NULL) != (r->expected == NULL) ||
		    (v.text != NULL && strcmp(v.text, r->expected) != 0))
			fail_msg("row %zu: %s is %s, not %s", i, r->name,
				 v.text != NULL ? v.text : "(none)",
				 r->expected != NULL ? r->expected : "(none)");
		if ((v.open_set == NULL) != (r->open_set == NULL) ||
		    (v.open_set != NULL && strcmp(v.open_set, r->open_set) != 0))
			fail_msg("row %zu: %s is open by %s", i, r->name,
				 v.open_set != NULL ? v.open_set : "(none)");
		cib_free(cib);
	}
}
#define ROWS(rows) check_rows(rows, sizeof(rows) / sizeof((rows)[0]))

static void of_resources(void **state)
{
	static const struct row rows[] = {
		ROW('m', "a", "1", P(META("x", V("a", "1"))), META("d", V("a", "2"))),
		ROW('m', "a", "2", P(""), META("d", V("a", "2"))),
		ROW('m', "a", NULL, P("")),
		/* scores, and of equals the later one */
		ROW('m', "a", "2", P(META("x", V("a", "1")) META("y", V("a", "2")))),
		ROW('m', "a", "1", P(META("x\" score=\"5", V("a", "1")) META("y", V("a", "2")))),
		ROW('m', "a", "2",
		    P(META("x\" score=\"5", V("a", "1"))
			  META("y\" score=\"INFINITY", V("a", "2")))),
		ROW('m', "a", "2", P(META("x", V("a", "#default"))), META("d", V("a", "2"))),
		/* group and clone hand on what they have, the nearer first */
		ROW('m', "a", "1",
		    CLONE(META("x", V("a", "2")) "<group id=\"g\">" META("y", V("a", "1"))
			      P("") "</group>"),
		    META("d", V("a", "3"))),
		ROW('m', "a", "2", CLONE(META("x", V("a", "2")) P("")), META("d", V("a", "3"))),
		ROW('i', "a", "2", CLONE(PARAMS("x", V("a", "2")) P(""))),
		ROW('i', "a", NULL, P(""), META("d", V("a", "3"))),
		/* but not back: the clone's own value is its own, or the default */
		ROW('c', "a", NULL, CLONE(P(META("x", V("a", "1"))))),
		ROW('c', "a", "2", CLONE(META("x", V("a", "2")) P(META("y", V("a", "1"))))),
		ROW('c', "a", "3", CLONE(P(META("x", V("a", "1")))), META("d", V("a", "3"))),
	};

	(void)state;
	ROWS(rows);
}

static void by_reference(void **state)
{
	static const struct row rows[] = {
		ROW('m', "a", "1",
		    OTHER(META("x", V("a", "1"))) P("<meta_attributes id-ref=\"x\"/>")),
		ROW('m', "a", "1",
		    OTHER(META("x", V("a", "1"))) P(META("y", "<nvpair id-ref=\"a1\"/>"))),
		ROW('m', "b", "1",
		    OTHER(META("x", V("a", "1")))
			P(META("y", "<nvpair id-ref=\"a1\" name=\"b\"/>"))),
		ROW('m', "a", NULL, P(META("y", "<nvpair id-ref=\"nowhere\"/>"))),
		ROW('m', "a", NULL, P("<meta_attributes id-ref=\"nowhere\"/>")),
		ROW('i', "a", "1",
		    OTHER(PARAMS("x", V("a", "1"))) P("<instance_attributes id-ref=\"x\"/>")),
		/* an id counts with its element's name */
		ROW('m', "a", NULL,
		    OTHER(PARAMS("x", V("a", "1"))) P("<meta_attributes id-ref=\"x\"/>")),
		ROW('o', "timeout", "7",
		    OTHER("<operations id=\"usual\">" MONITOR(" timeout=\"7\"/>") "</operations>")
			P("<operations id-ref=\"usual\"/>")),
	};

	(void)state;
	ROWS(rows);
}

/* Pacemaker 3 has a copy of what is in a clone, or of a template, and looks no farther */
static void by_reference_in_a_copy(void **state)
{
#define REFERENCES "<meta_attributes id-ref=\"x\"/>" META("y", "<nvpair id-ref=\"a1\" name=\"b\"/>")
#define USED	   META("x", V("a", "1"))
	static const struct {
		const char *version, *resources, *a, *b;
	} rows[] = {
		{ "2.1.9", OTHER(USED) CLONE(P(REFERENCES)), "1", "1" },
		{ "3.0.0", OTHER(USED) CLONE(P(REFERENCES)), NULL, NULL },
		{ "3.0.2", OTHER(USED) CLONE(P(REFERENCES)), NULL, "1" },
		{ "3.0.0", OTHER(USED) P(REFERENCES), "1", "1" },
		{ "3.0.0", OTHER(USED) TEMPLATE("") OF_TEMPLATE(REFERENCES), NULL, NULL },
		{ "3.0.0", TEMPLATE(USED) OF_TEMPLATE(REFERENCES), "1", "1" },
		{ "3.0.0", CLONE("<group id=\"g\">" OTHER(USED) P(REFERENCES) "</group>"), "1",
		  "1" },
		{ "3.0.0", OTHER(USED) CLONE(REFERENCES P("")), "1", "1" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char text[4096], error[CIB_TEXT_SIZE];
		const struct row a = { .kind = 'm', .name = "a" }, b = { .kind = 'm', .name = "b" };
		const char *found[2];
		struct cib *cib;

		(void)snprintf(
		    text, sizeof(text),
		    "<cib><configuration><crm_config><cluster_property_set id=\"o\"><nvpair "
		    "name=\"dc-version\" value=\"%s-1\"/></cluster_property_set></crm_config>"
		    "<resources>%s</resources></configuration></cib>",
		    rows[i].version, rows[i].resources);
		assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
		found[0] = find(cib, &a).text;
		found[1] = find(cib, &b).text;
		if ((found[0] == NULL) != (rows[i].a == NULL) ||
		    (found[1] == NULL) != (rows[i].b == NULL))
			fail_msg("row %zu: a is %s, b is %s", i,
				 found[0] != NULL ? found[0] : "(none)",
				 found[1] != NULL ? found[1] : "(none)");
		cib_free(cib);
	}
}

static void by_template(void **state)
{
	static const struct row rows[] = {
		ROW('m', "a", "1", TEMPLATE(META("x", V("a", "1"))) OF_TEMPLATE("")),
		ROW('m', "a", "2",
		    TEMPLATE(META("x", V("a", "1"))) OF_TEMPLATE(META("y", V("a", "2")))),
		ROW('m', "a", "1",
		    TEMPLATE(META("x\" score=\"1", V("a", "1")))
			OF_TEMPLATE(META("y", V("a", "2")))),
		ROW('o', "timeout", "7",
		    TEMPLATE(OPS(MONITOR(" timeout=\"7\"/>"))) OF_TEMPLATE("")),
		ROW('o', "timeout", NULL,
		    TEMPLATE(OPS(MONITOR(" timeout=\"7\"/>"))) OF_TEMPLATE(OPS(MONITOR("/>")))),
		ROW('o', "timeout", "7",
		    TEMPLATE(OPS(MONITOR(" timeout=\"7\"/>"))) OF_TEMPLATE("<operations/>")),
	};

	(void)state;
	ROWS(rows);
}

static void of_operations(void **state)
{
	static const struct row rows[] = {
		ROW('o', "on-fail", "fence", P(OPS(MONITOR("/>"))), NULL,
		    META("d", V("on-fail", "fence"))),
		ROW('o', "on-fail", "block",
		    P(OPS(MONITOR(">") META("x", V("on-fail", "block")) "</op>")), NULL,
		    META("d", V("on-fail", "fence"))),
		ROW('o', "on-fail", "stop",
		    P(OPS(MONITOR(" on-fail=\"stop\">") META("x", V("on-fail", "block")) "</op>"))),
		ROW('s', "timeout", "9", P(""), NULL, META("d", V("timeout", "9"))),
		ROW('s', "timeout", NULL, P(""), META("d", V("timeout", "9"))),
	};

	(void)state;
	ROWS(rows);
}

static void under_rules(void **state)
{
#define ON_FAIL(rule) META("d", RULE(rule) V("on-fail", "fence"))
#define IS_AGENT      "<rsc_expression id=\"e\" class=\"ocf\" provider=\"cotdb\" type=\"cotdbd\"/>"
#define IS_MONITOR    "<op_expression id=\"f\" name=\"monitor\""
#define AT_NIGHT      "<date_expression id=\"g\" operation=\"date_spec\"/>"
	static const struct row rows[] = {
		ROW('o', "on-fail", "fence", P(OPS(MONITOR("/>"))), NULL, ON_FAIL(IS_AGENT)),
		ROW('o', "on-fail", "fence", P(OPS(MONITOR("/>"))), NULL,
		    ON_FAIL(IS_AGENT IS_MONITOR "/>")),
		ROW('o', "on-fail", "fence", P(OPS(MONITOR("/>"))), NULL,
		    ON_FAIL(IS_MONITOR " interval=\"PT10S\"/>")),
		ROW('o', "on-fail", NULL, P(OPS(MONITOR("/>"))), NULL,
		    ON_FAIL(IS_MONITOR " interval=\"11s\"/>")),
		ROW('s', "on-fail", NULL, P(""), NULL, ON_FAIL(IS_MONITOR "/>")),
		ROW('o', "on-fail", NULL, P(OPS(MONITOR("/>"))), NULL,
		    ON_FAIL("<rsc_expression id=\"e\" class=\"ocf\" "
			    "provider=\"cotdb\" type=\"smbd\"/>")),
		/* by the time: open, unless something else decides first */
		ROW('o', "on-fail", NULL, P(OPS(MONITOR("/>"))), NULL, ON_FAIL(AT_NIGHT), "d"),
		ROW('o', "on-fail", "stop", P(OPS(MONITOR(" on-fail=\"stop\"/>"))), NULL,
		    ON_FAIL(AT_NIGHT)),
		ROW('s', "on-fail", NULL, P(""), NULL, ON_FAIL(AT_NIGHT IS_MONITOR "/>")),
		ROW('m', "a", "1", P(""),
		    META("d", V("a", "1")) META("e\" score=\"1", RULE(AT_NIGHT) V("a", "2")), NULL,
		    "e"),
		/* a node: nothing for meta attributes, open for parameters */
		ROW('m', "a", NULL,
		    P(META("x",
			   RULE("<expression id=\"e\" attribute=\"#uname\" operation=\"defined\"/>")
			       V("a", "1")))),
		ROW('i', "a", NULL,
		    P(PARAMS(
			"x",
			RULE("<expression id=\"e\" attribute=\"#uname\" operation=\"defined\"/>")
			    V("a", "1"))),
		    NULL, NULL, "x"),
		/* a clone has no agent */
		ROW('c', "a", NULL, CLONE(P("")), META("d", RULE(IS_AGENT) V("a", "1"))),
		ROW('m', "a", "1", CLONE(P("")), META("d", RULE(IS_AGENT) V("a", "1"))),
	};

	(void)state;
	ROWS(rows);
}

/* References make much out of little: each of these has 2000 values by 2000 references */
static void references_are_limited(void **state)
{
	static char text[1 << 20];
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	size_t len = 0;

	(void)state;
#define ADD(...) len += (size_t)snprintf(text + len, sizeof(text) - len, __VA_ARGS__)
	ADD("<cib><configuration><resources><primitive id=\"o\"><meta_attributes id=\"x\">");
	for (int i = 0; i < 2000; i++)
		ADD("<nvpair id=\"v%d\" name=\"a\" value=\"1\"/>", i);
	ADD("</meta_attributes></primitive><primitive id=\"p\">");
	for (int i = 0; i < 2000; i++)
		ADD("<meta_attributes id-ref=\"x\"/>");
	ADD("</primitive></resources></configuration></cib>");
	assert_true(len < sizeof(text));
	assert_true(cib_of_text(text, len, &cib, error, sizeof(error)) < 0);
	assert_non_null(strstr(error, "too many settings"));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(of_resources),		  cmocka_unit_test(by_reference),
		cmocka_unit_test(by_reference_in_a_copy), cmocka_unit_test(by_template),
		cmocka_unit_test(of_operations),	  cmocka_unit_test(under_rules),
		cmocka_unit_test(references_are_limited),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
