/* SPDX-License-Identifier: GPL-3.0-or-later */
/* registry_shares.c: the shares that were asked for (registry.h). One that exists never gets more access. */
#include "config.h"
#include "registry.h"

#include <stdlib.h>
#include "lib/samba/share_root.h"
#include "takeover.h"
#include "tools/check/smbd.h"
#include "tools/common/name.h"
#include "tools/smb_conf/load.h"

#define VETO "veto files"

/* Samba takes off quotes only if they enclose the whole value (lpcfg_substituted_string()) */
char *registry_veto_add(const char *list, const char *name)
{
	size_t len = strlen(list);

	if (len >= 2 && list[0] == '"' && strchr(list + 1, '"') == list + len - 1) {
		list++;
		len -= 2;
	}
	return text_format("%.*s%s%s/", (int)len, list, len > 0 && list[len - 1] == '/' ? "" : "/",
			   name);
}

static bool veto_has(const char *list, const char *name)
{
	char *entry = text_format("/%s/", name);
	const bool has = strstr(list, entry) != NULL;

	free(entry);
	return has;
}

/* The mode of the lock's directory is not enough: whoever may write to its parent can rename it, and admin users are
 * root. A share's list replaces that of [global]. */
static void lock_hide(const char *list, const char *name, struct layout_pairs *pairs)
{
	char *longer = registry_veto_add(list, name);

	layout_set(pairs, VETO, longer);
	free(longer);
}

/* NULL: the share need not hide anything. The path of an "msdfs proxy" is empty. */
static const char *lock_veto(const struct setup *s, const struct setup_share *share)
{
	return share->is_homes || share->path[0] == '\0' ? NULL : storage_lock_veto(s, share->path);
}

static void share_settings(const struct setup *s, const struct setup_share *share,
			   const struct smb_conf *now, bool is_root_local,
			   struct layout_pairs *pairs)
{
	const char *list = smb_conf_text(now, 0, VETO, "");
	const char *lock = lock_veto(s, share);

	layout_samba_share(pairs, share->path, is_root_local);
	if (share->old != 0) {
		takeover_settings(s, share->old, pairs);
		list = smb_conf_text(&s->old.conf, share->old, VETO, list);
	}
	if (lock != NULL)
		lock_hide(list, lock, pairs);
}

/* The sections of `now` are also the first sections that `then` describes */
static void local_roots_check(struct setup *s, const struct smb_conf *now,
			      const struct share_roots *then)
{
	struct share_roots *roots = allocated(share_roots_new(now, &s->mounts));

	for (size_t i = 1; i < now->n_sections; i++) {
		struct share_root_verdict verdict;

		if (!smb_list_has(smb_conf_text(now, i, SHARE_ROOT_SETTING, ""), "."))
			continue;
		verdict = share_root_judge(then, i);
		if (verdict.risk > share_root_judge(roots, i).risk)
			setup_refuse(s,
				     "a new share makes " SHARE_ROOT_SETTING
				     " unsafe for the root of [%s]: %s; "
				     "remove that setting first, with net conf delparm",
				     now->sections[i].name, verdict.why);
	}
	share_roots_free(roots);
}

/* The n missing shares are the last sections of `then`. One that is taken over grants no more than it did before. */
static void acls_check(struct setup *s, const struct smb_conf *then,
		       const struct setup_share *const *missing, size_t n)
{
	size_t *bypassed = allocated(share_acls_find_bypassed(then, &s->mounts));

	for (size_t i = 0; i < n; i++) {
		const size_t other = bypassed[then->n_sections - n + i];

		if (other != 0 && missing[i]->old == 0)
			setup_refuse(s,
				     "the share [%s] would let all users past the Windows ACLs of "
				     "[%s]; choose another directory, or make the share with an "
				     "empty one, give it the same 'vfs objects' and 'acl_xattr:' "
				     "settings, and only then change its path",
				     missing[i]->name, then->sections[other].name);
	}
	free(bypassed);
}

static void existing_compare(struct setup *s, const struct setup_share *share,
			     const struct smb_conf *now, size_t section,
			     struct registry_changes *changes)
{
	const struct smb_conf *own = &s->registry.own;
	const size_t in_own = samba_index_find(&s->registry.own_index, share->name);
	const char *path = smb_conf_text(now, section, "path", "");
	const char *vetoed = smb_conf_text(now, section, VETO, "");
	const char *lock = lock_veto(s, share);
	struct layout_pairs wanted = { .n = 0 }, missing = { .n = 0 };

