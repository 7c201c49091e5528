/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * status_kept.c: what the status reports about persistent databases that an admin has to decide
 * about: copies that are kept on this node (daemon/common/kept.h), and databases that are near
 * their size limit. Members:
 *
 *  "persistent_dir": "/var/lib/cotdb/persistent",
 *  "copies": [ { "file": "passdb.tdb.0.replaced-20261218T174000Z", "database": "passdb.tdb",
 *                "why": "replaced" | "damaged", "time": "2026-12-18T17:40:00Z", "bytes": 8192,
 *                "is_acknowledged": false }, ... (the first 256) ]
 *
 * and a sentence in "warnings" for each copy that is not acknowledged (the first 16), and for each
 * such database.
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/common/kept.h"
#include "daemon/common/space.h"
#include "daemon/engine/store/store.h"
#include "lib/shell_word.h"
#include "status_json.h"

#define COPIES_LISTED 256U
#define COPIES_TOLD   16U

static void warn(json *warnings, const char *text)
{
	json_object_array_add(warnings, json_object_new_string(text));
}

static void copy_add(json *list, const char *dir, const struct kept *k)
{
	json *to = json_object_new_object();
	char path[PATH_MAX + KEPT_FILE_SIZE];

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

static void copy_warn(json *warnings, const char *dir, const struct kept *k)
{
	char text[KEPT_FILE_SIZE + sizeof(struct shell_word) + 256];
	bool needs_dir = k->file[0] == '-'; /* or it would be taken for an option */
	struct shell_word file;

	snprintf(text, sizeof(text), "%s%s%s", needs_dir ? dir : "", needs_dir ? "/" : "", k->file);
	file = shell_word(text);
	if (k->is_damaged)
		snprintf(text, sizeof(text),
			 "a damaged replica of %s was saved on this node; to inspect it: cotdb db "
			 "show %s",
			 k->database, file.text);
	else
		snprintf(text, sizeof(text),
			 "this node's version of %s was replaced, and saved; to compare: cotdb db "
			 "diff %s",
			 k->database, file.text);
	warn(warnings, text);
}

static void size_warn(struct engine *e, json *warnings)
{
	struct core_db_info info;
	char text[CORE_NAME_SIZE + 256];

	for (size_t i = 0; core_db_info(e->core, i, &info) == 0; i++) {
		uint64_t bytes =
		    db_flags_replicated(info.flags) ? store_db_bytes(e, info.db_id) : 0;

		if (bytes < SPACE_FILE_WARN)
			continue;
		snprintf(text, sizeof(text),
			 "%s is near its size limit: the file has %llu MiB, and commits that grow "
			 "it beyond %llu MiB are refused. Delete records; the file shrinks at the "
			 "next start of cotdb if half of it is free",
			 info.name, (unsigned long long)(bytes >> 20), SPACE_FILE_LIMIT >> 20);
		warn(warnings, text);
	}
}

void status_kept_add(json *to, struct engine *e, json *warnings)
{
	const char *dir = e->options->text[OPTION_persistent_dir];
	json *copies = json_object_new_array();
	struct kept *list = NULL;
	size_t n = 0, told = 0;

	size_warn(e, warnings);
	(void)kept_list(dir, &list, &n); /* without the folder nothing can be in it */
	for (size_t i = 0; i < n; i++) {
		if (i < COPIES_LISTED)
			copy_add(copies, dir, &list[i]);
		if (!list[i].is_acknowledged && told++ < COPIES_TOLD)
			copy_warn(warnings, dir, &list[i]);
	}
	if (told > COPIES_TOLD)
		warn(warnings, "this node has more saved files; to list them: cotdb db list");
	free(list);
	add_text(to, "persistent_dir", dir);
	json_object_object_add(to, "copies", copies);
}
