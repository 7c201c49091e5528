/* SPDX-License-Identifier: GPL-3.0-or-later */
/* source.h: what the commands `cotdb db ...` share: their arguments, the file that they are
 * about, and its live database */
#ifndef COTDB_DB_SOURCE_H
#define COTDB_DB_SOURCE_H

#include <json-c/json.h>
#include "archive.h"
#include "content.h"
#include "input.h"
#include "meaning.h"
#include "tools/common/tool.h"

struct cotdb;

#define DB_ARCHIVE_MS 600000U /* the default of --timeout for all databases together */

struct db_args {
	const char *file;
	char **only; /* patterns, in argv */
	int only_n;
	bool has_secrets, is_missing;
	bool is_import; /* the database becomes exactly as the file, whatever its kind */
	const char *database;
};

/* Returns 0, or the exit code of the reported error */
int db_args_read(struct tool *t, struct db_args *a);
/* Whether a pattern matches this record's key or name. Without patterns, every record matches. */
bool db_args_match(const struct db_args *a, enum db_kind kind, const struct content_record *r);
/* Whether the patterns match any record of c. Sets has_matched[i] for each pattern that does. */
bool db_args_find(const struct db_args *a, enum db_kind kind, const struct content *c,
		  bool *has_matched);

struct db_source {
	char path[4096];
	const char *file; /* its name in path */
	struct input input;
	struct archive archive;		     /* n is 0 unless the file is of `cotdb db backup` */
	const struct archive_member *member; /* the selected one of its databases */
	struct content content;
	enum db_kind kind; /* of the content */
	bool is_read;
	bool is_name_guessed;	    /* content.database is from the name of the file */
	struct json_object *status; /* of the daemon; NULL: it does not answer */
};

/* Finds the file: a path, or a name in persistent_dir or the current directory. Returns 0, or the exit code of the
 * reported error. The caller closes s whatever the result. */
int db_source_find(struct tool *t, const char *file, struct db_source *s);
/* Like db_source_find(), but also opens the file, and verifies it if `cotdb db backup` has written it */
int db_source_open(struct tool *t, const char *file, struct db_source *s);
void db_source_select(struct db_source *s, const struct archive_member *m);
/* Reads the file, or the selected database in it, unless it has been read. content.database is known then. */
int db_source_read(struct tool *t, const struct db_args *a, struct db_source *s);
/* Reports that the file's name does not say which database it is; returns `code` */
int db_source_unnamed(struct tool *t, const struct db_source *s, enum tool_exit code);

struct db_outline {
	char database[CONTENT_NAME_SIZE];
	uint32_t flags; /* CTDB_DB_* */
	/* Space that its records take in a database's file; may be 0 if that is below harmless_bytes */
	uint64_t bytes;
};
/* What headers and lengths say of the file or the selected database, without reading a value. False: it has a fault,
 * which db_source_read() reports. */
bool db_source_outline(const struct db_source *s, const struct db_args *a, uint64_t harmless_bytes,
		       struct db_outline *o);

void db_source_close(struct db_source *s);

/* archive_read() with a progress bar; 0, or the exit code of the reported error */
int db_archive_verify(struct tool *t, struct archive *archive, const char *path);
/* A new object with "file", "node", "time" and "configuration" */
struct json_object *db_archive_json(const struct archive *archive, const char *path);

/* Whether the name ends in .tdb, like those of all Samba's databases */
bool db_is_tdb_name(const char *name);
/* The database's element of "databases"; NULL: the cluster does not have it */
struct json_object *db_in_status(struct json_object *status, const char *database);
/* The database's state: "ok", "fetching", "lost" or "damaged". NULL: the cluster does not have it; "": it is
 * volatile. */
const char *db_state(struct json_object *status, const char *database);
/* Whether no active node has a good replica of the database's newest version */
bool db_is_lost(struct json_object *status, const char *database);
/* The database's element of "floors.missing", or NULL */
struct json_object *db_awaited(struct json_object *status, const char *database);
/* The database's element of "floors.given_up", or NULL */
struct json_object *db_given_up(struct json_object *status, const char *database);
/* Whether an inactive node has the newest version of a lost database */
bool db_is_awaited(struct json_object *status, const char *database);
/* Refuses to go on with a database that is not served now; 0, or the exit code of the reported error */
int db_is_served(struct tool *t, struct json_object *status, const char *database);
/* Reads all records of the live database. Returns 0, or the exit code of the reported error. */
int db_served(struct tool *t, struct cotdb *h, struct json_object *status, const char *database,
	      struct content *c);
/* Refuses to go on if this node's replica does not match its checksum. Returns 0, or the exit code. */
int db_verify(struct tool *t, struct cotdb_db *db, const char *database);
/* Sets *kind if the database is persistent, by a sample of this node's keys. It must not be attached yet. Returns 0, or
 * the exit code. */
int db_kind_sample(struct tool *t, struct json_object *status, const char *database,
		   enum db_kind *kind);

#endif
