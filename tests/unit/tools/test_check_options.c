/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_options.c: the CIB's parameters against the options in the status of each node */
#include <json-c/json.h>
#include "tests/unit/lib/cib/cib_rows.h"
#include "tools/check/check.h"

#define NODE(name, options)  "{'node':{'name':'" name "'},'options':{" options "}}"
#define OF(version, options) "{'version':'" version "','node':{'name':'a'},'options':{" options "}}"
#define BY_NODE                                                                                    \
	"</instance_attributes><instance_attributes id='r' score='1'><rule><expression "           \
	"attribute='#uname' operation='eq' value='a'/></rule>"

static void differences(void **state)
{
	static const struct {
		const char *params, *statuses, *found;
	} rows[] = {
		{ V("port", "4380"), NODE("a", "'port':'4380','workers':'4','newer':'1'"), "" },
		{ V("encrypt", "yes") V("lock_timeout", "8"),
		  NODE("a", "'encrypt':'true','lock_timeout':'8000ms'"), "" },
		{ V("workers", "8"),
		  NODE("a", "'workers':'4'") "," NODE("b", "'workers':'8'") "," NODE(
		      "c", "'workers':'4'") "," NODE("d", "'workers':'x'"),
		  "workers is '8' in the CIB, but '4' on a, c;workers is '8' in the CIB, but 'x' "
		  "on d;" },
		{ "", NODE("a", "'log_level':'debug'"),
		  "log_level is 'notice' by default, but 'debug' on a;" },
		{ BY_NODE V("address", "192.0.2.1"), NODE("a", "'address':'192.0.2.1'"), "" },
		/* each release has its own default of encrypt, and another node does not report today's */
		{ "",
		  OF("0.7.0", "'encrypt':'false'") "," OF("0.10.0",
							  "'encrypt':'true'") "," OF("0.8.0", ""),
		  "" },
		{ "", OF("0.8.0~dev", "'encrypt':'false'"),
		  "encrypt is 'true' by default, but 'false' on a;" },
		{ V("encrypt", "true"), OF("0.7.0", "'encrypt':'false'"),
		  "encrypt is 'true' in the CIB, but 'false' on a;" },
		{ V("encrypt", "false"), OF("0.8.0", ""),
		  "encrypt is 'false' in the CIB, but 'true' on a;" },
	};
	const size_t skip = strlen(cib_rule_row(CIB_RULE_NOT_IN_FORCE)->sentence) + 2;

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct cib_findings f = { 0 };
		struct json_object *statuses;
		char text[2048];
		struct cib *cib;

		(void)snprintf(text, sizeof(text), OCF("p", "cotdb", "cotdbd", WITH("%s")),
			       rows[i].params);
		cib = read_cib(text, "", NULL, "");
		(void)snprintf(text, sizeof(text), "[%s]", rows[i].statuses);
		statuses = json_tokener_parse(text);
		assert_non_null(statuses);
		check_in_force(cib, statuses, &f);
		text[0] = '\0';
		for (size_t k = 0; k < f.n; k++) {
			size_t len = strlen(text);

			(void)snprintf(text + len, sizeof(text) - len, "%s;",
				       f.list[k].text + skip);
		}
		assert_string_equal(text, rows[i].found);

		/* No restart is advised while it would fail */
		cib_findings_free(&f);
		f = (struct cib_findings){};
		cib_findings_add(&f, CIB_RULE_BAD_PARAMETER, 0, "p");
		check_in_force(cib, statuses, &f);
		assert_int_equal(f.n, 1);
		json_object_put(statuses);
		cib_findings_free(&f);
		cib_free(cib);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(differences) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
