/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * unfinished.c: from its first change to its last, a run keeps its command in a cluster property, for `cotdb health`.
 * The next run does not go by it, but by what it finds. The property has a set of its own.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>

#define PROPERTY      "cotdb-setup-unfinished"
#define SET	      "cotdb-setup"
#define SET_PATH      "/cib/configuration/crm_config/cluster_property_set[@id='" SET "']"
#define OTHERS	      "nvpair[@name!='" PROPERTY "']"
#define COMMAND_BYTES 400

static const char *command_noted(const struct setup *s)
{
	return cib_property(s->cib, PROPERTY);
}

/* "true" if the command is too long, or not ASCII, which crm_attribute refuses in the C locale. The caller frees the
 * result. */
static char *command_own(const struct setup *s)
{
	char *command = request_command(s);
	size_t len = 0;

	while (command[len] >= ' ' && command[len] <= '~')
		len++;
	if (command[len] == '\0' && len <= COMMAND_BYTES)
		return command;
	free(command);
	return text_copy("true");
}

bool unfinished_is_continued(const struct setup *s)
{
	return command_noted(s) != NULL;
}

/* A new smbd must not start with a part of its configuration */
void unfinished_find(struct setup *s)
{
	const char *noted = command_noted(s);
	const bool is_known = noted != NULL && strcmp(noted, "true") != 0;
	char *own = request_command(s);

	if (s->stage == SETUP_HELD && !s->is_undo && !request_is_complete(s))
		setup_refuse(s, "an earlier setup is unfinished; %s%s",
			     is_known ? "continue it with: " : "repeat it with all its options",
			     is_known ? noted : "");
	if (is_same(noted, own))
		texts_add(&s->plan, "finish this command, which was interrupted");
	else if (noted != NULL)
		texts_add(&s->plan, "give up whatever else the interrupted command was to do%s%s",
			  is_known ? ": " : "", is_known ? noted : "");
	free(own);
}

static int command_note(struct setup *s, const char *command)
{
	return command_change(s,
			      WORDS("crm_attribute", "--type", "crm_config", "--set-name", SET,
				    "--name", PROPERTY, "--update", command),
			      NULL);
}

int unfinished_begin(struct setup *s)
{
	char *command = command_own(s);
	int code = is_same(command_noted(s), command) ? 0 : command_note(s, command);

	free(command);
	return code;
}

/* Releases 0.6 and 0.7 have put cotdb-setup-mount-lists into the set. Without it, their setup would take an admin's
 * "fileid:mntdir allow" for one of release 0.5, and delete it. */
int unfinished_end(struct setup *s)
{
	const char *xpath = s->is_undo ? SET_PATH
				       : SET_PATH "[not(" OTHERS ")] | " SET_PATH "[" OTHERS
						  "]/nvpair[@name='" PROPERTY "']";

	return command_change(s, WORDS("cibadmin", "--delete-all", "--force", "--xpath", xpath),
			      NULL);
}
