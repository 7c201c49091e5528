/* SPDX-License-Identifier: GPL-3.0-or-later */
/* registry.c: reads Samba's registry, and compares it with what is wanted (registry.h) */
#include "config.h"
#include "registry.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include "lib/samba/share.h"
#include "takeover.h"
#include "tools/common/name.h"
#include "tools/common/run.h"

void registry_free(struct setup_registry *registry)
{
	samba_index_free(&registry->own_index);
	smb_conf_free(&registry->own);
	smb_conf_free(&registry->effective);
	free(registry->text);
	*registry = (struct setup_registry){ .text = NULL };
}

static bool effective_read(struct setup_registry *registry, char *why, size_t size)
{
	struct run r = run_function(
	    run_exec, (const char *const[])SMB_TESTPARM(local_cluster_conf()), command_query_ms());

	registry->text = r.output;
	registry->log = r.errors;
	if (r.failure[0] != '\0')
		(void)snprintf(why, size, "testparm failed (%s)", r.failure);
	return r.failure[0] == '\0' &&
	       smb_conf_parse(text_copy(r.output), &registry->effective) == 0;
}

/*
 * `net conf list` puts [global] first, if there is one (smbconf_reg_get_share_names()). testparm waits for it: the first
 * program that opens a registry initializes it in several transactions (regdb_init()), and a second may fail meanwhile.
 */
static bool live_read(struct setup_registry *registry, char *why, size_t size)
{
	struct run r = run_function(
	    run_exec, WORDS("net", "conf", "list", "--configfile", local_cluster_conf()),
	    command_query_ms());
	const bool is_read =
	    r.failure[0] == '\0' &&
	    smb_conf_parse(text_format("%s%s",
				       strncmp(r.output, "[global]\n", 9) == 0 ? "" : "[global]\n",
				       r.output),
			   &registry->own) == 0 &&
	    effective_read(registry, why, size);

	if (r.failure[0] != '\0')
		run_explain(&r, "net conf list", why, size);
	registry->own_index = samba_index_make(&registry->own);
	free(r.output);
	return is_read;
}

/* The usual cause is a database that waits for a node, or for the data of an earlier cluster on this filesystem */
static void unreadable_refuse(struct setup *s, const char *why)
{
	struct run r =
	    run_function(run_exec, WORDS("cotdb", "health", "--json"), command_query_ms());
	json *health = r.output != NULL ? json_tokener_parse(r.output) : NULL;
	const size_t n_before = s->refusals.n;

	FOR_EACH_IN (problem, field(health, "problems"))
		if (is_same(field_text(problem, "name", NULL), "database-lost"))
			setup_refuse(
			    s, "Samba's databases wait for data that no active node has. If an "
			       "earlier cluster has used this filesystem, restore its backup with "
			       "cotdb db restore FILE, or run cotdb accept-loss to begin without "
			       "its users and shares; then repeat this command. Otherwise see "
			       "cotdb health");
	if (s->refusals.n == n_before)
		setup_refuse(s,
			     "Samba cannot read its registry: %s; see cotdb health, or give a "
			     "longer --timeout if it is only slow",
			     why);
	json_object_put(health);
	free(r.output);
}

void registry_read(struct setup *s)
{
	char why[256] = "its text is not valid";
	const char *name;

	registry_free(&s->registry);
	progress_show(s->t, "reading", "the registry", 0, 0);
	if (!live_read(&s->registry, why, sizeof(why))) {
		registry_free(&s->registry);
		unreadable_refuse(s, why);
		return;
	}
	name = s->name[0] == '\0' ? registry_setting(s, "netbios name", "") : "";
	for (size_t i = 0; name[i] != '\0' && i + 1 < sizeof(s->name); i++)
		s->name[i] = (char)toupper((unsigned char)name[i]);
}

/* testparm leaves out what equals a default, and the registry lacks what the admin has put into smb.conf */
const char *registry_setting(const struct setup *s, const char *name, const char *dflt)
{
	const struct setup_registry *registry = &s->registry;

	if (registry->text == NULL)
		return dflt;
	return smb_conf_text(&registry->own, 0, name,
			     strcmp(name, "clustering") == 0 ||
				     strncmp(name, "idmap config", 12) == 0
				 ? dflt
				 : smb_conf_text(&registry->effective, 0, name, dflt));
}

bool samba_has_setting(const char *name)
{
	char *value = command_output(WORDS("testparm", "--suppress-prompt", "--skip-logic-checks",
					   "--parameter-name", name, "/dev/null"));
	const bool is_known = value != NULL;

	free(value);
	return is_known;
}

