/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_cib_standby.c: what the CIB says of a node that runs no resources (lib/cib/cib_standby.c) */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "lib/cib/cib.h"

#define V(name, value)	 "<nvpair name=\"" name "\" value=\"" value "\"/>"
#define SET(more, pairs) "<instance_attributes" more ">" pairs "</instance_attributes>"
#define ON		 V("standby", "on")
#define YES		 V("standby", "yes")
#define WORD(word)	 V("cotdb-standby", word)
#define BAN(nodeid, end)                                                                           \
	"<rsc_location id=\"cotdb-ban-" nodeid "\"><rule><expression/><date_expression end=\"" end \
	"\"/></rule></rsc_location>"
#define NOW_S 1798012800 /* 2026-12-23 08:00:00 */

static struct cib_standby standby_of(const char *attributes, const char *constraints)
{
	char text[4096], error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	struct cib_standby s;

	(void)snprintf(text, sizeof(text),
		       "<cib><configuration><nodes><node id=\"1\" uname=\"one\"/>"
		       "<node id=\"2\" uname=\"two\">%s</node></nodes>"
		       "<constraints>%s</constraints></configuration></cib>",
		       attributes, constraints);
	if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	cib_standby(cib, 1, NOW_S, &s);
	assert_int_equal(s.is, STANDBY_OFF);
	cib_standby(cib, 3, NOW_S, &s);
	assert_int_equal(s.is, STANDBY_OFF);
	cib_standby(cib, 2, NOW_S, &s);
	cib_free(cib);
	return s;
}

static void words(void **state)
{
	static const struct {
		const char *attributes, *constraints;
		enum standby is;
	} rows[] = {
		{ "", "", STANDBY_OFF },
		{ SET("", ON), "", STANDBY_ADMIN },
		{ SET("", YES WORD("stopped")), "", STANDBY_STOPPED },
		{ SET("", WORD("disabled") YES), "", STANDBY_DISABLED },
		{ SET("", YES WORD("?")), "", STANDBY_ADMIN },
		{ SET("", YES), "", STANDBY_ADMIN },
		/* taken back by an admin, who knows nothing of the word */
		{ SET("", V("standby", "off") WORD("stopped")), "", STANDBY_OFF },
		{ SET("", ON WORD("disabled")), "", STANDBY_ADMIN },
		/* of two sets the higher one counts; one that comes and goes is left out */
		{ SET("", ON) SET(" score=\"5\"", V("standby", "off")), "", STANDBY_OFF },
		{ SET("", "<rule/>" ON), "", STANDBY_OFF },
		{ "", BAN("2", "2026-12-23 08:00:01Z"), STANDBY_BANNED },
		{ "", BAN("2", "2026-12-23 08:00:00Z"), STANDBY_OFF },
		{ "", BAN("2", "tomorrow"), STANDBY_BANNED },
		{ "", BAN("22", "2026-12-23 09:00:00Z"), STANDBY_OFF },
		{ SET("", ON), BAN("2", "2026-12-23 09:00:00Z"), STANDBY_ADMIN },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib_standby s = standby_of(rows[i].attributes, rows[i].constraints);

		if (s.is != rows[i].is)
			fail_msg("row %zu: %d, not %d", i, (int)s.is, (int)rows[i].is);
		assert_int_equal(s.has_ban, strstr(rows[i].constraints, "-2\"") != NULL);
	}
}

/* Of a node on which cotdb has this last operation */
static struct cib_standby standby_with(const char *permanent, const char *transient,
				       const char *last)
{
	char text[4096], error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	struct cib_standby s;

	(void)snprintf(
	    text, sizeof(text),
	    "<cib><configuration><nodes><node id='1' uname='one'>" SET(
		"",
		"%s") "</node></nodes>"
		      "<resources><primitive id='p' class='ocf' provider='cotdb' type='cotdbd'/>"
		      "</resources></configuration><status><node_state id='1' crmd='online'>"
		      "<transient_attributes>" SET(
			  "", "%s") "</transient_attributes><lrm><lrm_resources>"
				    "<lrm_resource id='p'><lrm_rsc_op operation='%s' "
				    "rc-code='0'/></lrm_resource>"
				    "</lrm_resources></lrm></node_state></status></cib>",
	    permanent, transient, last);
	if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	cib_standby(cib, 1, NOW_S, &s);
	cib_free(cib);
	return s;
}

static void transient_and_maintenance(void **state)
{
	(void)state;
	assert_int_equal(standby_with(YES WORD("stopped"), V("standby", "off"), "start").is,
			 STANDBY_OFF);
	assert_int_equal(standby_with(YES WORD("disabled"), ON, "stop").is, STANDBY_ADMIN);
	assert_int_equal(standby_with("", ON, "stop").is, STANDBY_ADMIN);
	assert_true(standby_with("", V("standby", "off"), "start").has_transient);
}

/* What a command that was interrupted has left does not count for long */
static void leaving(void **state)
{
	(void)state;
	assert_false(standby_of("", "").is_leaving);
	assert_true(standby_of(SET("", V("cotdb-leaving", "1798012801")), "").is_leaving);
	assert_false(standby_of(SET("", V("cotdb-leaving", "1798012800")), "").is_leaving);
}

/* The ban of node 2 in a cluster with these resources; the caller frees it */
static char *ban_of(const char *resources, const char *name)
{
	char text[4096], error[CIB_TEXT_SIZE], *xml;
	struct cib *cib = NULL;

	(void)snprintf(text, sizeof(text),
		       "<cib><configuration><resources>%s</resources></configuration></cib>",
		       resources);
	if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	xml = cib_ban_xml(cib, 2, name, NOW_S + 60);
	cib_free(cib);
	return xml;
}

/* What is written is read */
static void ban(void **state)
{
	char *xml = ban_of("", "a\"<&'b");
	struct cib_standby s;

	(void)state;
	assert_non_null(xml);
	s = standby_of("", xml);
	assert_int_equal(s.is, STANDBY_BANNED);
	assert_int_equal(s.ban_end_s, NOW_S + 60);
	free(xml);
}

#define DEVICE(id) "<primitive id=\"" id "\" class=\"stonith\"/>"
#define OTHER(id)  "<primitive id=\"" id "\" class=\"ocf\"/>"

/* A banned node has to be able to fence the others */
static void ban_spares_devices(void **state)
{
	static const struct {
		const char *resources, *pattern;
	} rows[] = {
		{ OTHER("ip"), "\".*\"" },
		{ DEVICE("a.b") OTHER("ip") DEVICE("c"), "\"!^(a[.]b|c)$\"" },
		{ "<clone id=\"c\"><group id=\"g\">" DEVICE("d") "</group></clone>", "\"!^(c)$\"" },
		{ "<template id=\"t\" class=\"stonith\"/><primitive id=\"d\" template=\"t\"/>",
		  "\"!^(d)$\"" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		char *xml = ban_of(rows[i].resources, "two");

		if (xml == NULL || strstr(xml, rows[i].pattern) == NULL)
			fail_msg("row %zu: %s", i, xml != NULL ? xml : "no memory");
		free(xml);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(words), cmocka_unit_test(leaving),
					    cmocka_unit_test(transient_and_maintenance),
					    cmocka_unit_test(ban),
					    cmocka_unit_test(ban_spares_devices) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
