/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * registry_kinds.c: makes each new share, and each one that the admin names, either SMB-only or mixed (registry.h).
 * check/share_kind.c says why. Any other share keeps its locking, because local programs may rely on it.
 */
#include "config.h"
#include "registry.h"

#include <stdlib.h>
#include "lib/samba/share.h"
#include "tools/check/place.h"
#include "tools/check/smbd.h"
#include "tools/common/name.h"

#define DURABLE "durable handles"

/* What is decided for a section */
struct choice {
	enum share_kind named; /* by an option; SHARE_UNDECIDED: by none */
	bool is_fresh;	       /* it is new, and not from an old server */
};

static enum share_kind kind_named(const struct setup *s, const char *share)
{
	if (texts_have_name(&s->mixed, share))
		return SHARE_MIXED;
	return texts_have_name(&s->smb_only, share) || texts_have_name(&s->continuous, share)
		   ? SHARE_SMB_ONLY
		   : SHARE_UNDECIDED;
}

bool kinds_explain(const struct setup *s, const char *section, const char *name)
{
	return kind_named(s, section) != SHARE_UNDECIDED &&
	       (strcmp(name, POSIX_LOCKING) == 0 || strcmp(name, OPLOCKS) == 0);
}

static bool has_settings_of(const struct smb_conf *conf, size_t section, enum share_kind kind)
{
	return smb_conf_bool(conf, section, POSIX_LOCKING, true) == (kind == SHARE_MIXED) &&
	       smb_conf_bool(conf, section, OPLOCKS, true) != (kind == SHARE_MIXED);
}

/* Each login makes a copy of [homes], which neither a reload nor close-share ends (lp_add_home(), lp_killunused()) */
bool kinds_need_restart(const struct setup *s)
{
	const struct smb_conf *conf = &s->registry.effective;
	const enum share_kind kind = kind_named(s, "homes");
	const size_t section = kind != SHARE_UNDECIDED ? samba_section_find(conf, "homes") : 0;

	if (section == 0 || has_settings_of(conf, section, kind))
		return false;
	return !texts_have_name(&s->continuous, "homes") ||
	       texts_have_name(&s->smb_only, "homes") ||
	       smb_conf_bool(conf, section, POSIX_LOCKING, true);
}

/* ---- who else uses a share's files ---- */

struct search {
	const struct cib *cib;
	const struct smb_conf *conf;
	const struct choice *choices;
};

static bool is_default_wanted(const struct choice *c)
{
	return c->is_fresh && c->named == SHARE_UNDECIDED;
}

/* Whether it is a share whose kind this run leaves as it is. One that is unavailable now may be opened again. */
static bool keeps_kind(const struct search *q, size_t section)
{
	const struct choice *c = &q->choices[section];

	return !c->is_fresh && c->named == SHARE_UNDECIDED && share_is_for_files(q->conf, section);
}

static bool stays_smb_only(const struct search *q, size_t section)
{
	return keeps_kind(q, section) && share_kind_of(q->conf, section) == SHARE_SMB_ONLY;
}

static bool has_posix_locks(const struct search *q, size_t section)
{
	return q->choices[section].named == SHARE_MIXED ||
	       (keeps_kind(q, section) && !stays_smb_only(q, section));
}

/* Takes the text */
static void cause_set(json *causes, size_t section, char *text)
{
	json_object_array_put_idx(causes, section, json_object_new_string(text));
	free(text);
}

static const char *cause_of(json *found, const char *list, size_t section)
{
	json *causes = field(found, list);

	return causes != nullptr
		   ? json_object_get_string(json_object_array_get_idx(causes, section))
		   : nullptr;
}

/* A share that becomes mixed passes that on to the new shares that it overlaps */
static void overlaps_follow(const struct search *q, char *const *places, json *causes)
{
	const size_t n = q->conf->n_sections;
	size_t *mixed = allocated(calloc(n, sizeof(*mixed))), n_mixed = 0;

	for (size_t i = 1; i < n; i++)
		if (has_posix_locks(q, i) || json_object_array_get_idx(causes, i) != nullptr)
			mixed[n_mixed++] = i;
	for (size_t k = 0; k < n_mixed; k++)
		for (size_t i = 1; i < n; i++) {
			if (!is_default_wanted(&q->choices[i]) ||
			    json_object_array_get_idx(causes, i) != nullptr ||
			    !places_overlap(places[i], places[mixed[k]]))
				continue;
			cause_set(causes, i,
				  text_format("it overlaps [%s], which has POSIX locks",
					      q->conf->sections[mixed[k]].name));
			mixed[n_mixed++] = i;
		}
	free(mixed);
}

/* For each named share, one of the other kind that reaches the same files */
static void neighbours_find(const struct search *q, char *const *places, json *neighbours)
{
	for (size_t i = 1; i < q->conf->n_sections; i++) {
		const enum share_kind kind = q->choices[i].named;

		for (size_t k = 1; kind != SHARE_UNDECIDED && k < q->conf->n_sections; k++)
			if ((kind == SHARE_MIXED ? stays_smb_only(q, k) : has_posix_locks(q, k)) &&
			    places_overlap(places[i], places[k]))
				cause_set(neighbours, i, text_copy(q->conf->sections[k].name));
	}
}

