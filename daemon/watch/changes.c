/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * changes.c: the changes that a running smbd does not follow. Its main process keeps the SID that it has read at its start
 * (get_global_sam_sid()), and a client's connection to a share keeps its file ids (fileid_connect()). `cotdb health`
 * compares the time of a change with the ages of smbd and of its connections.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <string.h>

/* A change that is noticed this soon after smbd's start may have come before it */
#define NOTICE_MS 3000U

void changes_note_sid(struct watch *w, const char *sid)
{
	struct changes *c = &w->changes;

	if (sid == NULL || strcmp(sid, c->sid) == 0)
		return;
	if (c->sid[0] != '\0') {
		if (c->n_former == FORMER_SIDS_MAX)
			memmove(c->former, c->former + 1, --c->n_former * sizeof(*c->former));
		memcpy(c->former[c->n_former].sid, c->sid, sizeof(c->sid));
		c->former[c->n_former++].until_ms = w->now_ms;
	}
	(void)snprintf(c->sid, sizeof(c->sid), "%s", sid);
}

/* Whether two configurations give the files of that mount different ids. Any two numbers can stand for its device and
 * its fsid. */
static bool ids_differ(const struct smb_conf *a, size_t in_a, const struct smb_conf *b, size_t in_b,
		       const struct mount *m)
{
	uint64_t before, after;

	return share_device_id(a, in_a, m, 1, 2, &before) == 0 &&
	       share_device_id(b, in_b, m, 1, 2, &after) == 0 &&
	       (before != after || share_has_local_ids(a, in_a) != share_has_local_ids(b, in_b));
}

static bool share_changes_ids(const struct watch *w, const struct share *s, const char *resolved,
			      const struct smb_conf *conf, size_t section)
{
	const struct mount *own = mounts_find(&w->mounts, s->storage->directory), *below;
	size_t n;

	if (own->lowest != NULL && ids_differ(&w->conf, s->section, conf, section, own))
		return true;
	for (below = mounts_below(&w->mounts, resolved, &n); n > 0; n--, below++)
		if (ids_differ(&w->conf, s->section, conf, section, below))
			return true;
	return false;
}

void changes_note_config(struct watch *w, const struct smb_conf *conf)
{
	const uint64_t noticed_ms = w->config.outdated_ms != 0 ? w->config.outdated_ms : w->now_ms;
	const char *resolved = w->resolved;
	json *sections;

	if (w->smbd != SMBD_STARTED || resolved == NULL ||
	    noticed_ms < w->smbd_since_ms + NOTICE_MS)
		return;
	sections = json_object_new_object();
	for (size_t i = 1; i < conf->n_sections; i++)
		add_number(sections, conf->sections[i].name, i);
	for (const struct share *s = w->shares; s < w->shares + w->n_shares;
	     s++, resolved += strlen(resolved) + 1) {
		const char *name = w->conf.sections[s->section].name;
		const size_t section =
		    json_object_get_uint64(json_object_object_get(sections, name));

		if (section == 0 || s->storage == NULL ||
		    !share_changes_ids(w, s, resolved, conf, section))
			continue;
		(void)snprintf(w->changes.ids_share, sizeof(w->changes.ids_share), "%s", name);
		w->changes.ids_ms = noticed_ms;
		break;
	}
	json_object_put(sections);
}

json *changes_json(const struct watch *w)
{
	const struct changes *c = &w->changes;
	json *to = json_object_new_object(), *list = add_list(to, "former_sids"), *one;

	for (size_t i = 0; i < c->n_former; i++) {
		json_object_array_add(list, one = json_object_new_object());
		add_text(one, "sid", c->former[i].sid);
		add_number(one, "ago_ms", w->now_ms - c->former[i].until_ms);
	}
	if (c->ids_ms != 0) {
		json_object_object_add(to, "file_ids", one = json_object_new_object());
		add_text(one, "share", c->ids_share);
		add_number(one, "ago_ms", w->now_ms - c->ids_ms);
	}
	return to;
}
