/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * names.c: the users of smbd processes, and the shares of directories, as Samba's own tools report them. A tool runs
 * only when a name is missing or old. None of them reads locking.tdb, so they do not compete for a hot record.
 */
#include "top.h"

#include <stdlib.h>
#include "lib/monotonic.h"

#define REREADS_MAX  3U /* in a row, for keys that may never appear */
#define FRESH_MS     60000U
#define PROCESS_SIZE 48

/* smbstatus has --json since Samba 4.17. With --fast it does not ask each node whether each process exists. */
static const struct source {
	const char *argv[5];
	const char *list, *member; /* of smbstatus's answer (source3/utils/status_json.c) */
	const char *what;
} sources[NAME_SOURCES] = {
	[NAMES_USERS] = { { "smbstatus", "--json", "--fast", "--processes" },
			  "sessions",
			  "username",
			  "Users" },
	[NAMES_CONNECTED] = { { "smbstatus", "--json", "--fast", "--shares" },
			      "tcons",
			      "service",
			      "Some shares" },
	[NAMES_CONFIGURED] = { { "testparm", "--suppress-prompt", "--skip-logic-checks" },
			       NULL,
			       NULL,
			       "Some shares" },
};

/* ---- reading ---- */

static void index_add(json *index, const char *key, const char *name)
{
	json *set = json_object_object_get(index, key);

	if (set == NULL) {
		set = json_object_new_object();
		json_object_object_add(index, key, set);
	}
	json_object_object_add(set, name, NULL);
}

/* NULL is an empty set */
static bool set_has(json *set, const char *name)
{
	return json_object_object_get_ex(set, name, NULL);
}

static void process_key(json *process, const char *pnn, char key[PROCESS_SIZE])
{
	snprintf(key, PROCESS_SIZE, "%s:%s", field_text(process, pnn, ""),
		 field_text(process, "pid", ""));
}

static json *index_of_status(const struct source *s, const char *text)
{
	json *status = json_tokener_parse(text), *list = field(status, s->list), *index = NULL;

	if (json_object_is_type(list, json_type_object)) {
		index = json_object_new_object();
		json_object_object_foreach (list, id, one) {
			const char *name = field_text(one, s->member, "");
			char key[PROCESS_SIZE];

			(void)id;
			process_key(field(one, "server_id"), "vnn", key);
			if (name[0] != '\0' && strcmp(name, "IPC$") != 0)
				index_add(index, key, name);
		}
	}
	json_object_put(status);
	return index;
}

/* testparm prints "[share]", and below it "\tpath = /directory" */
static json *index_of_configuration(char *text)
{
	static const char path[] = "\tpath = ";
	json *index = json_object_new_object();
	const char *share = "global";
	char *line;

	while ((line = strsep(&text, "\n")) != NULL) {
		size_t len = strlen(line);

		if (line[0] == '[' && line[len - 1] == ']') {
			line[len - 1] = '\0';
			share = line + 1;
		} else if (strncmp(line, path, strlen(path)) == 0 && strcmp(share, "global") != 0) {
			while (len > strlen(path) + 1 && line[len - 1] == '/')
				line[--len] = '\0';
			index_add(index, line + strlen(path), share);
		}
	}
	return index;
}

bool names_poll(struct top *t)
{
	bool has_news = false;

	for (size_t i = 0; i < NAME_SOURCES; i++) {
		const struct source *s = &sources[i];
		struct names *n = &t->names[i];
		char *text;

		if (poller_has_ended(&n->poller, &text)) {
			json_object_put(n->index);
			n->index = text == NULL	     ? NULL
				   : s->list != NULL ? index_of_status(s, text)
						     : index_of_configuration(text);
			free(text);
			n->has_failed = n->index == NULL;
			n->is_wanted = false;
			n->read_ms = monotonic_ms();
			has_news = true;
		} else if (n->is_wanted && poller_is_due(&n->poller)) {
			poller_start(&n->poller, run_exec, s->argv);
		}
	}
	return has_news;
}

/* ---- looking up ---- */

/* may_be_new: a key that is missing is a reason to read the names again */
static json *names_of(struct names *n, const char *key, bool may_be_new)
{
	json *set = n->index != NULL ? json_object_object_get(n->index, key) : NULL;

	if (n->read_ms == 0 || monotonic_ms() > n->read_ms + FRESH_MS) {
		n->is_wanted = true;
		n->rereads = 0;
	} else if (set == NULL && may_be_new && !n->has_failed && !n->is_wanted &&
		   n->rereads < REREADS_MAX) {
		n->is_wanted = true;
		n->rereads++;
	}
	return set;
}

static json *names_of_process(struct names *n, json *process)
{
	char key[PROCESS_SIZE];

	process_key(process, "pnn", key);
	return names_of(n, key, field(process, "client") != NULL);
}

void names_add_users(struct top *t, json *processes)
{
	FOR_EACH_IN (process, processes) {
		json *set = names_of_process(&t->names[NAMES_USERS], process), *users;

		add_text(process, "node", "?");
		for (size_t i = 0; i < t->now.nodes.n; i++)
			if (t->now.nodes.of[i].pnn == field_number(process, "pnn", UINT64_MAX))
				add_text(process, "node", t->now.nodes.of[i].name);
		users = add_list(process, "users");
		FOR_EACH_MEMBER (user, set)
			json_object_array_add(users, json_object_new_string(member_name(user)));
	}
}

/* The only share that all of these processes are connected to, of those configured if there are any; or NULL */
static const char *share_in_common(struct names *n, json *processes, json *configured)
{
	const char *found = NULL;

	if (list_at(processes, 0) == NULL)
		return NULL;
	FOR_EACH_MEMBER (share, names_of_process(n, list_at(processes, 0))) {
		const char *name = member_name(share);
		bool is_common = configured == NULL || set_has(configured, name);

		FOR_EACH_IN (process, processes)
			is_common = is_common && set_has(names_of_process(n, process), name);
		if (is_common && found != NULL)
			return NULL;
		if (is_common)
			found = name;
	}
	return found;
}

void names_add_share(struct top *t, json *record, json *processes)
{
	struct names *configuration = &t->names[NAMES_CONFIGURED];
	const char *directory = field_text(record, "directory", NULL), *share = NULL;
	json *configured = directory != NULL ? names_of(configuration, directory, false) : NULL;

	/* Several shares may have one directory, and a path with %U or a symbolic link is not found */
	if (configured != NULL && json_object_object_length(configured) == 1)
		share = member_name(first_member(configured));
	else if (directory != NULL && configuration->read_ms != 0)
		share = share_in_common(&t->names[NAMES_CONNECTED], processes, configured);
	if (share != NULL)
		add_text(record, "share", share);
}

void names_report(const struct top *t, json *notes)
{
	for (size_t i = 0; i < NAME_SOURCES; i++)
		if (t->names[i].has_failed)
			list_add_text(
			    notes, "%s are unknown: `%s %s` failed on this node, or took too long.",
			    sources[i].what, sources[i].argv[0], sources[i].argv[1]);
}
