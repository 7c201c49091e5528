/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_rows.h: small CIBs as rows of a table, and what the check finds in them */
#ifndef COTDB_TESTS_CIB_ROWS_H
#define COTDB_TESTS_CIB_ROWS_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <cmocka.h>
#include "tools/check/findings.h"

#define V(name, value) "<nvpair name=\"" name "\" value=\"" value "\"/>"
#define OCF(id, by, type, more)                                                                    \
	"<primitive id=\"" id "\" class=\"ocf\" provider=\"" by "\" type=\"" type "\">" more       \
	"</primitive>"
#define SYSTEMD(id, unit) "<primitive id=\"" id "\" class=\"systemd\" type=\"" unit "\"/>"
#define WITH(values)	  "<instance_attributes id=\"x\">" values "</instance_attributes>"
#define STICKY		  "<meta_attributes id=\"y\">" V("resource-stickiness", "200") "</meta_attributes>"
#define FS		  OCF("p_fs", "heartbeat", "Filesystem", WITH(V("directory", "/shared/")))
#define COTDB		  OCF("p_cotdb", "cotdb", "cotdbd", WITH(V("recovery_lock", "/shared/lock")))
#define SMBD		  OCF("p_smbd", "cotdb", "smbd", "")
#define IP(id)		  OCF(id, "heartbeat", "IPaddr2", STICKY)
#define TOGETHER(id, x)	  "<clone id=\"" id "\">" x "</clone>"
#define CLONE(id, x)                                                                               \
	TOGETHER(id, "<meta_attributes id=\"z\">" V("interleave", "true") "</meta_attributes>" x)
#define GROUP(id, x) "<group id=\"" id "\">" x "</group>"
#define THREE	     CLONE("c_fs", FS) CLONE("c_cotdb", COTDB) CLONE("c_smbd", SMBD)

#define ORDER(first, then, more)                                                                   \
	"<rsc_order id=\"o\" first=\"" first "\" then=\"" then "\"" more "/>"
#define PLACE(rsc, where, more)                                                                    \
	"<rsc_colocation id=\"l\" rsc=\"" rsc "\" with-rsc=\"" where "\"" more "/>"
#define INF		   " score=\"INFINITY\""
#define BOTH(first, then)  ORDER(first, then, "") PLACE(then, first, INF)
#define SET(more, members) "<resource_set id=\"s\"" more ">" members "</resource_set>"
#define REF(id)		   "<resource_ref id=\"" id "\"/>"
#define ALL		   BOTH("c_fs", "c_cotdb") BOTH("c_cotdb", "c_smbd")
#define SERVED(ip)	   PLACE(ip, "c_smbd", INF) ORDER("c_smbd", ip, " kind=\"Optional\"")

struct row {
	const char *resources, *constraints, *tags;
	const char *found; /* "rule particulars;..." in the order of the findings */
};

static inline struct cib *read_cib(const char *resources, const char *constraints, const char *tags,
				   const char *status)
{
	char text[8192], error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;

	(void)snprintf(text, sizeof(text),
		       "<cib><configuration><resources>%s</resources><constraints>%s</constraints>"
		       "<tags>%s</tags></configuration><status>%s</status></cib>",
		       resources, constraints, tags != NULL ? tags : "", status);
	if (cib_of_text(text, strlen(text), &cib, error, sizeof(error)) != 0)
		fail_msg("%s", error);
	return cib;
}

static inline bool is_about_service(enum cib_rule rule)
{
	return rule == CIB_RULE_NOT_INTERLEAVED || rule == CIB_RULE_NOT_ORDERED ||
	       rule == CIB_RULE_NOT_PLACED || rule == CIB_RULE_NO_STICKINESS ||
	       rule == CIB_RULE_RESOURCE_FAILED || rule == CIB_RULE_RESOURCE_BLOCKED;
}

/* Takes cib */
static inline void expect_found(struct cib *cib, const char *found, size_t row)
{
	static const struct cib_corosync no_corosync = { .is_known = false };
	struct cib_findings f = { 0 };
	char text[4096] = "";

	cib_check(cib, &no_corosync, NULL, &f);
	for (size_t i = 0; i < f.n; i++) {
		const struct cib_rule_row *rule = cib_rule_row(f.list[i].rule);
		size_t len = strlen(text);

		if (!is_about_service(f.list[i].rule))
			continue;
		(void)snprintf(text + len, sizeof(text) - len, "%s%s %s",
			       f.list[i].severity == CIB_INFO ? "(info) " : "", rule->name,
			       f.list[i].text + strlen(rule->sentence) + 2);
		(void)strcat(text, ";");
	}
	if (strcmp(text, found) != 0)
		fail_msg("row %zu: found %s, not %s", row, text, found);
	cib_findings_free(&f);
	cib_free(cib);
}

#endif