bool *registry_choices_find(const struct setup *s, const struct smb_conf *conf, const char *name)
{
	enum samba_origin *now = samba_origins_find(conf, s->registry.log, name);
	enum samba_origin *old = samba_origins_find(conf, s->old.all.log, name);
	bool *is_chosen = allocated(calloc(conf->n_sections + 1, sizeof(*is_chosen)));

	for (size_t i = 0; i < conf->n_sections; i++)
		is_chosen[i] = is_chosen[0] || now[i] != SAMBA_NOT_SET || old[i] != SAMBA_NOT_SET;
	free(old);
	free(now);
	return is_chosen;
}

/* The trial of a take-over on a finished cluster has only the old server's shares, as they were then */
static bool is_trial(const struct setup *s)
{
	return s->stage == SETUP_DONE && s->registry.text == NULL;
}

size_t registry_share_named(struct setup *s, const struct smb_conf *conf, const char *option,
			    const char *share, struct registry_changes *changes)
{
	const struct registry_change *change = registry_change_find(changes, share);
	const size_t section = samba_section_find(conf, share);
	char *refusal = NULL;

	if (section == 0 && is_trial(s))
		return 0;
	if (section == 0 || !share_is_for_files(conf, section) || name_equal(share, "IPC$"))
		refusal = text_format("%s %s: there is no such file share; add it with --share",
				      option, share);
	else if (samba_index_find(&s->registry.own_index, share) == 0 &&
		 (change == NULL || !change->is_new))
		refusal = text_format("[%s] is in smb.conf, not in the registry; give it the "
				      "settings there, as shares.md and handles.md say",
				      share);
	else
		return section;
	texts_add_once(&s->refusals, refusal);
	free(refusal);
	return 0;
}

void registry_kept_add(struct setup *s, struct texts *shares, const char *text)
{
	char *names = texts_join(shares, "], ["), *line = text_format("[%s]: %s", names, text);

	if (shares->n > 0 && !is_trial(s))
		kept_add_once(s, line);
	free(line);
	free(names);
	texts_free(shares);
}

char *section_text(const char *name, const struct layout_pairs *pairs, const char *between)
{
	struct texts lines = { .n = 0 };
	char *text;

	texts_add(&lines, "[%s]", name);
	for (size_t i = 0; i < pairs->n; i++)
		texts_add(&lines, "%s = %s%s", pairs->pair[i].name, pairs->pair[i].value,
			  *between == ' ' && i + 1 < pairs->n ? ";" : "");
	text = texts_join(&lines, between);
	texts_free(&lines);
	return text;
}

char *registry_changes_text(const struct registry_change *changes, size_t n)
{
	struct texts sections = { .n = 0 };
	char *text;

	for (size_t i = 0; i < n; i++) {
		text = section_text(changes[i].section, &changes[i].pairs, "\n\t");
		texts_add(&sections, "%s\n", text);
		free(text);
	}
	text = texts_join(&sections, "");
	texts_free(&sections);
	return text;
}

static char *change_key(const char *section)
{
	return name_folded(slice_of(section, strlen(section)));
}

struct registry_change *registry_change_find(struct registry_changes *changes, const char *section)
{
	char *key = change_key(section);
	json *place = json_object_object_get(changes->places, key);

	free(key);
	return place != NULL ? &changes->of[json_object_get_uint64(place)] : NULL;
}

struct registry_change *registry_change_of(struct registry_changes *changes, const char *section)
{
	struct registry_change *found = registry_change_find(changes, section);
	char *key;

	if (found != NULL)
		return found;
	if (changes->places == NULL)
		changes->places = json_object_new_object();
	changes->of = allocated(reallocarray(changes->of, changes->n + 1, sizeof(*changes->of)));
	key = change_key(section);
	add_number(changes->places, key, changes->n);
	free(key);
	changes->of[changes->n] = (struct registry_change){ .section = text_copy(section) };
	return &changes->of[changes->n++];
}

bool registry_change_has(const struct registry_change *change, const char *name)
{
	for (size_t i = 0; i < change->pairs.n; i++)
		if (smb_name_equal(change->pairs.pair[i].name, name))
			return true;
	return false;
}

void registry_changes_free(struct registry_changes *changes)
{
	for (size_t i = 0; i < changes->n; i++) {
		layout_pairs_free(&changes->of[i].pairs);
		free(changes->of[i].effect);
		free(changes->of[i].section);
	}
	free(changes->of);
	json_object_put(changes->places);
	*changes = (struct registry_changes){ .n = 0 };
}

