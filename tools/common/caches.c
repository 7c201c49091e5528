/* SPDX-License-Identifier: GPL-3.0-or-later */
/* caches.c: see caches.h */
#include "config.h"
#include "caches.h"

#include <string.h>
#include "lib/monotonic.h"
#include "lib/status/field.h"
#include "run.h"
#include "text_list.h"

static int mount_print(const void *arg)
{
	json *mount = *(json *const *)arg;

	caches_read(mount);
	return fputs(json_object_to_json_string(mount), stdout) < 0;
}

void caches_read_all(json *list, unsigned int timeout_ms)
{
	const uint64_t deadline_ms = monotonic_ms() + timeout_ms;
	const size_t n = json_object_array_length(list);
	struct run *runs = allocated(calloc(n + 1, sizeof(*runs)));

	for (size_t i = 0; i < n; i++) {
		json *mount = list_at(list, i);

		runs[i] = run_start(mount_print, &mount);
	}
	for (size_t i = 0; i < n; i++) {
		json *tested;

		(void)run_wait(&runs[i], deadline_ms);
		run_end(&runs[i]);
		tested = runs[i].failure[0] == '\0' ? json_tokener_parse(runs[i].output) : nullptr;
		if (tested != nullptr)
			json_object_array_put_idx(list, i, tested);
		else
			add_text(list_at(list, i), "why", runs[i].failure);
		free(runs[i].output);
	}
	free(runs);
}

bool caches_replicate_writes(const char *mount_directory, unsigned int timeout_ms)
{
	json *list = json_object_new_array();
	struct mounts mounts;
	bool replicates = false;

	if (mounts_read_details(MOUNT_DETAILS_PATH, &mounts) == 0 &&
	    mount_is_gluster(mounts_find(&mounts, mount_directory))) {
		caches_add_directory(list, &mounts, mount_directory);
		caches_read_all(list, timeout_ms);
		replicates = field_bool(list_at(list, 0), "is_replicated", false);
	}
	mounts_free(&mounts);
	json_object_put(list);
	return replicates;
}
