/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * caches.c: a first setup refuses a filesystem that was seen to lose writes (lib/samba/caches.h). Each node tests its
 * own mount, the others in `cotdb setup --local`. A cluster that has served only gets a note, since a refusal would keep
 * setup from repairing it.
 */
#include "config.h"
#include "setup.h"

#include "tools/check/smbd.h"
#include "tools/common/caches.h"

void caches_check(struct setup *s)
{
	/* --local does not find out which nodes are voters */
	const size_t servers = s->is_local ? s->cib->n_nodes : s->servers.n;
	json *list = json_object_new_array();
	struct cib_findings f = {};
	struct mounts mounts;

	(void)mounts_read_details(MOUNT_DETAILS_PATH, &mounts);
	for (size_t i = 0; i < s->n_shares; i++)
		if (s->share[i].path[0] == '/')
			caches_add_directory(list, &mounts, s->share[i].path);
	if (s->base.mount_point != nullptr)
		caches_add_directory(list, &mounts, s->base.mount_point);
	/* Another node's answer has to arrive within the limit of a command */
	caches_read_all(list, command_query_ms() / 3);
	check_caches(s->cib, list, s->node, 0, servers > 1, &f);
	for (const struct cib_finding *one = f.list; one < f.list + f.n; one++)
		texts_add(one->severity == CIB_ERROR && s->stage != SETUP_DONE ? &s->refusals
									       : &s->notes,
			  "%s; %s", one->text, cib_finding_cure(one));
	cib_findings_free(&f);
	mounts_free(&mounts);
	json_object_put(list);
}
