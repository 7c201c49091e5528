/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * migrate.h: a configuration of ctdbd as `cotdb migrate` has read it.
 *
 *   text.c       a file's bytes as lines, however they were saved
 *   ini.c        ctdb.conf and the files of tunables
 *   parse.c      the lists of nodes and addresses
 *   shell.c      files that are shell scripts
 *   load.c       which files there are
 *   settings.*   what becomes of each setting
 *   values.c     what a value means to ctdbd
 *   command.c    single commands, and the comments
 *   old.h        a ctdbd that Pacemaker runs, and its files
 *   write.c      the script
 *   addresses.c  its part for the public addresses
 *   scripts.c    its part for event scripts and notifications
 */
#ifndef COTDB_MIGRATE_H
#define COTDB_MIGRATE_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include "tools/common/quote.h"
#include "tools/layout/layout.h"

#define MIGRATE_CONFIG_DIR "/etc/ctdb"

enum migrate_kind {
	MIGRATE_CONF,
	MIGRATE_VARIABLE,
	MIGRATE_TUNABLE,
	MIGRATE_SCRIPT,
	MIGRATE_FILE,
	MIGRATE_PARAMETER, /* of ocf:heartbeat:CTDB */
};
enum migrate_place {
	MIGRATE_CLUSTER,
	MIGRATE_COTDB,
	MIGRATE_SMBD,
	MIGRATE_ADDRESS,
	MIGRATE_SCRIPTS,
	MIGRATE_OTHER
};
enum migrate_use {
	MIGRATE_NONE,
	MIGRATE_LOCK,
	MIGRATE_LOG_LEVEL,
	MIGRATE_LOG_FILE,
	MIGRATE_TUNABLES,
	MIGRATE_SOCKET,
	MIGRATE_DATABASES,
	MIGRATE_PORT,
	MIGRATE_INTERVAL,
	MIGRATE_SAMBA,
	MIGRATE_WINBIND,
	MIGRATE_NMBD,
	MIGRATE_NMBD_SERVICE,
	MIGRATE_SERVICES,
	MIGRATE_NODES_FILE,
	MIGRATE_ADDRESSES_FILE,
	MIGRATE_INTERFACE,
	MIGRATE_NO_ADDRESSES,
	MIGRATE_EVENTS, /* a script that ocf:cotdb:events runs */
	MIGRATE_EVENT_TIMEOUT,
	MIGRATE_NOTIFY,
};

struct migrate_row {
	enum migrate_kind kind;
	const char *name;
	enum migrate_place place;
	enum migrate_use use;
	const char *text;
};

/* Returns NULL for an unknown setting */
const struct migrate_row *migrate_row(enum migrate_kind kind, const char *name);

/* One setting as it stands in a file */
struct migrate_item {
	char *file; /* its name in the directory */
	unsigned int line;
	char *name;  /* "section/option", or a variable; "": text that is no setting */
	char *value; /* without its quotes */
	const struct migrate_row *row;
	bool is_open; /* the shell would put something into the value that is not known here */
	bool is_void; /* it has no effect on ctdbd, and so none here */
	const char *why_void; /* a sentence, or NULL if it is not void */
};

struct migrate_node {
	char *address;
	unsigned int number; /* from 0, as ctdbd counts */
	bool is_commented;   /* its number is not used, and stays free */
};

struct migrate_address {
	char *ip, *nic; /* nic: the first one; "": none */
	unsigned int bits;
	bool has_more; /* it has further interfaces */
};

struct migrate_config {
	struct migrate_item *item;
	size_t items;
	struct migrate_node *node;
	size_t nodes;
	struct migrate_address *address;
	size_t addresses;
	char **problem; /* sentences that name file and line */
	size_t problems;
	void *by_variable, *by_ip; /* migrate_number() */
};

void migrate_config_free(struct migrate_config *c);
/* Adds a setting, and copies all texts. The result is lent until the next one is added. */
struct migrate_item *migrate_add(struct migrate_config *c, enum migrate_kind kind, const char *file,
				 unsigned int line, const char *name, const char *value,
				 bool is_open);
/* Marks a setting as having no effect. The first reason stays; `why` is not copied. */
void migrate_void(struct migrate_item *i, const char *why);
/* What becomes of a setting, in sentences */
const char *migrate_item_text(const struct migrate_item *i);
/* Adds a problem, which has to be fixed before any commands can be written. Line 0 stands for the whole file. */
void migrate_problem(struct migrate_config *c, const char *file, unsigned int line,
		     const char *format, ...) __attribute__((format(printf, 4, 5)));
/* The last setting with this use that ctdbd reads, which counts; NULL: none */
const struct migrate_item *migrate_find(const struct migrate_config *c, enum migrate_use use);

/* The number that belongs to a name, at first 0, to be read or set: files may have very many names */
size_t *migrate_number(void **names, const char *name);

/* Grows an array of n elements by one. Ends the program when there is no memory. */
void *migrate_grow(void *p, size_t n, size_t size);

/* ---- values ---- */

/* Whether the setting is true, yes, or a number other than 0. i may be NULL. */
bool migrate_is_true(const struct migrate_item *i);
/* A tunable's value; false: it is no number. NULL is allowed */
bool migrate_tunable(const struct migrate_item *i, uint32_t *value);

/* These convert a setting to a parameter of cotdb's agents, which the caller frees. NULL: the default applies, or a
 * problem was added to c. i may be NULL. */
char *migrate_lock(struct migrate_config *c, const struct migrate_item *i);
char *migrate_log_level(struct migrate_config *c, const struct migrate_item *i);
char *migrate_log_file(struct migrate_config *c, const struct migrate_item *i);
char *migrate_port(struct migrate_config *c, const struct migrate_item *i);

/* ---- files: text is the caller's, and is changed ---- */

/* Takes the next line off *text, without blanks at both ends; NULL: none is left */
char *migrate_line(char **text, unsigned int *line);

void migrate_parse_conf(struct migrate_config *c, const char *file, char *text);
void migrate_parse_tunables(struct migrate_config *c, const char *file, char *text);
void migrate_parse_nodes(struct migrate_config *c, const char *file, char *text);
void migrate_parse_addresses(struct migrate_config *c, const char *file, char *text);
void migrate_parse_shell(struct migrate_config *c, const char *file, char *text);
/* The same, but files that are read later do not see its variables */
void migrate_parse_shell_apart(struct migrate_config *c, const char *file, char *text);

/* Reads all files in the directory. Errors are added to c's problems. */
void migrate_load(struct migrate_config *c, const char *directory);

/* ---- commands ---- */

#define MIGRATE_NAMES "the script accepts only names of ASCII letters, digits and . _ -"

struct migrate_spec {
	enum layout_tool output; /* crmsh or pcs */
	const char *directory;	 /* where it was read from */
	/* The clones that mount cluster filesystems, as far as they are known */
	const struct layout_filesystem *filesystems;
	size_t n_filesystems;
	const char
	    *cib_note; /* a sentence on Pacemaker's configuration; NULL: there is nothing to say */
};
/* Writes the script. If this adds problems, its output must not be used. */
void migrate_write(struct migrate_config *c, const struct migrate_spec *spec, FILE *out);

#endif
