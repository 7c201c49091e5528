/* SPDX-License-Identifier: GPL-3.0-or-later */
/* values.c: what the value of a setting means to ctdbd, and the parameter of cotdb that means the same */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "migrate.h"
#include "tools/common/text_list.h"

#define FCNTL_HELPER "ctdb_mutex_fcntl_helper"
#define PORT_SMB     445
#define PORT_NETBIOS 139

/* The number is in C's syntax, so it may be octal or hexadecimal, and is cut to 32 bits: tunable_option() in
 * ctdb/common/tunable.c */
bool migrate_tunable(const struct migrate_item *i, uint32_t *value)
{
	char *end;

	if (i == NULL || i->is_open || strchr(i->value, '-') != NULL)
		return false;
	errno = 0;
	*value = (uint32_t)strtoull(i->value, &end, 0);
	return errno == 0 && end != i->value && *end == '\0';
}

bool migrate_is_true(const struct migrate_item *i)
{
	uint32_t value;

	return i != NULL &&
	       (strcasecmp(i->value, "true") == 0 || strcasecmp(i->value, "yes") == 0 ||
		(migrate_tunable(i, &value) && value != 0));
}

/*
 * "!HELPER ARGUMENTS" with one space between its words; ctdbd splits at spaces and tabs, and knows no quotes
 * (cluster_mutex_helper_args() in ctdb/server/ctdb_cluster_mutex.c). For the helper that locks a plain file, the result
 * is only that file.
 */
static char *helper_read(const char *value)
{
	char *words = text_copy(value + 1), *helper = text_copy(value), *to = helper + 1,
	     *save = NULL, *word = strtok_r(words, " \t", &save);
	const char *slash = word != NULL ? strrchr(word, '/') : NULL;

	if (word != NULL && strcmp(slash != NULL ? slash + 1 : word, FCNTL_HELPER) == 0) {
		word = strtok_r(NULL, " \t", &save);
		to = stpcpy(helper, word != NULL ? word : "");
		word = NULL;
	}
	for (; word != NULL; word = strtok_r(NULL, " \t", &save)) {
		if (to > helper + 1)
			*to++ = ' ';
		to = stpcpy(to, word);
	}
	*to = '\0';
	free(words);
	return helper;
}

char *migrate_lock(struct migrate_config *c, const struct migrate_item *i)
{
	char *lock;

	if (i == NULL || *i->value == '\0')
		return NULL;
	lock = *i->value == '!' ? helper_read(i->value) : text_copy(i->value);
	if (lock[*lock == '!'] == '/')
		return lock;
	if (*lock == '!')
		migrate_problem(c, i->file, i->line,
				"'%.200s' needs the absolute path of the helper", lock);
	else
		migrate_problem(c, i->file, i->line,
				"'%.200s' is not a file path such as /clusterfs/.ctdb.lock", lock);
	free(lock);
	return NULL;
}

/* The number that a value begins with, or any beginning of a name: debug_level_parse() in ctdb/common/logging.c */
static const char *level_read(const struct migrate_item *i)
{
	static const struct {
		const char *name;
		unsigned long last;
	} levels[] = {
		{ "error", 0 }, { "warning", 2 }, { "notice", 4 }, { "info", 9 }, { "debug", 10 }
	};
	const size_t n = sizeof(levels) / sizeof(levels[0]);
	bool is_number = isdigit((unsigned char)*i->value);
	unsigned long number = strtoul(i->value, NULL, 10);

	/* The variable predates ctdb.conf; up to 4.5 the levels were 0 to 4, and had more names */
	if (is_number && number < n && i->row->kind == MIGRATE_VARIABLE)
		return levels[number].name;
	if (strcasecmp(i->value, "EMERG") == 0 || strcasecmp(i->value, "ALERT") == 0 ||
	    strcasecmp(i->value, "CRIT") == 0)
		return "error";
	for (size_t k = 0; k < n; k++)
		if (is_number ? number <= levels[k].last
			      : strncasecmp(levels[k].name, i->value, strlen(i->value)) == 0)
			return levels[k].name;
	return NULL;
}

char *migrate_log_level(struct migrate_config *c, const struct migrate_item *i)
{
	const char *level = i != NULL && *i->value != '\0' ? level_read(i) : "notice";

	if (level == NULL)
		migrate_problem(c, i->file, i->line,
				"'%.80s' is not a ctdbd log level, such as NOTICE or 0 to 10",
				i->value);
	return level != NULL && strcmp(level, "notice") != 0 ? text_copy(level) : NULL;
}

/* "file:PATH", where a colon ends the path: log_backend_parse() in ctdb/common/logging.c. CTDB_LOGFILE is a path. */
char *migrate_log_file(struct migrate_config *c, const struct migrate_item *i)
{
	const char *path = i != NULL ? i->value + strspn(i->value, ":") : "";
	bool has_method = strncmp(path, "file:", 5) == 0;
	char *file;

	(void)c;
	if (has_method)
		path += 4 + strspn(path + 4, ":");
	if (*path != '/')
		return NULL;
	file = text_copy(path);
	if (has_method)
		file[strcspn(file, ":")] = '\0';
	return file;
}

/* A port, or a transport as in smb.conf: tcp, nbt, tcp:PORT or nbt:PORT. Returns 0 if it is not a TCP port. */
static unsigned long port_read(const char *word)
{
	unsigned long port;
	char *end;

	if (strcmp(word, "tcp") == 0)
		return PORT_SMB;
	if (strcmp(word, "nbt") == 0)
		return PORT_NETBIOS;
	if (strncmp(word, "tcp:", 4) == 0 || strncmp(word, "nbt:", 4) == 0)
		word += 4;
	port = strtoul(word, &end, 10);
	return isdigit((unsigned char)*word) && *end == '\0' && port <= UINT16_MAX ? port : 0;
}

/* 50.samba watches all ports of its list, ocf:cotdb:smbd one: 445, else the first, and 139 only if there is no other */
char *migrate_port(struct migrate_config *c, const struct migrate_item *i)
{
	char *words = text_copy(i != NULL ? i->value : ""), *save = NULL, text[24];
	unsigned long chosen = 0;

	(void)c;
	for (char *at = words, *word; (word = strtok_r(at, ", \t\n", &save)) != NULL; at = NULL) {
		unsigned long port = port_read(word);

		if (port == PORT_SMB || (port != 0 && (chosen == 0 || chosen == PORT_NETBIOS)))
			chosen = port;
	}
	free(words);
	(void)snprintf(text, sizeof(text), "%lu", chosen);
	return chosen != 0 && chosen != PORT_SMB ? text_copy(text) : NULL;
}
