/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * status_saved_files.c: the saved files of persistent databases on this node (daemon/common/saved_file.h), about which
 * an admin has to decide. Members:
 *
 *  "persistent_dir": "/var/lib/cotdb/persistent",
 *  "copies": [ { "file": "passdb.tdb.0.replaced-20261218T174000Z", "database": "passdb.tdb",
 *                "why": "replaced" | "damaged", "time": "2026-12-18T17:40:00Z", "bytes": 8192,
 *                "is_acknowledged": false }, ... (the first 256) ]
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/common/saved_file.h"
#include "status_json.h"

#define COPIES_LISTED 256U

static void copy_add(json *list, const char *dir, const struct saved_file *k)
{
	json *to = json_object_new_object();
	char path[PATH_MAX + SAVED_FILE_NAME_SIZE];

	snprintf(path, sizeof(path), "%s/%s", dir, k->file);
	add_text(to, "file", k->file);
	add_text(to, "path", path);
	add_text(to, "database", k->database);
	add_text(to, "why", k->is_damaged ? "damaged" : "replaced");
	add_text(to, "time", k->when);
	add_number(to, "bytes", k->bytes);
	add_bool(to, "is_acknowledged", k->is_acknowledged);
	json_object_array_add(list, to);
}

void status_kept_add(json *to, struct engine *e)
{
	const char *dir = e->options->text[OPTION_persistent_dir];
	json *copies = json_object_new_array();
	struct saved_file *list = NULL;
	size_t n = 0;

	(void)saved_files_list(dir, &list, &n); /* a missing directory has no files */
	for (size_t i = 0; i < n && i < COPIES_LISTED; i++)
		copy_add(copies, dir, &list[i]);
	free(list);
	add_text(to, "persistent_dir", dir);
	json_object_object_add(to, "copies", copies);
}
