/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_caches.c: mounts whose caches lose writes (lib/samba/caches.h). That takes two nodes that serve one. */
#include "config.h"
#include "judge.h"

#include "lib/samba/caches.h"

/* A node of release 0.7 does not say which of its mounts matter */
static bool is_served_elsewhere(const struct judge *j, const struct node *n, const char *directory)
{
	FOR_EACH_NODE (other, j)
		if (other != n && other->is_tested &&
		    (field(other->serving, "caches.mounts") == nullptr ||
		     field_find(other->serving, "caches.mounts", "mount", directory) != nullptr))
			return true;
	return false;
}

static void mount_judge(struct judge *j, const struct node *n, json *mount)
{
	const char *name = field_text(mount, "mount", field_text(mount, "volume", "?"));
	struct names caches = { 0 };

	FOR_EACH_IN (cache, field(mount, "caches"))
		names_add(&caches, json_object_get_string(cache));
	if (caches.n > 0 && is_served_elsewhere(j, n, name))
		problem_addf(j, PROBLEM_FILESYSTEM_CACHES, (struct instance){ .node = n->name },
			     "%s uses %s", name, caches.text);
	else if (caches.n > 0)
		not_tested_addf(j, "whether %s loses writes: only %s serves it, with %s", name,
				n->name, caches.text);
	else if (field(mount, "why") != nullptr)
		not_tested_addf(j, "whether %s loses writes on %s: %s", name, n->name,
				field_text(mount, "why", "?"));
}

/* Release 0.7 has no such task */
static void old_node_judge(struct judge *j, const struct node *n)
{
	FOR_EACH_IN (storage, field(n->serving, "storage"))
		if (caches_may_lose_writes(field_text(storage, "type", "")))
			not_tested_addf(j, "whether %s loses writes on %s: its release is older",
					field_text(storage, "mount", "?"), n->name);
}

void judge_caches(struct judge *j)
{
	FOR_EACH_NODE (n, j) {
		json *task = field(n->serving, "caches");

		if (!n->is_tested)
			continue;
		if (task == nullptr)
			old_node_judge(j, n);
		else if (field(task, "error") != nullptr) /* the last result still counts */
			not_tested_addf(j, "whether the mounts of %s lose writes: %s", n->name,
					field_text(task, "error", "?"));
		else if (field(n->serving, "config.age_ms") != nullptr)
			(void)task_judge(j, n, task, "the caches of the mounts");
		FOR_EACH_IN (mount, field(task, "mounts"))
			mount_judge(j, n, mount);
	}
}
