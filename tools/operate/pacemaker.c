/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker.c: reads and changes the CIB through cibadmin and crm_diff, which every Pacemaker has. Unlike libcib, a
 * program can be given a time limit. XML is passed in files without a name, because it may hold passwords.
 */
#include "config.h"
#include "operate.h"

#include <stdlib.h>
#include <unistd.h>
#include "lib/fd.h"
#include "tools/common/run.h"

#define ANSWER_MIN_MS 5000U
#define ANSWER_MAX_MS 30000U

unsigned int answer_ms(const struct operation *o)
{
	unsigned int ms = o->t->timeout_ms;

	return ms < ANSWER_MIN_MS ? ANSWER_MIN_MS : ms > ANSWER_MAX_MS ? ANSWER_MAX_MS : ms;
}

static bool cibadmin_change(const struct operation *o, const char *const *argv, const char *input,
			    char why[WHY_SIZE])
{
	struct run r = run_program(argv, slice_of(input, strlen(input)), answer_ms(o));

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

char *xml_text(xmlNode *n)
{
	xmlBuffer *buffer = xmlBufferCreate();
	char *text;

	if (buffer == NULL || xmlNodeDump(buffer, n->doc, n, 0, 0) < 0)
		abort();
	text = text_copy((const char *)xmlBufferContent(buffer));
	xmlBufferFree(buffer);
	return text;
}

/* A modification fails if its XPath matches nothing, and adds the children that the match lacks (cib_process_xpath() of
 * Pacemaker 2.1.5 and 3.0). */
bool pacemaker_modify(const struct operation *o, const char *xpath, xmlNode *change,
		      char why[WHY_SIZE])
{
	const char *const argv[] = { "cibadmin", "--modify", "--xpath", xpath, "--xml-pipe", NULL };
	char *xml = xml_text(change);
	bool is_done = cibadmin_change(o, argv, xml, why);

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

	return cibadmin_change(o, argv, "", why);
}

/* A patch without versions applies whatever has happened to the status meanwhile. crm_diff exits with 1 if the two
 * differ. */
bool pacemaker_change(const struct operation *o, xmlDoc *after, char why[WHY_SIZE])
{
	static const char *const apply[] = { "cibadmin", "--patch", "--xml-pipe", NULL };
	char *old = xml_text(xmlDocGetRootElement(o->state.cib->doc));
	char *new = xml_text(xmlDocGetRootElement(after));
	int old_fd = fd_memory_of(old, strlen(old));
	char *old_path = text_format("/proc/%d/fd/%d", (int)getpid(), old_fd);
	const char *const compare[] = { "crm_diff", "--no-version",    "--original", old_path,
					"--new",    "/proc/self/fd/0", NULL };
	struct run r = run_program(compare, slice_of(new, strlen(new)), answer_ms(o));
	bool is_done = r.output != NULL && strstr(r.output, "<diff") != NULL;

	if (is_done)
		is_done = cibadmin_change(o, apply, r.output, why);
	else
		(void)snprintf(why, WHY_SIZE, "crm_diff failed (%s)",
			       r.failure[0] != '\0' ? r.failure : "no difference");
	free(r.output);
	free(old_path);
	(void)close(old_fd);
	free(new);
	free(old);
	return is_done;
}
