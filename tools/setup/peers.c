/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * peers.c: the other nodes. Each changes only itself, by `cotdb setup --local`, which the admin or root's ssh runs
 * there. It then sets private node attributes, which are not written to the CIB, and end with the node's Pacemaker.
 *
 * Without ssh, a node counts as prepared if it runs smbd, or has these attributes and smbd has not failed there.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/run.h"

#define ATTRIBUTE  "cotdb-setup"
#define WINBIND	   "cotdb-setup-winbind"
#define OLD_SERVER "cotdb-setup-old-server"
#define ANY_VIEW   "prepared"

char *peers_view(const struct setup *s)
{
	struct texts parts = { .n = 0 };
	char *text;

	if (s->storage.mount_point != NULL && !s->storage.is_single)
		texts_add(&parts, "%s on %s", s->storage.source, s->storage.mount_point);
	for (size_t i = 0; i < s->new_addresses.n; i++)
		texts_add_once(&parts, s->new_addresses.of[i].nic);
	text = s->n_shares > 0 && s->new_addresses.n > 0 ? texts_join(&parts, ", ")
							 : text_copy(ANY_VIEW);
	texts_free(&parts);
	return text;
}

/* A NULL value deletes the attribute */
static int attribute_write(struct setup *s, const char *name, const char *value)
{
	return command_change(
	    s,
	    value == NULL ? WORDS("attrd_updater", "--name", name, "--private", "--delete")
			  : WORDS("attrd_updater", "--name", name, "--private", "--update", value),
	    NULL);
}

int peers_notify(struct setup *s)
{
	char *view = peers_view(s), *digest = s->may_be_old_server ? old_server_digest() : NULL;
	const bool has_state = !s->is_undo && (s->may_be_old_server || domain_has_winbind());
	int code = attribute_write(s, WINBIND, has_state ? winbindd_state() : NULL);

	if (code == 0 && (s->may_be_old_server || s->is_undo))
		code = attribute_write(s, OLD_SERVER, digest);
	if (code == 0)
		code = attribute_write(s, ATTRIBUTE, s->is_undo ? NULL : view);
	free(digest);
	free(view);
	return code;
}

/* That node's attribute; NULL if it is not set. attrd_updater prints: name="..." host="..." value="..." */
static char *attribute_read(const char *node, const char *name)
{
	static const char key[] = " value=\"";
	char *line =
	    command_output(WORDS("attrd_updater", "--name", name, "--query", "--node", node));
	const char *value = line != NULL ? strstr(line, key) : NULL;
	char *view = NULL;

	if (value != NULL && strlen(value += strlen(key)) > 1)
		view = text_format("%.*s", (int)strlen(value) - 1, value);
	free(line);
	return view;
}

char *peers_run(const char *node, const char *command, const char *input)
{
	return run_program(WORDS("ssh", "-o", "BatchMode=yes", "-o", "ConnectTimeout=5", "-l",
				 "root", "--", node, command),
			   slice_of(input, strlen(input)), command_change_ms())
	    .output;
}

json *peers_ask(const char *node, const char *command)
{
	char *output = peers_run(node, command, "");
	const char *begin = output != NULL ? strchr(output, '{') : NULL;
	json *answer = begin != NULL ? json_tokener_parse(begin) : NULL;

	free(output);
	return answer;
}

/* The answer of `cotdb setup --local` there. NULL: ssh does not get there, or that node has no such command */
static json *peer_ask(const struct setup *s, const char *node, const char *option)
{
	char *local = request_for_peer(s, cluster_node_is_ready(cib_node_named(s->cib, node)));
	char *command = text_format("%s %s --json", local, option);
	json *answer = peers_ask(node, command);

	free(command);
	free(local);
	return answer;
}

