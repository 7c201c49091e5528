/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * unfinished.c: from its first change to its last, a run keeps its command in a cluster property, for `cotdb health`.
 * The next run does not go by it, but by what it finds. Setup's properties have a set of their own, which release 0.5
 * deletes as a whole at the end of a run.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>

#define PROPERTY      "cotdb-setup-unfinished"
#define SET	      "cotdb-setup"
#define SET_PATH      "/cib/configuration/crm_config/cluster_property_set[@id='" SET "']"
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

int property_set(struct setup *s, const char *name, const char *value)
{
	return command_change(s,
			      WORDS("crm_attribute", "--type", "crm_config", "--set-name", SET,
				    "--name", name, "--update", value),
			      NULL);
}

int unfinished_begin(struct setup *s)
{
	char *command = command_own(s);
	int code = is_same(command_noted(s), command) ? 0 : property_set(s, PROPERTY, command);

	free(command);
	return code;
}

int unfinished_end(struct setup *s)
{
	const char *xpath = s->is_undo ? SET_PATH : SET_PATH "/nvpair[@name='" PROPERTY "']";

	return command_change(s, WORDS("cibadmin", "--delete-all", "--force", "--xpath", xpath),
			      NULL);
}
