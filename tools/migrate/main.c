/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-migrate, the program behind `cotdb migrate`: the configuration of a ctdbd as commands for
 * Pacemaker. It needs no daemon. It is a program of its own for the same reason as cotdb-check (check/main.c).
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/clean.h"
#include "lib/cib/cib_fetch.h"
#include "tools/common/json_print.h"
#include "old.h"
#include "tools/common/tool.h"
#include "tools/common/text_list.h"

struct request {
	struct migrate_spec spec;
	const char *cib_file; /* NULL: the running cluster's */
	bool has_no_cib, is_smb_conf;
	struct layout_filesystem *filesystems; /* those of the spec */
};

static void filesystem_add(struct request *r, const char *id)
{
	for (size_t i = 0; i < r->spec.n_filesystems; i++)
		if (strcmp(r->filesystems[i].id, id) == 0)
			return;
	r->filesystems[r->spec.n_filesystems++].id = id;
}

/* The option may be repeated, and t->option has only its last value. Returns 0, or the exit code */
static int filesystems_read(struct tool *t, struct request *r)
{
	static const char option[] = "--filesystem=";
	const size_t len = strlen(option);

	r->spec.filesystems = r->filesystems =
	    allocated(calloc((size_t)t->arguments.n + 1, sizeof(*r->filesystems)));
	for (int i = 0; i < t->arguments.n; i++) {
		const char *word = t->arguments.word[i], *id = NULL;

		if (strncmp(word, option, len) == 0)
			id = word + len;
		else if (strcmp(word, "--filesystem") == 0 && i + 1 < t->arguments.n)
			id = t->arguments.word[++i];
		if (id != NULL && !migrate_is_name(id))
			return tool_fail(
			    t, TOOL_EXIT_USAGE,
			    "--filesystem needs the name of a Pacemaker clone, such as c_fs");
		if (id != NULL)
			filesystem_add(r, id);
	}
	return 0;
}

static int request_read(struct tool *t, struct request *r)
{
	const char *output = t->option[TOOL_OPTION_output];
	int code = tool_allow_only(t, ~(TOOL_SET(databases) | TOOL_SET(replace) | TOOL_SET(back)),
				   "with cotdb-migrate; run cotdb migrate");

	if (code != 0)
		return code;
	r->spec.directory = t->option[TOOL_OPTION_config];
	r->cib_file = t->option[TOOL_OPTION_cib];
	r->has_no_cib = t->option[TOOL_OPTION_no_cib] != NULL;
	r->is_smb_conf = t->option[TOOL_OPTION_smb_conf] != NULL;
	if (output != NULL && strcmp(output, "pcs") == 0)
		r->spec.output = LAYOUT_PCS;
	else if (output != NULL && strcmp(output, "crm") != 0)
		return tool_fail(t, TOOL_EXIT_USAGE, "--output must be crm or pcs");
	if (r->spec.directory != NULL && *r->spec.directory == '\0')
		return tool_fail(t, TOOL_EXIT_USAGE, "--config needs a value");
	if (r->cib_file != NULL && *r->cib_file == '\0')
		return tool_fail(t, TOOL_EXIT_USAGE, "--cib needs a value");
	if (r->has_no_cib && (r->cib_file != NULL || r->is_smb_conf))
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "--no-cib cannot be used with --cib or --smb-conf");
	if (r->cib_file == NULL)
		r->cib_file = cib_file_named();
	return filesystems_read(t, r);
}

static int problems_print(struct tool *t, const struct migrate_config *c, bool has_old)
{
	struct json_object *answer, *list;

	if (!t->is_json) {
		for (size_t i = 0; i < c->problems; i++)
			print_line(stderr, "%s", c->problem[i]);
		return tool_fail(
		    t, TOOL_EXIT_FAILED, "no commands were written; correct the problems above%s",
		    has_old ? "" : ", if you like in a copy of the directory (--config=DIR)");
	}
	answer = json_object_new_object();
	list = json_object_new_array();
	for (size_t i = 0; i < c->problems; i++)
		json_object_array_add(list, json_object_new_string(c->problem[i]));
	json_object_object_add(answer, "error", json_outcome(TOOL_EXIT_FAILED, c->problem[0]));
	json_object_object_add(answer, "problems", list);
	return tool_print_json(t, answer, TOOL_EXIT_FAILED);
}

