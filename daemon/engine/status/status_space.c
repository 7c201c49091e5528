/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_space.c: the free space in the daemon's directories, for status.c */
#include "daemon/engine/space.h"
#include "status_json.h"

#include <string.h>

json *status_space_json(const struct engine *e)
{
	static const char *const state[] = {
		[SPACE_ENOUGH] = "enough",
		[SPACE_LOW] = "low",
		[SPACE_SHORT] = "short",
	};
	json *list = json_object_new_array();

	for (enum space_folder i = SPACE_VOLATILE; i < SPACE_DIRECTORIES; i++) {
		const struct space *s = space_seen(e, i);
		json *one;

		if (s == NULL)
			continue;
		one = json_object_new_object();
		add_text(one, "option", s->name);
		add_text(one, "folder", s->path);
		add_text(one, "state", state[s->level]);
		add_number(one, "size_bytes", s->size_bytes);
		add_number(one, "free_bytes", s->free_bytes);
		add_number(one, "needed_bytes", s->need_bytes);
		if (s->free_inodes != UINT64_MAX)
			add_number(one, "free_inodes", s->free_inodes);
		if (s->write_error != 0)
			add_text(one, "write_error", strerror(s->write_error));
		json_object_array_add(list, one);
	}
	return list;
}
