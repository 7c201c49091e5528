/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_check_problems.c: check presents what the rules of health find in the statuses */
#include <json-c/json.h>
#include "tests/unit/lib/cib/cib_rows.h"

#define check_space   mock_check_space
#define check_serving mock_check_serving
#include "tools/check/problems.c"

#define ACTIVE(pnn, name, more)                                                                    \
	"{'node':{'pnn':" #pnn ",'name':'" name "'},'is_active':true," more "}"
#define ENOUGH_SPACE "'space':[]"
#define LOW	     "'space':[{'folder':'/d','option':'state_dir','state':'low'}]"
#define LOW_FOUND(n) "on " n ": /d (state_dir) has 0 MiB and unlimited inodes free, and needs 0 MiB"
#define DF	     "free some space, or enlarge the filesystem; on that node: df -h /d"
#define LOST                                                                                       \
	"'databases':[{'name':'x.tdb','state':'lost'}],"                                           \
	"'floors':{'missing':[{'database':'x.tdb','nodes':['c']}]}," ENOUGH_SPACE
#define STREAMS(pnn, device)                                                                       \
	ENOUGH_SPACE ",'serving':{'pnn':" #pnn                                                     \
		     ",'age_ms':0,'smbd':'started','shares':[{'state':'ok',"                       \
		     "'stream_device':'" device "','names':{'mac':'1'}}]}"

void check_space(const struct cib *cib, uint32_t nodeid, struct cib_findings *f)
{
	(void)cib;
	cib_findings_add(f, CIB_RULE_LOW_SPACE, nodeid, "looked");
	cib_findings_cure(f, "-");
}

/* A row's statuses carry what their nodes publish */
json *check_serving(const struct cib *cib, json *statuses)
{
	json *list = json_object_new_array();

	(void)cib;
	FOR_EACH_IN (status, statuses)
		if (field(status, "serving") != NULL)
			json_object_array_add(list, json_object_get(field(status, "serving")));
	return list;
}

static void findings(void **state)
{
	static const struct {
		const char *statuses, *found;
	} rows[] = {
		{ "[" ACTIVE(0, "a", ENOUGH_SPACE) "]", "" },
		/* No daemon, and one of release 0.1 */
		{ "null", "low-space 1 looked|-\n" },
		{ "[" ACTIVE(0, "a", "'databases':[]") "]", "low-space 1 looked|-\n" },
		{ "[" ACTIVE(0, "a", LOW) "," ACTIVE(4, "e", LOW) "]",
		  "low-space 1 " LOW_FOUND("a") "|" DF "\nlow-space 5 " LOW_FOUND("e") "|" DF
										       "\n" },
		/* Only the engine knows of such an error */
		{ "[" ACTIVE(0, "a",
			     "'space':[{'folder':'/d','state':'short','write_error':'EIO'}]") "]",
		  "low-space 1 on a: cannot write to /d: EIO|repair the disk or its filesystem; on "
		  "that node: dmesg --level=err,crit\n" },
		{ "[" ACTIVE(0, "a", LOST) "," ACTIVE(1, "b", LOST) "]",
		  "database-lost 0 the newest version of x.tdb is on c|start cotdb on a "
		  "node that has "
		  "it; or, only if that is impossible: cotdb accept-loss x.tdb\n" },
		{ "[" ACTIVE(0, "a", STREAMS(0, "0:50")) "," ACTIVE(1, "b", STREAMS(1, "0:50")) "]",
		  "" },
		{ "[" ACTIVE(0, "a", STREAMS(0, "0:50")) "," ACTIVE(1, "b", STREAMS(1, "0:51")) "]",
		  "stream-ids-differ 2 on b: share mac: the device number is 0:51, but 0:50 on a|"
		  "give the filesystem the same device number on all nodes, as DRBD does, or LVM "
		  "with a persistent minor number; on CephFS, use Samba's module ceph; otherwise "
		  "run smbd on one node only, or remove streams_xattr and fruit if no client needs "
		  "streams\n" },
		/* A node that is not active yet does not know what the cluster serves */
		{ "[{'node':{'pnn':0,'name':'a'}," LOST "}," ACTIVE(1, "b", ENOUGH_SPACE) "]", "" },
		{ "[" ACTIVE(0, "a", ENOUGH_SPACE) "," ACTIVE(
		      1, "b",
		      "'copies':[{'file':'f "
		      "g','why':'damaged'},{'file':'h','is_acknowledged':true}]") "]",
		  "database-copy 2 on b: f g|keep or remove the file with cotdb db; to "
		  "inspect it, on "
		  "that node: cotdb db show 'f g'\n" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json *statuses = json_tokener_parse(rows[i].statuses);
		struct cib_findings f = { 0 };
		char text[2048] = "";

		check_problems(NULL, statuses, 1, &f);
		for (const struct cib_finding *x = f.list; x != NULL && x < f.list + f.n; x++) {
			const struct cib_rule_row *row = cib_rule_row(x->rule);
			size_t len = strlen(text);

			(void)snprintf(text + len, sizeof(text) - len, "%s %u %s|%s\n", row->name,
				       x->nodeid, x->text + strlen(row->sentence) + 2, x->cure);
		}
		assert_string_equal(text, rows[i].found);
		json_object_put(statuses);
		cib_findings_free(&f);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = { cmocka_unit_test(findings) };

	return cmocka_run_group_tests(tests, NULL, NULL);
}
