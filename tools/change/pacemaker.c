/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker.c: reads and changes the CIB through cibadmin, crm_diff and attrd_updater, which every Pacemaker has. Unlike
 * libcib, a program can be given a time limit. XML is passed in files without a name, because it may hold passwords.
 */
#include "config.h"
#include "change.h"

#include <stdlib.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "tools/common/run.h"

#define ANSWER_MIN_MS 5000U
#define ANSWER_MAX_MS 30000U

unsigned int answer_ms(const struct operation *o)
{
	unsigned int ms = o->t->timeout_ms;

	if (o->answer_ms != 0)
		return o->answer_ms;
	return ms < ANSWER_MIN_MS ? ANSWER_MIN_MS : ms > ANSWER_MAX_MS ? ANSWER_MAX_MS : ms;
}

struct tool tool_brief(const struct operation *o)
{
	struct tool brief = *o->t;

	brief.deadline_ms = monotonic_ms() + answer_ms(o);
	return brief;
}

static bool program_run(unsigned int limit_ms, const char *const *argv, const char *input,
			char why[WHY_SIZE])
{
	struct run r = run_program(argv, slice_of(input, strlen(input)), limit_ms);

	if (r.failure[0] != '\0')
		run_explain(&r, argv[0], why, WHY_SIZE);
	free(r.output);
	return r.failure[0] == '\0';
}

bool pacemaker_read(const struct operation *o, struct cib **cib, char why[WHY_SIZE])
{
	static const char *const argv[] = { "cibadmin", "--query", NULL };
	struct run r = run_function(run_exec, argv, answer_ms(o));
	bool is_read =
	    r.failure[0] == '\0' && cib_of_text(r.output, r.len_bytes, cib, why, WHY_SIZE) == 0;

	if (r.failure[0] != '\0')
		(void)snprintf(
		    why, WHY_SIZE, "cannot read Pacemaker's CIB (cibadmin: %s); %s", r.failure,
		    geteuid() != 0 ? "run this as root" : "Pacemaker has to run on this node");
	free(r.output);
	return is_read;
}

/* A modification fails if its XPath matches nothing, and adds the children that the match lacks (cib_process_xpath() of
 * Pacemaker 2.1.5 and 3.0). */
bool pacemaker_modify(const struct operation *o, const char *xpath, xmlNode *change,
		      char why[WHY_SIZE])
{
	const char *const argv[] = { "cibadmin", "--modify", "--xpath", xpath, "--xml-pipe", NULL };
	char *xml = edit_text(change);
	bool is_done = program_run(answer_ms(o), argv, xml, why);

	free(xml);
	return is_done;
}

/* Each change of the configuration raises the epoch */
bool pacemaker_constrain(const struct operation *o, xmlNode *constraints, char why[WHY_SIZE])
{
	char *xpath = text_format("/cib[@epoch=%ld]/configuration/constraints",
				  cluster_state_epoch(&o->state));
	bool is_done = pacemaker_modify(o, xpath, constraints, why);

	free(xpath);
	return is_done;
}

bool pacemaker_delete(const struct operation *o, const char *xpath, char why[WHY_SIZE])
{
	const char *const argv[] = {
		"cibadmin", "--delete-all", "--force", "--xpath", xpath, NULL
	};

	return program_run(answer_ms(o), argv, "", why);
}

bool pacemaker_set_transient(const struct operation *o, const char *node, const char *name,
			     const char *value, char why[WHY_SIZE])
{
	const char *const argv[] = {
		"attrd_updater", "--node", node,
		"--name",	 name,	   value != NULL ? "--update" : "--delete",
		value,		 NULL
	};

	return program_run(answer_ms(o), argv, "", why);
}

bool pacemaker_is_unchanged(const struct operation *o, xmlDoc *planned_on, char why[WHY_SIZE])
{
	struct cib *now;
	bool is_unchanged;

	if (!pacemaker_read(o, &now, why))
		return false;
	is_unchanged = edit_is_same(planned_on, now->doc);
	if (!is_unchanged)
		(void)snprintf(why, WHY_SIZE,
			       "Pacemaker's configuration has changed since the plan was made; run "
			       "this command again");
	cib_free(now);
	return is_unchanged;
}

/* A patch without versions applies whatever has happened to the status meanwhile. crm_diff exits with 1 if the two
 * differ. */
static bool patch_apply(const struct operation *o, const char *old, const char *new,
			char why[WHY_SIZE])
{
	static const char *const apply[] = { "cibadmin", "--patch", "--xml-pipe", NULL };
	int old_fd = fd_memory_of(old, strlen(old));
	char *old_path = text_format("/proc/%d/fd/%d", (int)getpid(), old_fd);
	const char *const compare[] = { "crm_diff", "--no-version",    "--original", old_path,
					"--new",    "/proc/self/fd/0", NULL };
	struct run r = run_program(compare, slice_of(new, strlen(new)), answer_ms(o));
	bool is_done = r.failure[0] == '\0';

	if (r.output != NULL && strstr(r.output, "<diff") != NULL)
		is_done = program_run(o->patch_ms != 0 ? o->patch_ms : answer_ms(o), apply,
				      r.output, why);
	else if (!is_done)
		run_explain(&r, compare[0], why, WHY_SIZE);
	free(r.output);
	free(old_path);
	(void)close(old_fd);
	return is_done;
}

bool pacemaker_change(const struct operation *o, xmlDoc *before, xmlDoc *after, char why[WHY_SIZE])
{
	char *old = edit_text(xmlDocGetRootElement(before));
	char *new = edit_text(xmlDocGetRootElement(after));
	bool is_done = pacemaker_is_unchanged(o, before, why) && patch_apply(o, old, new, why);

	free(new);
	free(old);
	return is_done;
}
