/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * registry_write_through.c: makes shares write through (registry.h); check/write_through.c says why.
 *
 * The setting goes into each share, and not into [global]. An smbd that reloads keeps the defaults with which it has
 * loaded a share that is in use (add_a_service()), so a global setting would miss the clients that are connected.
 */
#include "config.h"
#include "registry.h"

#include <stdlib.h>
#include "lib/samba/share.h"
#include "tools/check/smbd.h"

/* The shares that are left as they are, by the reason */
struct left {
	struct texts chosen, not_asked_for, in_file, not_strict;
};

static void share_compare(struct setup *s, const char *name, bool is_chosen, struct left *left,
			  struct registry_changes *changes)
{
	const struct registry_change *change = registry_change_find(changes, name);
	const bool is_new = change != nullptr && change->is_new;

	if (change != nullptr && registry_change_has(change, SYNC_ALWAYS))
		return;
	if (is_chosen) {
		/* testparm omits the old server's "no", and a later run has to find it */
		if (is_new && s->is_takeover)
			layout_set(&registry_change_of(changes, name)->pairs, SYNC_ALWAYS, "no");
		texts_add(&left->chosen, "%s", name);
	} else if (!is_new && samba_index_find(&s->registry.own_index, name) == 0) {
		texts_add(&left->in_file, "%s", name);
	} else if (!is_new && s->stage == SETUP_DONE && !request_is_plain(s)) {
		texts_add(&left->not_asked_for, "%s", name);
	} else {
		layout_set(&registry_change_of(changes, name)->pairs, SYNC_ALWAYS, "yes");
	}
}

void write_through_compare(struct setup *s, const struct smb_conf *conf,
			   struct registry_changes *changes)
{
	bool *is_chosen = registry_choices_find(s, conf, SYNC_ALWAYS);
	struct write_through w = { .cib = s->cib,
				   .mounts = &s->mounts,
				   .timeout_ms = command_query_ms() };
	struct left left = {};

	for (size_t i = 1; i < conf->n_sections; i++) {
		const char *name = conf->sections[i].name;

		if (share_lacks_write_through(&w, conf, i))
			share_compare(s, name, is_chosen[i], &left, changes);
		if (share_has_own_files(conf, i) && share_is_writable(conf, i) &&
		    !smb_conf_bool(conf, i, STRICT_SYNC, true))
			texts_add(&left.not_strict, "%s", name);
	}
	registry_kept_add(s, &left.chosen, SYNC_ALWAYS " = no");
	registry_kept_add(s, &left.not_asked_for,
			  "the loss of a node can undo acknowledged writes; cotdb setup without "
			  "options turns write-through on");
	registry_kept_add(s, &left.in_file,
			  "the loss of a node can undo acknowledged writes; add \"" SYNC_ALWAYS
			  " = yes\" to the share in smb.conf on all nodes");
	registry_kept_add(s, &left.not_strict,
			  STRICT_SYNC " = no, so the loss of a node can undo even flushed writes; "
				      "cotdb check has the fix");
	write_through_end(&w);
	free(is_chosen);
}

void write_through_plan(struct setup *s, const struct registry_changes *changes)
{
	for (size_t i = 0; i < changes->n; i++)
		for (size_t k = 0; k < changes->of[i].pairs.n; k++) {
			const struct layout_pair *pair = &changes->of[i].pairs.pair[k];

			if (!is_same(pair->name, SYNC_ALWAYS) || !is_same(pair->value, "yes"))
				continue;
			texts_add(
			    &s->plan,
			    "write-through (" SYNC_ALWAYS
			    "): acknowledged writes survive the loss of a node, but each waits "
			    "for the disk: copies take about 1.5 times as long, and single small "
			    "writes 3 to 15 times "
			    "(performance.md)%s",
			    s->stage == SETUP_DONE ? "; this disconnects no client" : "");
			return;
		}
}