static int commands_print(struct tool *t, const char *text)
{
	struct json_object *answer;

	if (t->is_json) {
		answer = json_object_new_object();
		json_object_object_add(answer, "commands", json_object_new_string(text));
		return tool_print_json(t, answer, TOOL_EXIT_OK);
	}
	return fputs(text, stdout) != EOF && fflush(stdout) == 0 ? TOOL_EXIT_OK : TOOL_EXIT_FAILED;
}

/* ctdbd's files are enough where no Pacemaker runs. Returns 0, or the exit code */
static int cib_read(struct tool *t, struct request *r, struct cib **cib)
{
	char error[CIB_TEXT_SIZE];

	if (r->has_no_cib ||
	    (r->cib_file != NULL ? cib_of_file(r->cib_file, cib, error, sizeof(error))
				 : cib_fetch(cib, error, sizeof(error))) == 0)
		return 0;
	if (r->cib_file != NULL || r->is_smb_conf)
		return tool_fail(t, TOOL_EXIT_FAILED, "%s", error);
	r->spec.cib_note = "Pacemaker's configuration could not be read. If Pacemaker has run "
			   "ctdbd (ocf:heartbeat:CTDB), do not use this script: run cotdb migrate "
			   "again, as root on a node where Pacemaker is running.";
	return 0;
}

static const char *service_note(const struct cib *cib)
{
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_ctdbd(&cib->primitives[i]))
			return "Pacemaker runs ctdbd as a system service. Stop and delete that "
			       "resource and those of Samba before you run this script; then tie "
			       "the resources that depended on them to c_smbd.";
	return NULL;
}

/* old NULL: Pacemaker has no resource of ocf:heartbeat:CTDB */
static int script_print(struct tool *t, struct migrate_config *c, struct migrate_spec *spec,
			struct migrate_old *old)
{
	char *text = NULL;
	size_t size;
	FILE *out = text_stream_open(&text, &size);
	int code;

	if (spec->directory == NULL)
		spec->directory =
		    old != NULL ? migrate_old_param(old, "ctdb_config_dir", MIGRATE_CONFIG_DIR)
				: MIGRATE_CONFIG_DIR;
	migrate_load(c, spec->directory);
	if (old != NULL)
		migrate_switch(old, spec, out);
	else
		migrate_write(c, spec, out);
	text_stream_close(out);
	code = c->problems > 0 ? problems_print(t, c, old != NULL) : commands_print(t, text);
	free(text);
	return code;
}

static int request_answer(struct tool *t, struct request *r, const struct cib *cib)
{
	struct migrate_config c = { .items = 0 };
	struct migrate_old old = { .gones = 0 };
	bool has_old = cib != NULL && migrate_old_find(&old, cib, &c);
	int code;

	if (cib != NULL && !has_old)
		r->spec.cib_note = service_note(cib);
	if (!r->is_smb_conf)
		code = script_print(t, &c, &r->spec, has_old ? &old : NULL);
	else if (has_old)
		code = migrate_smb_conf(t, &old, r->cib_file == NULL);
	else
		code = tool_fail(t, TOOL_EXIT_FAILED,
				 "the cluster has no ocf:heartbeat:CTDB resource; if it has "
				 "already been replaced, copy smb.conf from a node that serves");
	migrate_old_free(&old);
	migrate_config_free(&c);
	return code;
}

static int migrate_run(struct tool *t)
{
	struct request r = { .cib_file = NULL };
	struct cib *cib = NULL;
	int code = request_read(t, &r);

	if (code == 0)
		code = cib_read(t, &r, &cib);
	if (code == 0)
		code = request_answer(t, &r, cib);
	cib_free(cib);
	free(r.filesystems);
	return code;
}

int main(int argc, char **argv)
{
	struct tool t;
	int code = tool_start(&t, "migrate", argc, argv);

	if (code == TOOL_CONTINUE)
		code = migrate_run(&t);
	tool_end(&t);
	return code;
}