/* The changes to an empty registry */
static void from_scratch(struct setup *s, struct registry_changes *changes)
{
	struct setup_registry live = s->registry;

	s->registry = (struct setup_registry){ .text = NULL };
	global_compare(s, GLOBAL_ALL, changes);
	shares_compare(s, changes);
	s->registry = live;
}

/* Prints what Samba makes of [global], which is the first change, and of a batch of the others. smbd, too, loads each
 * share of the registry by itself (find_service()). */
static void batch_try(struct setup *s, const struct registry_changes *changes, size_t first,
		      FILE *out)
{
	char *global = registry_changes_text(changes->of, 1);
	char *shares =
	    registry_changes_text(changes->of + first, registry_batch_size(changes, first));
	char *text = text_format("%s%s", global, shares);
	struct samba_config loaded;

	progress_show(s->t, "trying", "the new configuration", first, changes->n);
	if (!samba_load_imported(&loaded, text, command_change_ms()))
		setup_refuse(s, "a trial of the new configuration has failed: %s", loaded.failure);
	for (size_t i = first > 1; i < loaded.conf.n_sections; i++)
		samba_section_print(out, &loaded.conf.sections[i]);
	samba_config_free(&loaded);
	free(text);
	free(shares);
	free(global);
}

static void takeover_try(struct setup *s)
{
	struct registry_changes changes = { .n = 0 };
	const size_t n_refusals = s->refusals.n;
	struct smb_conf cluster;
	char *text = NULL;
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	from_scratch(s, &changes);
	for (size_t i = 1; i < changes.n && s->refusals.n == n_refusals; i += REGISTRY_BATCH)
		batch_try(s, &changes, i, out);
	text_stream_close(out);
	if (smb_conf_parse(text, &cluster) == 0 && s->refusals.n == n_refusals)
		takeover_prove(s, &cluster);
	smb_conf_free(&cluster);
	registry_changes_free(&changes);
}

static void change_plan(struct setup *s, const struct registry_change *change)
{
	struct layout_pairs set = { .n = 0 };
	char *text;

	for (size_t i = 0; i < change->pairs.n; i++)
		if (!is_same(change->pairs.pair[i].name, change->deleted))
			layout_set(&set, change->pairs.pair[i].name, change->pairs.pair[i].value);
	text = section_text(change->section, &set, " ");
	if (set.n > 0)
		texts_add(&s->plan, "registry: %s", text);
	if (change->deleted != NULL)
		texts_add(&s->plan, "registry: delete \"%s\" from [%s]", change->deleted,
			  change->section);
	if (change->effect != NULL)
		texts_add(&s->plan, "registry: as a result, [%s] %s", change->section,
			  change->effect);
	free(text);
	layout_pairs_free(&set);
}

void registry_plan(struct setup *s)
{
	struct registry_changes changes = { .n = 0 };
	struct closing closing;

	if (s->stage == SETUP_DONE && s->registry.text == NULL) {
		texts_add(&s->plan, "registry: when cotdb is active, add what is missing");
	} else {
		global_compare(s, GLOBAL_ALL, &changes);
		shares_compare(s, &changes);
	}
	for (size_t i = 0; i < changes.n; i++)
		change_plan(s, &changes.of[i]);
	write_through_plan(s, &changes);
	closing = closing_find(s, &changes);
	closing_plan(s, &closing);
	closing_free(&closing);
	sid_plan(s);
	if (s->takeover.is_conf_usable && (changes.n > 0 || s->registry.text == NULL))
		takeover_try(s);
	registry_changes_free(&changes);
}

static void earlier_shares_note(struct setup *s)
{
	const struct smb_conf *conf = &s->registry.effective;
	struct samba_index index = samba_index_make(conf);
	bool *is_asked_for = allocated(calloc(conf->n_sections + 1, sizeof(*is_asked_for)));

	for (size_t i = 0; i < s->n_shares; i++)
		is_asked_for[samba_index_find(&index, s->share[i].name)] = true;
	for (size_t i = 1; i < conf->n_sections; i++)
		if (!is_asked_for[i])
			texts_add(&s->notes,
				  "The share [%s] from an earlier setup is served too; net conf "
				  "delshare removes it.",
				  conf->sections[i].name);
	free(is_asked_for);
	samba_index_free(&index);
}

void registry_live_check(struct setup *s)
{
	struct registry_changes changes = { .n = 0 };

	global_compare(s, GLOBAL_ALL, &changes);
	shares_compare(s, &changes);
	registry_changes_free(&changes);
	if (s->stage != SETUP_DONE && s->n_shares > 0)
		earlier_shares_note(s);
}
