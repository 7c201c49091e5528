/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * peers.c: the other nodes. Each changes only itself, by `cotdb setup --local`, which the admin or root's ssh runs
 * there. It then sets a private node attribute, which is not written to the CIB, and ends with the node's Pacemaker.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/run.h"

#define ATTRIBUTE "cotdb-setup"
#define ANY_VIEW  "prepared"
#define SSH_MS	  120000U

char *peers_view(const struct setup *s)
{
	struct texts parts = { .n = 0 };
	char *text;

	if (s->storage.folder != NULL && !s->storage.is_single)
		texts_add(&parts, "%s on %s", s->storage.source, s->storage.folder);
	for (size_t i = 0; i < s->addresses.n; i++)
		if (!texts_have(&parts, s->addresses.of[i].nic))
			texts_add(&parts, "%s", s->addresses.of[i].nic);
	text =
	    s->n_shares > 0 && s->addresses.n > 0 ? texts_join(&parts, ", ") : text_copy(ANY_VIEW);
	texts_free(&parts);
	return text;
}

int peers_notify(struct setup *s)
{
	char *view = peers_view(s);
	int code = command_change(
	    s,
	    s->is_undo ? WORDS("attrd_updater", "--name", ATTRIBUTE, "--private", "--delete")
		       : WORDS("attrd_updater", "--name", ATTRIBUTE, "--private", "--update", view),
	    NULL);

	free(view);
	return code;
}

/* What that node has noted; NULL: nothing. attrd_updater prints: name="..." host="..." value="..." */
static char *attribute_read(const char *node)
{
	static const char key[] = " value=\"";
	char *line =
	    command_output(WORDS("attrd_updater", "--name", ATTRIBUTE, "--query", "--node", node));
	const char *value = line != NULL ? strstr(line, key) : NULL;
	char *view = NULL;

	if (value != NULL && strlen(value += strlen(key)) > 1)
		view = text_format("%.*s", (int)strlen(value) - 1, value);
	free(line);
	return view;
}

/* The answer of `cotdb setup --local` there. NULL: ssh does not get there, or that node has no such command */
static json *peer_ask(const struct setup *s, const char *node, const char *option)
{
	char *local = request_for_peer(s), *command = text_format("%s %s --json", local, option);
	struct run r = run_function(run_exec,
				    WORDS("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5",
					  "-l", "root", "--", node, command),
				    SSH_MS);
	const char *begin = r.output != NULL ? strchr(r.output, '{') : NULL;
	json *answer = begin != NULL ? json_tokener_parse(begin) : NULL;

	free(r.output);
	free(command);
	free(local);
	return answer;
}

static void view_compare(struct setup *s, const char *node, const char *view)
{
	char *own = peers_view(s), *command = request_for_peer(s);

	if (!s->is_undo && strcmp(view, own) != 0 && strcmp(view, ANY_VIEW) != 0)
		setup_lack(
		    s,
		    "mount and interfaces must be the same on all nodes, but %s has \"%s\" and "
		    "%s has \"%s\"; correct that, and run this there: %s",
		    s->node, own, node, view, command);
	free(command);
	free(own);
}

static void texts_take(struct texts *list, json *answer, const char *name)
{
	FOR_EACH_IN (one, field(answer, name))
		texts_add(list, "%s", json_object_get_string(one));
}

static void peer_look(struct setup *s, const char *node)
{
	json *answer = peer_ask(s, node, "--dry-run");
	const size_t steps = s->plan.n;
	char *view;

	/* The name may lead to another machine */
	if (strcmp(field_text(answer, "node", ""), node) == 0) {
		texts_take(&s->lacks, answer, "problems");
		texts_take(&s->plan, answer, "plan");
		if (field(answer, "error") == NULL)
			view_compare(s, node, field_text(answer, "view", ""));
		if (s->plan.n > steps)
			texts_add(&s->peers, "%s", node);
	} else if (!s->is_undo && (view = attribute_read(node)) != NULL) {
		view_compare(s, node, view);
		free(view);
	} else {
		texts_add(&s->by_hand, "%s", node);
	}
	json_object_put(answer);
}

void peers_look(struct setup *s)
{
	for (size_t i = 0; i < s->servers.n; i++)
		if (strcmp(s->servers.text[i], s->node) != 0)
			peer_look(s, s->servers.text[i]);
}

int peers_change(struct setup *s)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < s->peers.n; i++) {
		const char *node = s->peers.text[i];
		json *answer = peer_ask(s, node, "--yes");

		if (field(answer, "changed") == NULL)
			code =
			    tool_fail(s->t, TOOL_EXIT_FAILED, "%s: %s", node,
				      field_text(answer, "error.text",
						 "no answer through ssh; run this command again"));
		else
			report_step(s, s->is_undo ? "%s has its old smb.conf" : "%s is prepared",
				    node);
		texts_take(&s->notes, answer, "notes");
		json_object_put(answer);
	}
	return code;
}