static void view_compare(struct setup *s, const char *node, const char *view)
{
	char *own = peers_view(s), *command = request_for_peer(s, true);

	if (!s->is_undo && strcmp(view, own) != 0 && strcmp(view, ANY_VIEW) != 0 &&
	    strcmp(own, ANY_VIEW) != 0)
		setup_refuse(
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
		texts_add_once(list, json_object_get_string(one));
}

static void answer_take(struct setup *s, const struct cib_node *node, json *answer)
{
	/* A node that is out of service must not keep setup from the others */
	texts_take(s->is_undo || cluster_node_is_ready(node) ? &s->refusals : &s->notes, answer,
		   "problems");
	texts_take(&s->kept, answer, "kept");
	texts_take(&s->notes, answer, "notes");
	texts_add(&s->reached, "%s", node->name);
	old_server_compare(s, node->name, field_text(answer, "old_server", NULL));
	winbindd_peer_check(s, node->name, field_text(answer, "winbind", NULL));
	if (field(answer, "error") != NULL)
		return;
	if (s->stage == SETUP_NEW)
		view_compare(s, node->name, field_text(answer, "view", ""));
	texts_take(&s->plan, answer, "plan");
	if (field_count(answer, "plan") > 0)
		texts_add(&s->peers, "%s", node->name);
}

/* Whether a node that ssh does not reach shows that it is prepared */
static bool peer_is_prepared(struct setup *s, const struct cib_node *node)
{
	const struct cib_history smbd = s->owned.smbd != NULL
					    ? cib_history(node, s->owned.smbd)
					    : (struct cib_history){ .is_probed = false };
	char *view = attribute_read(node->name, ATTRIBUTE);
	const bool needs_nss = domain_is_joined_later(s) || s->takeover.realm != NULL;
	char *winbind =
	    needs_nss || s->takeover.needs_winbindd ? attribute_read(node->name, WINBIND) : NULL;
	char *digest = s->stage == SETUP_NEW ? attribute_read(node->name, OLD_SERVER) : NULL;
	const bool is_prepared =
	    (smbd.is_started || (view != NULL && !smbd.has_failed && !smbd.is_unfit)) &&
	    (is_same(winbind, WINBIND_WITH_NSS) || !needs_nss);

	s->has_failed_peer |= !is_prepared && (smbd.has_failed || smbd.is_unfit);
	if (view != NULL && s->stage == SETUP_NEW)
		view_compare(s, node->name, view);
	old_server_compare(s, node->name, digest);
	winbindd_peer_check(s, node->name, winbind);
	free(digest);
	free(winbind);
	free(view);
	return is_prepared;
}

static void peer_check(struct setup *s, const struct cib_node *node)
{
	json *answer = peer_ask(s, node->name, "--dry-run");

	/* The name may lead to another machine */
	if (strcmp(field_text(answer, "node", ""), node->name) == 0)
		answer_take(s, node, answer);
	else if (cib_node_presence(node) != CIB_NODE_ONLINE)
		texts_add(&s->notes, "%s is offline; %s when it is back.", node->name,
			  s->is_undo ? "run cotdb setup --local --undo there" : "run setup again");
	else if (s->is_undo || !peer_is_prepared(s, node))
		texts_add(&s->by_hand, "%s", node->name);
	json_object_put(answer);
}

void peers_check(struct setup *s)
{
	for (size_t i = 0; i < s->servers.n; i++)
		if (strcmp(s->servers.text[i], s->node) != 0)
			peer_check(s, cib_node_named(s->cib, s->servers.text[i]));
}

int peers_change(struct setup *s)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < s->peers.n; i++) {
		const char *node = s->peers.text[i];
		json *answer = peer_ask(s, node, "--yes");

		if (field(answer, "changed") != NULL) {
			report_step(s, s->is_undo ? "%s is restored" : "%s is prepared", node);
		} else if (s->is_undo) {
			/* The other nodes' way back does not depend on it */
			texts_add(&s->notes,
				  "%s is not restored; cotdb setup --local --undo there continues. "
				  "The cause: %s",
				  node, field_text(answer, "error.text", "no answer through ssh"));
			s->has_failed_peer = true;
		} else {
			code =
			    tool_fail(s->t, TOOL_EXIT_FAILED, "%s: %s", node,
				      field_text(answer, "error.text",
						 "no answer through ssh; run this command again"));
		}
		texts_take(&s->notes, answer, "notes");
		json_object_put(answer);
	}
	return code;
}
