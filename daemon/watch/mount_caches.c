/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * mount_caches.c: tests the caches of the shares' mounts (lib/samba/caches.h). Their settings can change at any time.
 *
 * The result is only published. It is none of the node's tests, because a move would not help: a volume's settings are
 * the same on all nodes.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <string.h>
#include "lib/samba/caches.h"

static int caches_print(void *arg)
{
	const struct watch *w = arg;
	struct mounts mounts;
	int rc = mounts_read_details(w->mount_details_path, &mounts);
	json *to = json_object_new_object(), *list = add_list(to, "mounts");

	if (rc == 0) {
		caches_add_shares(list, &mounts, &w->conf, w->options.text[OPTION_recovery_lock]);
		FOR_EACH_IN (mount, list)
			caches_read(mount);
		rc = fputs(json_object_to_json_string(to), stdout) < 0;
	} else {
		fprintf(stderr, "%s: %s\n", w->mount_details_path, strerror(-rc));
	}
	json_object_put(to);
	mounts_free(&mounts);
	return rc != 0;
}

void mount_caches_settle(struct watch *w)
{
	if (w->smbd != SMBD_STARTED) { /* the job would keep Pacemaker from unmounting */
		task_forget(&w->caches, &w->caches_json);
		return;
	}
	if (task_has_ended(&w->caches, w->now_ms)) {
		task_take_json(w, &w->caches, &w->caches_json, PART_NOW);
		/* Without such mounts, only a change of the shares or the mounts needs another run */
		if (w->caches.error[0] == '\0' && field_count(w->caches_json, "mounts") == 0)
			w->caches.due_ms = UINT64_MAX;
	}
	if (w->conf.n_sections > 0)
		task_start_if_due(&w->caches, caches_print, w, w->now_ms);
}

void mount_caches_init(struct watch *w)
{
	static const struct task_rules rules = { "the test of the mounts' caches", 10000, 10000,
						 1000 };

	w->caches.rules = &rules;
}