/* In a child, since it looks into filesystems. Prints three lists by section: "exports" has an export that the share
 * overlaps, "neighbours" such a share of the other kind, and "mixed" the reason why a new share is mixed by default. */
static int users_print(const void *arg)
{
	const struct search *q = arg;
	char **places = allocated(calloc(q->conf->n_sections, sizeof(*places)));
	json *found = json_object_new_object();
	json *exported = add_list(found, "exports"), *mixed = add_list(found, "mixed");
	char path[PATH_MAX], real[PATH_MAX];
	struct nfs_places exports;
	struct mounts mounts;

	if (mounts_read_details(MOUNT_DETAILS_PATH, &mounts) != 0)
		return EXIT_FAILURE;
	exports = nfs_places_find(q->cib, &mounts, command_query_ms());
	add_bool(found, "knows_exports", exports.is_complete);
	for (size_t i = 1; i < q->conf->n_sections; i++) {
		const struct choice *c = &q->choices[i];
		const char *export = nullptr;

		places[i] = place_of_share(&mounts, q->conf, i);
		if (c->is_fresh || c->named == SHARE_SMB_ONLY)
			export = nfs_places_overlap(&exports, places[i]);
		if (export != nullptr)
			cause_set(exported, i, text_copy(export));
		if (!is_default_wanted(c))
			continue;
		(void)share_path(q->conf, i, path);
		if (export != nullptr)
			cause_set(mixed, i, text_format("it overlaps the NFS export %s", export));
		else if (strncmp(place_mount_of(&mounts, path, real)->type, "nfs", 3) == 0)
			cause_set(mixed, i, text_copy("it is on an NFS mount"));
	}
	overlaps_follow(q, places, mixed);
	neighbours_find(q, places, add_list(found, "neighbours"));
	nfs_places_free(&exports);
	text_list_free(places, q->conf->n_sections);
	mounts_free(&mounts);
	return fputs(json_object_to_json_string(found), stdout) < 0;
}

/* ---- the settings ---- */

/* A new share gets the setting that makes its kind even if [global] has it, so that the kind outlasts a change there */
static void settings_add(const struct smb_conf *conf, size_t section, enum share_kind kind,
			 bool is_named, struct registry_changes *changes)
{
	const char *name = conf->sections[section].name;
	struct registry_change *change = registry_change_find(changes, name);
	const bool is_new = change != nullptr && change->is_new, is_mixed = kind == SHARE_MIXED;
	const bool has_leases = smb_conf_bool(conf, section, OPLOCKS, true);

	if (!is_new && has_settings_of(conf, section, kind))
		return;
	change = registry_change_of(changes, name);
	change->closes_share = !is_new;
	layout_set(&change->pairs, POSIX_LOCKING, is_mixed ? "yes" : "no");
	if (is_mixed || (is_named && !has_leases))
		layout_set(&change->pairs, OPLOCKS, is_mixed ? "no" : "yes");
	/* A closed share's durable handles would come back with their leases, and with locks that the kernel lacks
	 * (vfs_default_durable_reconnect()) */
	if (!is_new && is_mixed)
		layout_set(&change->pairs, DURABLE, "no");
	else if (!is_new && !has_leases && !smb_conf_bool(conf, section, DURABLE, true))
		layout_set(&change->pairs, DURABLE, "yes");
}

/* Whether the admin has prepared all shares for other programs */
static bool is_global_mixed(const struct setup *s, const struct smb_conf *conf)
{
	bool *is_chosen = registry_choices_find(s, conf, POSIX_LOCKING);
	const bool is_mixed = smb_conf_bool(conf, 0, POSIX_LOCKING, true) &&
			      (is_chosen[0] || !smb_conf_bool(conf, 0, OPLOCKS, true) ||
			       smb_conf_bool(conf, 0, "kernel oplocks", false));

	free(is_chosen);
	return is_mixed;
}

static void default_add(struct setup *s, const struct smb_conf *conf, size_t section,
			const char *cause, bool knows_exports, struct registry_changes *changes)
{
	const char *name = conf->sections[section].name;
	struct registry_change *change;

	if (cause == nullptr && !knows_exports) {
		setup_refuse(s,
			     "setup cannot tell whether NFS clients use the files of [%s]; see "
			     "cotdb check, or name its kind with --smb-only or --mixed",
			     name);
		return;
	}
	settings_add(conf, section, cause != nullptr ? SHARE_MIXED : SHARE_SMB_ONLY, false,
		     changes);
	change = registry_change_of(changes, name);
	free(change->effect);
	change->effect =
	    cause != nullptr
		? text_format("is mixed, because %s: it has no leases or durable handles", cause)
		: text_copy("is for SMB alone; if NFS clients or local programs use its files, "
			    "add --mixed and its name");
}

