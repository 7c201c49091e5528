/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * registry_continuous.c: --continuous, which makes shares continuously available (registry.h).
 *
 * Such a share always writes through, because a client need not ask for a persistent handle. So the settings for an
 * older Samba are a subset of those for 4.25, and the same command adds the rest after an upgrade. Only this option does
 * that: a plain `cotdb setup` never restarts smbd.
 */
#include "config.h"
#include "registry.h"

#include <stdlib.h>
#include "lib/samba/share_root.h"
#include "tools/check/smbd.h"

#define PERSISTENT "persistent handles"
#define AVAILABLE  "continuous availability"
#define LOCKS	   "; its clients' locks and those of NFS or local programs will ignore each other"

/* Each value is the opposite of Samba's default */
static const struct {
	const char *name;
	bool value;
	bool is_for_persistent;
} settings[] = {
	/* sync_file(), pwrite_fsync_write_done() */
	{ SYNC_ALWAYS, true, false },
	/* A durable handle with locks needs this, too (vfs_default_durable_cookie()) */
	{ POSIX_LOCKING, false, false },
	{ AVAILABLE, true, true },
};

static bool is_persistent(const struct setup *s)
{
	return s->samba_has_persistent &&
	       (s->registry.text == NULL || smb_conf_bool(&s->registry.own, 0, PERSISTENT, true));
}

void continuous_read(struct setup *s)
{
	s->samba_has_persistent = s->continuous.n > 0 && samba_has_setting(PERSISTENT);
}

bool continuous_is_persistent(const struct setup *s, const char *share)
{
	return is_persistent(s) && texts_have_name(&s->continuous, share);
}

/* smbd reads the global setting when it opens its databases (locking_init_internal(), brl_init()). An admin who has set
 * it without using it may not have restarted smbd since. */
bool continuous_needs_restart(const struct setup *s)
{
	const struct smb_conf *conf = &s->registry.effective;

	if (s->registry.text == NULL || !is_persistent(s))
		return false;
	for (size_t i = 1; i < conf->n_sections; i++)
		if (smb_conf_bool(conf, i, AVAILABLE, false))
			return !smb_conf_bool(conf, 0, PERSISTENT, false);
	return true;
}

bool continuous_explains(const struct setup *s, const char *section, const char *name,
			 const char *value)
{
	if (strcmp(name, PERSISTENT) == 0)
		return is_persistent(s) && is_same(value, "Yes");
	for (size_t i = 0; i < COUNT(settings); i++)
		if (strcmp(name, settings[i].name) == 0)
			return texts_have_name(&s->continuous, section) &&
			       is_same(value, settings[i].value ? "Yes" : "No");
	return false;
}

void continuous_global_compare(const struct setup *s, struct layout_pairs *pairs)
{
	if (is_persistent(s) && registry_setting(s, PERSISTENT, NULL) == NULL)
		layout_set(pairs, PERSISTENT, "yes");
}

struct candidate {
	struct setup *s;
	const char *share;
	bool sets_posix_locking; /* by the admin's choice */
};

/* Most of these settings also rule out durable handles or write-through, so they are refused with any Samba. They are
 * not overridden, because NFS clients or local programs may depend on them. */
static void obstacle_refuse(const char *cause, const char *value, const char *fix, void *arg)
{
	const struct candidate *c = arg;

	if (strcmp(cause, PERSISTENT) != 0 &&
	    (strcmp(cause, POSIX_LOCKING) != 0 || c->sets_posix_locking))
		setup_refuse(c->s, "[%s] cannot be continuously available with \"%s = %s\"; %s",
			     c->share, cause, value, fix);
}

static void setting_add(const struct setup *s, const char *share, const char *name,
			const char *value, struct registry_changes *changes)
{
	struct registry_change *change = registry_change_of(changes, share);

	layout_set(&change->pairs, name, value);
	change->closes_share |= !change->is_new && strcmp(name, POSIX_LOCKING) == 0;
	free(change->effect);
	change->effect = text_copy(
	    is_persistent(s) ? "gets persistent handles, which Samba calls experimental" LOCKS
			     : "writes through, but gets no persistent handles" LOCKS);
}

static void share_compare(struct setup *s, const struct smb_conf *conf, const char *share,
			  const bool *sets_posix_locking, struct registry_changes *changes)
{
	const size_t section = registry_share_named(s, conf, "--continuous", share, changes);
	const size_t in_own = samba_index_find(&s->registry.own_index, share);
	struct candidate candidate = { s, share, sets_posix_locking[section] };

	if (section == 0)
		return;
	handles_obstacles_find(conf, section, obstacle_refuse, &candidate);
	/* A persistent handle needs the same file id on all nodes (share_root.c) */
	if (is_persistent(s) && in_own != 0 &&
	    strcmp(smb_conf_text(conf, section, SHARE_ROOT_SETTING, ""), ".") == 0)
		setting_add(s, share, SHARE_ROOT_SETTING, "", changes);
	for (size_t i = 0; i < COUNT(settings); i++) {
		const bool wanted = settings[i].value;

		if ((is_persistent(s) || !settings[i].is_for_persistent) &&
		    smb_conf_bool(conf, section, settings[i].name, !wanted) != wanted)
			setting_add(s, share, settings[i].name, wanted ? "yes" : "no", changes);
	}
}

void continuous_shares_compare(struct setup *s, const struct smb_conf *conf,
			       struct registry_changes *changes)
{
	bool *sets_posix_locking =
	    s->continuous.n > 0 ? registry_choices_find(s, conf, POSIX_LOCKING) : NULL;

	for (size_t i = 0; sets_posix_locking != NULL && i < s->continuous.n; i++)
		share_compare(s, conf, s->continuous.text[i], sets_posix_locking, changes);
	free(sets_posix_locking);
}

void continuous_notes_add(struct setup *s)
{
	char *shares;

	if (s->continuous.n == 0)
		return;
	shares = texts_join(&s->continuous, "], [");
	if (is_persistent(s)) {
		texts_add(
		    &s->notes,
		    "[%s]: Samba calls persistent handles experimental; handles.md has their "
		    "limits. A client gets them from its next connection on, if it asks for "
		    "them with SMB 3. Other clients get only write-through. Linux clients "
		    "can still lose locks and updates, and need the mount options in handles.md.",
		    shares);
	} else {
		texts_add(
		    &s->notes,
		    "[%s]: acknowledged writes survive the loss of a node, but its clients "
		    "still lose their open files and locks, and may lose writes that they "
		    "have only cached. When an address moves, a Linux client can still lose a "
		    "lock unnoticed, or read old data (handles.md).",
		    shares);
		texts_add(&s->notes, "For persistent handles, %s, and run this command again.",
			  s->samba_has_persistent ? "delete \"" PERSISTENT
						    " = no\" with net conf delparm global"
						  : "upgrade to Samba 4.25 or later");
	}
	/* vfswrap_offload_write_send() never syncs, and no setting turns it off */
	texts_add(&s->notes, "Write-through does not cover copies within the server, or changes "
			     "to names and attributes. The loss of a node can undo those.");
	free(shares);
}
