/* SPDX-License-Identifier: GPL-3.0-or-later */
/* write.h: commands and comments, for crmsh or for pcs */
#ifndef COTDB_MIGRATE_WRITE_H
#define COTDB_MIGRATE_WRITE_H

#include "migrate.h"

#define MIGRATE_ALERT "a_notify"

/* What Pacemaker's configuration says beside ctdbd's files, if it has run ctdbd (old.h); NULL: nothing */
struct migrate_carried {
	bool has_constraints; /* those with the filesystem are written with the others */
	bool has_smbd, has_winbindd;
	const char *nmbd_agent;	  /* of its resource */
	const char *nmbd_service; /* if it has none, but ctdbd runs it */
	const char *smb_conf, *service_addresses, *config_dir;
	long clone_max; /* 0: not set */
};

struct migrate_writer {
	struct migrate_config *c;
	const struct migrate_spec *spec;
	FILE *out;
	char **id; /* of the primitives that were written */
	size_t ids;
	char **made; /* the ids of these, and of the clones and constraints */
	size_t mades;
	size_t addresses; /* how many of the public addresses were written, as p_ip1 and so on */
	struct migrate_carried carried;
};

void migrate_writer_free(struct migrate_writer *w);

/* Parts of a script (write.c): comments on what has no resource; the resources and their constraints */
void migrate_write_settings(struct migrate_writer *w);
void migrate_write_resources(struct migrate_writer *w);
/* The last of these resources (scripts.c) */
void migrate_scripts(struct migrate_writer *w);
/* Whether the resources include one for nmbd */
bool migrate_has_nmbd(const struct migrate_writer *w);

/* Whether the text has characters that an admin cannot see and that XML does not accept */
bool migrate_has_odd_characters(const char *text);

/* Adds NAME=VALUE of a setting, or a problem if no command can take it. i NULL: the value is cotdb's own */
void migrate_param(struct migrate_writer *w, struct layout_object *p, const struct migrate_item *i,
		   const char *name, const char *value);

/* Writes the objects, and leaves the plan empty */
void migrate_write_plan(struct migrate_writer *w, struct layout_plan *plan);

/* Prints the lines of a comment. They never become part of a command. */
void migrate_comment(struct migrate_writer *w, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/* Prints each setting with this place, and what becomes of it */
void migrate_explain(struct migrate_writer *w, enum migrate_place place);

#endif
