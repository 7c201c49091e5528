/* SPDX-License-Identifier: GPL-3.0-or-later */
/* takeover_groups.c: a group in "invalid users" or "read list" restricts nobody on a node that lacks it, or its members */
#include "config.h"
#include "takeover.h"

#include <stdlib.h>
#include "tools/common/quote.h"

#define SEPARATORS " \t,;"

/* Any name may be a group's; "@", "+" and "&" only say where Samba looks for it (token_contains_name()) */
static void names_add(struct texts *names, const char *list)
{
	while (*(list += strspn(list, SEPARATORS "@+&")) != '\0') {
		const bool is_quoted = *list == '"';
		const char *begin = is_quoted ? list + 1 + strspn(list + 1, "@+&") : list;
		const size_t len = strcspn(begin, is_quoted ? "\"" : SEPARATORS);
		char *name = text_format("%.*s", (int)len, begin);

		if (len > 0)
			texts_add_once(names, name);
		free(name);
		list = begin + len + (begin[len] != '\0');
	}
}

/* A command for a shell; NULL: the old server restricts no names. The caller frees the result. */
static char *command_make(const struct setup *s)
{
	struct texts names = { .n = 0 };
	char *all, *command;

	for (size_t i = 0; i < s->n_shares; i++) {
		if (s->share[i].old == 0)
			continue;
		names_add(&names, smb_conf_text(&s->old, s->share[i].old, "invalid users", ""));
		names_add(&names, smb_conf_text(&s->old, s->share[i].old, "read list", ""));
	}
	for (size_t i = 0; i < names.n; i++) {
		char *quoted = migrate_quote(names.text[i]);

		free(names.text[i]);
		names.text[i] = quoted;
	}
	all = texts_join(&names, " ");
	command = names.n > 0 ? text_format("getent group -- %s; echo end", all) : NULL;
	free(all);
	texts_free(&names);
	return command;
}

/* Whether the other node's lines have that line's NAME:PASSWORD:GID:, with at least its members */
static bool has_group(const char *lines, const char *line)
{
	const char *members = strrchr(line, ':') + 1;
	char *head = text_format("\n%.*s", (int)(members - line), line), *theirs;
	const char *found = strstr(lines, head);
	struct texts names = { .n = 0 };
	bool has_all = found != NULL;

	found = has_all ? found + strlen(head) : "";
	theirs = text_format("%.*s", (int)strcspn(found, "\n"), found);
	names_add(&names, members);
	for (size_t i = 0; i < names.n; i++)
		has_all &= smb_list_has(theirs, names.text[i]);
	texts_free(&names);
	free(theirs);
	free(head);
	return has_all;
}

static void node_compare(struct setup *s, const char *node, const char *command,
			 const struct texts *groups)
{
	char *answer = peers_run(node, command);
	char *lines = text_format("\n%s", answer != NULL ? answer : "");

	for (size_t i = 0; i < groups->n; i++) {
		const char *line = groups->text[i];

		if (strstr(lines, "\nend\n") == NULL)
			texts_add(&s->plan,
				  "WARNING: the group %.*s restricts access, and setup cannot see "
				  "whether %s has it; it needs %s",
				  (int)strcspn(line, ":"), line, node, line);
		else if (!has_group(lines, line))
			setup_refuse(
			    s,
			    "the group %.*s restricts access, but %s lacks it or some of its "
			    "members; it needs %s",
			    (int)strcspn(line, ":"), line, node, line);
	}
	free(lines);
	free(answer);
}

void takeover_groups_compare(struct setup *s)
{
	char *command = command_make(s), *own, *rest = NULL;
	struct texts groups = { .n = 0 };

	if (command == NULL)
		return;
	own = command_output(WORDS("sh", "-c", command));
	if (own == NULL)
		setup_refuse(s, "cannot list the groups of %s; see why getent group fails",
			     s->node);
	for (char *line = own != NULL ? strtok_r(own, "\n", &rest) : NULL; line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		if (strchr(line, ':') != NULL)
			texts_add_once(&groups, line);
	for (size_t i = 0; groups.n > 0 && i < s->servers.n; i++)
		if (strcmp(s->servers.text[i], s->node) != 0)
			node_compare(s, s->servers.text[i], command, &groups);
	texts_free(&groups);
	free(own);
	free(command);
}
