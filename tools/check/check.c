/* SPDX-License-Identifier: GPL-3.0-or-later */
/* check.c: `cotdb check`: reads corosync's and Pacemaker's configuration, and tells what is wrong
 * (check.h) */
#include "config.h"
#include "check.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "smbd.h"
#include "tools/common/clean.h"
#include "tools/common/help.h"
#include "failover.h"
#include "findings.h"
#include "keeping.h"
#include "lib/cib/cib_corosync.h"
#include "lib/cib/cib_fetch.h"
#include "lib/cib/corosync_crypto.h"
#include "tools/common/json_print.h"
#include "lib/json_add.h"

#define SIMULATION_MS 10000U /* cotdb report waits for 15 s */

static int compare(const void *a, const void *b)
{
	const struct cib_finding *x = a, *y = b;

	if (x->severity != y->severity)
		return x->severity > y->severity ? -1 : 1;
	if (x->rule != y->rule)
		return x->rule < y->rule ? -1 : 1;
	return x->nodeid < y->nodeid ? -1 : x->nodeid > y->nodeid;
}

static size_t count(const struct cib_findings *f, enum cib_severity severity)
{
	size_t n = 0;

	for (size_t i = 0; i < f->n; i++)
		n += f->list[i].severity == severity;
	return n;
}

static void print_text(const struct cib_findings *f, FILE *out)
{
	const size_t errors = count(f, CIB_ERROR), warnings = count(f, CIB_WARNING);

	for (size_t i = 0; i < f->n; i++) {
		const struct cib_rule_row *row = cib_rule_row(f->list[i].rule);

		print_line(out, "%s: %s [%s]", cib_severity_name(f->list[i].severity),
			   f->list[i].text, row->name);
		print_line(out, "    %s", cib_finding_cure(&f->list[i]));
	}
	if (errors + warnings > 0)
		help_hint_print(out, cib_rule_row(f->list[0].rule)->name);
	fprintf(out, "%zu error%s, %zu warning%s\n", errors, errors == 1 ? "" : "s", warnings,
		warnings == 1 ? "" : "s");
}

struct json_object *check_findings_json(const struct cib_findings *f,
					const struct cib_corosync *corosync)
{
	struct json_object *list = json_object_new_array();

	for (size_t i = 0; i < f->n; i++) {
		const struct cib_finding *now = &f->list[i];
		struct json_object *finding = json_object_new_object();

		add_text(finding, "rule", cib_rule_row(now->rule)->name);
		add_text(finding, "severity", cib_severity_name(now->severity));
		add_text(finding, "text", now->text);
		add_text(finding, "cure", cib_finding_cure(now));
		if (now->nodeid != 0) {
			json_object_object_add(finding, "nodeid",
					       json_object_new_int64((int64_t)now->nodeid));
			add_text(finding, "node", check_node_name(corosync, now->nodeid));
		}
		json_object_array_add(list, finding);
	}
	return list;
}

static void print_json(const struct cib_findings *f, const struct cib_corosync *corosync, FILE *out)
{
	struct json_object *o = json_object_new_object();

	json_object_object_add(o, "errors", json_object_new_int64((int64_t)count(f, CIB_ERROR)));
	json_object_object_add(o, "warnings",
			       json_object_new_int64((int64_t)count(f, CIB_WARNING)));
	json_object_object_add(o, "has_corosync", json_object_new_boolean(corosync->is_known));
	json_object_object_add(o, "findings", check_findings_json(f, corosync));
	(void)json_print(out, o, JSON_ON_LINES);
}

static bool is_encrypted_by_default(void)
{
	cmap_handle_t cmap;
	bool is_on;

	if (cmap_initialize(&cmap) != CS_OK)
		return false;
	is_on = corosync_encrypts_by_default(cmap);
	(void)cmap_finalize(cmap);
	return is_on;
}

int check_configuration(const struct cib *cib, struct cib_corosync *corosync, const char *schema,
			bool is_live, struct cib_findings *f)
{
	struct sbd_conf sbd;

	if (is_live)
		sbd_conf_read_own(&sbd);
	if (corosync->is_known)
		cib_corosync_addresses(corosync);
	if (corosync->is_crypto_off)
		corosync->is_crypto_off = !is_encrypted_by_default();
	cib_check(cib, corosync, NULL, f);
	check_keeping(cib, f);
	check_watchdog(cib, corosync, is_live ? &sbd : NULL, f);
	if (is_live) {
		check_systemd(cib, CHECK_SYSTEMD, corosync->own_nodeid, f);
		check_firewall(cib, corosync->own_nodeid, f);
		if (!cib_keeps_cotdb_off(cib, check_node_name(corosync, corosync->own_nodeid)))
			check_lro(cib, corosync->own_nodeid, f);
	}
	return cib_schema_check(cib, schema, f);
}

int check_run(struct tool *t, const char *cib_file)
{
	const char *schema =
	    t->option[TOOL_OPTION_schema] != NULL ? t->option[TOOL_OPTION_schema] : CHECK_SCHEMA;
	/* A file is of whatever cluster: corosync is asked only about the running one */
	bool has_corosync = cib_file == NULL && t->option[TOOL_OPTION_no_corosync] == NULL;
	bool is_quiet = t->option[TOOL_OPTION_quiet] != NULL;
	struct cib_corosync corosync = { .is_known = false };
	struct cib_findings f = { 0 };
	struct cib *cib = NULL;
	struct sbd_conf sbd;
	char error[CIB_TEXT_SIZE];
	int rc, code;

	rc = cib_file != NULL ? cib_of_file(cib_file, &cib, error, sizeof(error))
			      : cib_fetch(&cib, error, sizeof(error));
	if (rc != 0)
		return tool_fail(t, TOOL_EXIT_UNREADABLE, "%s", error);
	if (has_corosync && cib_corosync_read(&corosync) != 0 && !is_quiet)
		fprintf(stderr, "cotdb: corosync does not answer; checking only the CIB\n");
	rc = check_configuration(cib, &corosync, schema, cib_file == NULL, &f);
	check_address_failures(cib, cib_file == NULL, &f);
	if (cib_file == NULL)
		sbd_conf_read_own(&sbd);
	check_fencing_time(cib, &corosync, cib_file == NULL ? &sbd : NULL, &f);
	tool_default_timeout(t, SIMULATION_MS);
	check_failover(cib, &corosync, -1, t->timeout_ms, &f);
	if (cib_file == NULL) {
		json *statuses = check_daemons(cib, &f);

		check_problems(cib, statuses, corosync.own_nodeid, &f);
		json_object_put(statuses);
		check_smbd(cib, true, t->has_timeout ? t->timeout_ms : CHECK_SAMBA_MS,
			   corosync.own_nodeid, &f);
	}
	if (rc != 0)
		fprintf(stderr, "cotdb: cannot use the schema %s: %s\n", schema, strerror(-rc));
	if (f.n > 0)
		qsort(f.list, f.n, sizeof(f.list[0]), compare);
	if (t->is_json)
		print_json(&f, &corosync, stdout);
	else if (!is_quiet)
		print_text(&f, stdout);
	code = count(&f, CIB_ERROR) > 0	       ? TOOL_EXIT_FAILED
	       : rc != 0 || f.is_out_of_memory ? TOOL_EXIT_UNREADABLE
					       : TOOL_EXIT_OK;
	cib_findings_free(&f);
	cib_corosync_free(&corosync);
	cib_free(cib);
	return code;
}
