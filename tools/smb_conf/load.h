/* SPDX-License-Identifier: GPL-3.0-or-later */
/* load.h: lets Samba's own programs load a configuration, from a file or through a scratch registry */
#ifndef COTDB_SAMBA_LOAD_H
#define COTDB_SAMBA_LOAD_H

#include <stdio.h>
#include "index.h"

struct samba_config {
	struct smb_conf conf;
	char *log;     /* testparm's log, with each line as it was written */
	char *failure; /* why it was not loaded, in Samba's words; NULL: it was */
};

/* What [global] has */
enum samba_detail {
	SAMBA_ALL,     /* every setting */
	SAMBA_CHANGED, /* those that differ from Samba's defaults */
	/* What plain testparm prints of these. It misses some that are set by another of their names, such as "writable"
	 * and "smb encrypt" (set_variable()). */
	SAMBA_PRINTED,
};

/* These return whether the configuration was loaded. In any case *c is the caller's until samba_config_free(). The
 * timeout is for each program that they run. */
bool samba_load(struct samba_config *c, const char *path, enum samba_detail detail,
		unsigned int timeout_ms);
/* Loads the text of a smb.conf, with SAMBA_ALL. Without a daemon, clustering is off, and the registry is the node's
 * own. */
bool samba_load_text(struct samba_config *c, const char *text, bool has_daemon,
		     unsigned int timeout_ms);
/* The same after `net conf import`. Samba's directories are then temporary ones, and clustering is off. */
bool samba_load_imported(struct samba_config *c, const char *text, unsigned int timeout_ms);
/* Loads that smb.conf without clustering. fill() first puts a registry.tdb at the path that it is given, and returns 0 or
 * -errno. */
bool samba_load_with_registry(struct samba_config *c, const char *conf,
			      int (*fill)(const char *path, void *arg), void *arg,
			      unsigned int timeout_ms);
void samba_config_free(struct samba_config *c);
/* Prints a section as testparm does */
void samba_section_print(FILE *out, const struct smb_section *section);

struct tdb_context;
/* A registry of its own, into which `net conf import` has put that text; the caller's to close. Without one, *failure
 * says why, and is the caller's to free(). */
struct tdb_context *samba_registry_make(const char *text, unsigned int timeout_ms, char **failure);

/* A line of the configuration; the texts are cut to fit */
struct samba_line {
	const char *rest; /* of the log; the caller sets it at first, and zeroes the other fields */
	char section[256], name[256], value[4096];
	bool is_from_registry; /* of a share, which smbd loads alone when a client asks for it */
};

/* Goes on to the next line with that setting; false: there is none */
bool samba_line_next(struct samba_line *line, const char *name);
/* The same for an include whose file depends on the client, so that testparm cannot show its effect */
bool samba_line_next_variable_include(struct samba_line *line);

enum samba_origin { SAMBA_NOT_SET, SAMBA_IN_FILE, SAMBA_IN_REGISTRY };
/* For each section of conf, where its own last line with that setting is; name NULL: with any. This also finds a setting
 * at its default, which testparm does not print. [global] counts as a file's. The log may be NULL. The caller frees the
 * result. */
enum samba_origin *samba_origins_find(const struct smb_conf *conf, const char *log,
				      const char *name);

#endif