static void named_add(struct setup *s, const struct smb_conf *conf, size_t section,
		      const char *export, struct registry_changes *changes)
{
	const char *name = conf->sections[section].name;
	const enum share_kind kind = kind_named(s, name);
	struct registry_change *change;

	if (kind == SHARE_SMB_ONLY && export != nullptr)
		setup_refuse(s,
			     "[%s] cannot be for SMB alone, because it overlaps the NFS export %s, "
			     "whose clients would not see its locks; remove that export first, or "
			     "use --mixed",
			     name, export);
	else if (kind == SHARE_MIXED && share_is_time_machine(conf, section))
		setup_refuse(
		    s,
		    "[%s] cannot be mixed, because \"fruit:time machine\" turns POSIX locks "
		    "off",
		    name);
	else if (kind == SHARE_MIXED || texts_have_name(&s->smb_only, name))
		settings_add(conf, section, kind, true, changes);
	change = registry_change_find(changes, name);
	if (change == nullptr || change->effect != nullptr || has_settings_of(conf, section, kind))
		return;
	change->effect = text_copy(
	    kind == SHARE_MIXED
		? "is mixed: its clients cache nothing, and lose their open files at each move"
		: "is for SMB alone: NFS clients and local programs do not see its locks");
}

/* neighbour may be nullptr */
static void neighbour_name(struct setup *s, const char *share, const char *neighbour)
{
	struct texts names = {};
	char *text;

	if (neighbour == nullptr)
		return;
	if (kind_named(s, share) == SHARE_MIXED) {
		setup_refuse(
		    s,
		    "[%1$s] overlaps [%2$s], which is for SMB alone, so other programs would "
		    "not see the locks of that share's clients; add --mixed %2$s, or "
		    "--smb-only %2$s if its clients never use the files of [%1$s]",
		    share, neighbour);
		return;
	}
	texts_add(&names, "%s", neighbour);
	text =
	    text_format("it has POSIX locks, and overlaps [%1$s]; local programs must not use the "
			"files of [%1$s], because they do not see its locks",
			share);
	registry_kept_add(s, &names, text);
	free(text);
}

/* The caller frees the result */
static struct choice *choices_find(struct setup *s, const struct smb_conf *conf,
				   struct registry_changes *changes)
{
	struct choice *choices = allocated(calloc(conf->n_sections, sizeof(*choices)));
	const struct {
		const char *option;
		const struct texts *shares;
	} options[] = { { "--smb-only", &s->smb_only },
			{ "--mixed", &s->mixed },
			{ "--continuous", &s->continuous } };

	for (const struct setup_share *share = s->share; share < s->share + s->n_shares; share++) {
		const struct registry_change *change = registry_change_find(changes, share->name);

		if (share->old == 0 && change != nullptr && change->is_new)
			choices[samba_section_find(conf, share->name)].is_fresh = true;
	}
	for (size_t i = 0; i < COUNT(options); i++)
		for (size_t k = 0; k < options[i].shares->n; k++) {
			const char *name = options[i].shares->text[k];

			choices[registry_share_named(s, conf, options[i].option, name, changes)]
			    .named = kind_named(s, name);
		}
	return choices;
}

void kinds_compare(struct setup *s, const struct smb_conf *conf, struct registry_changes *changes)
{
	struct choice *choices = choices_find(s, conf, changes);
	const char *by_global = nullptr;
	struct texts undecided = {};
	json *found = nullptr;
	bool has_work = false;

	for (size_t i = 1; i < conf->n_sections; i++)
		has_work |= choices[i].is_fresh || choices[i].named != SHARE_UNDECIDED;
	if (has_work) {
		found = command_json(users_print, &(struct search){ s->cib, conf, choices });
		by_global =
		    is_global_mixed(s, conf) ? "[global] is set up for other programs" : nullptr;
	}
	if (has_work && found == nullptr)
		setup_refuse(s,
			     "the shares' directories do not answer; see whether their filesystem "
			     "works, or give a longer --timeout");
	for (size_t i = 1; i < conf->n_sections && (!has_work || found != nullptr); i++) {
		const char *cause = cause_of(found, "mixed", i);

		neighbour_name(s, conf->sections[i].name, cause_of(found, "neighbours", i));
		if (choices[i].named != SHARE_UNDECIDED)
			named_add(s, conf, i, cause_of(found, "exports", i), changes);
		else if (choices[i].is_fresh)
			default_add(s, conf, i, cause != nullptr ? cause : by_global,
				    field_bool(found, "knows_exports", false), changes);
		else if (share_lacks_kind(conf, i))
			texts_add(&undecided, "%s", conf->sections[i].name);
	}
	registry_kept_add(
	    s, &undecided,
	    "with both leases and POSIX locks, a move loses open files that have locks. Do NFS "
	    "clients or local programs use these files? If not, add --smb-only SHARE to cotdb "
	    "setup, and otherwise --mixed SHARE (shares.md); --yes does not decide this");
	json_object_put(found);
	free(choices);
}