	share_settings(s, share, now, false, &wanted);
	for (const struct layout_pair *w = wanted.pair; w < wanted.pair + wanted.n; w++) {
		const char *value = smb_conf_text(in_own != 0 ? own : now,
						  in_own != 0 ? in_own : section, w->name, NULL);
		char *line;

		if (strcmp(w->name, "path") == 0 && strcmp(path, w->value) == 0)
			continue;
		if (strcmp(w->name, "path") == 0 && path[0] == '\0' && in_own != 0) {
			layout_set(&missing, "path", w->value);
		} else if (strcmp(w->name, "path") == 0) {
			setup_refuse(
			    s, "the share [%s] has the path %s already; change it with net conf",
			    share->name, path);
		} else if (strcmp(w->name, VETO) == 0 && in_own != 0 && lock != NULL &&
			   !veto_has(vetoed, lock)) {
			lock_hide(vetoed, lock, &missing);
		} else if (value == NULL || !name_equal(value, w->value)) {
			line =
			    value != NULL
				? text_format("registry: [%s] %s = %s", share->name, w->name, value)
				: text_format("registry: [%s] has no %s", share->name, w->name);
			kept_add_once(s, line);
			free(line);
		}
	}
	for (size_t i = 0; i < missing.n; i++)
		layout_set(&registry_change_of(changes, share->name)->pairs, missing.pair[i].name,
			   missing.pair[i].value);
	layout_pairs_free(&missing);
	layout_pairs_free(&wanted);
}

/* smbd's current configuration; for an empty registry, only the [global] that it will get. The caller frees the
 * result. */
static char *present_text(const struct setup *s, const struct registry_changes *changes)
{
	if (s->registry.text != NULL)
		return text_copy(s->registry.text);
	return section_text("global",
			    changes->n > 0 ? &changes->of->pairs : &(struct layout_pairs){ .n = 0 },
			    "\n\t");
}

/* The settings for locks and writes. conf has the shares that changes adds, too. */
static void protections_compare(struct setup *s, const struct smb_conf *conf,
				struct registry_changes *changes)
{
	continuous_shares_compare(s, conf, changes);
	kinds_compare(s, conf, changes);
	write_through_compare(s, conf, changes);
}

/* Whether a root may be local depends on all other shares */
static void missing_add(struct setup *s, const struct smb_conf *now, const char *now_text,
			const struct setup_share *const *missing, size_t n,
			struct registry_changes *changes)
{
	struct texts all = { .n = 0 };
	struct share_roots *roots;
	struct smb_conf then;

	texts_add(&all, "%s", now_text);
	for (size_t i = 0; i < n; i++) {
		struct layout_pairs pairs = { .n = 0 };
		char *text;

		share_settings(s, missing[i], now, false, &pairs);
		text = section_text(missing[i]->name, &pairs, "\n\t");
		texts_add(&all, "%s", text);
		free(text);
		layout_pairs_free(&pairs);
	}
	if (smb_conf_parse(texts_join(&all, "\n"), &then) != 0)
		abort();
	closing_disregard(&then);
	roots = allocated(share_roots_new(&then, &s->mounts));
	local_roots_check(s, now, roots);
	acls_check(s, &then, missing, n);
	for (size_t i = 0; i < n; i++) {
		struct registry_change *change = registry_change_of(changes, missing[i]->name);

		change->is_new = true;
		share_settings(s, missing[i], now,
			       share_root_judge(roots, now->n_sections + i).risk ==
				       SHARE_ROOT_HARMLESS &&
				   !continuous_is_persistent(s, missing[i]->name),
			       &change->pairs);
	}
	protections_compare(s, &then, changes);
	share_roots_free(roots);
	smb_conf_free(&then);
	texts_free(&all);
}

void shares_compare(struct setup *s, struct registry_changes *changes)
{
	const struct setup_share *missing[SETUP_MOST];
	char *text = present_text(s, changes);
	struct samba_index index;
	struct smb_conf now;
	size_t n = 0;

	if (smb_conf_parse(text_copy(text), &now) != 0)
		abort();
	closing_disregard(&now);
	index = samba_index_make(&now);
	for (const struct setup_share *share = s->share; share < s->share + s->n_shares; share++) {
		size_t section = samba_index_find(&index, share->name);

		if (section == 0)
			missing[n++] = share;
		else
			existing_compare(s, share, &now, section, changes);
	}
	if (n > 0 && s->stage != SETUP_NEW)
		storage_dependency_check(s);
	if (n > 0)
		missing_add(s, &now, text, missing, n, changes);
	else
		protections_compare(s, &now, changes);
	samba_index_free(&index);
	smb_conf_free(&now);
	free(text);
}

int registry_write_shares(struct setup *s)
{
	struct registry_changes changes = { .n = 0 };
	struct closing closing;
	int code = 0;

	shares_compare(s, &changes);
	closing = closing_find(s, &changes);
	for (size_t i = 0; i < changes.n; i++)
		s->changes_shares |= !changes.of[i].is_new;
	if (s->refusals.n > 0)
		code = tool_fail(s->t, TOOL_EXIT_FAILED, "%s", s->refusals.text[0]);
	if (code == 0 && changes.n > 0 && s->takeover.has_served)
		code = takeover_share_permissions(s);
	if (code == 0 && changes.n > 0 && (code = closing_begin(s, &closing)) == 0)
		code = registry_changes_write(s, &changes);
	if (code == 0)
		code = closing_end(s, &closing);
	if (code == 0 && changes.n == 1)
		report_step(s, "the share [%s] is in the registry", changes.of->section);
	else if (code == 0 && changes.n > 1)
		report_step(s, "%zu shares are in the registry", changes.n);
	closing_free(&closing);
	registry_changes_free(&changes);
	return code;
}
