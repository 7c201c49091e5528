/* SPDX-License-Identifier: GPL-3.0-or-later */
/* registry.c: reads Samba's registry, and compares it with what is wanted (registry.h) */
#include "config.h"
#include "registry.h"

#include <ctype.h>
#include <stdlib.h>
#include "takeover.h"
#include "tools/common/name.h"
#include "tools/common/run.h"

void registry_free(struct setup_registry *registry)
{
	smb_conf_free(&registry->own);
	smb_conf_free(&registry->effective);
	free(registry->text);
	*registry = (struct setup_registry){ .text = NULL };
}

static bool effective_read(struct setup_registry *registry, const char *conf)
{
	struct run r =
	    run_function(run_exec, (const char *const[])SMB_TESTPARM(conf), SETUP_COMMAND_MS);

	registry->text = r.output;
	registry->log = r.errors;
	return r.failure[0] == '\0' &&
	       smb_conf_parse(text_copy(r.output), &registry->effective) == 0;
}

/* `net conf list` puts [global] first, if there is one (smbconf_reg_get_share_names()) */
static bool live_read(struct setup_registry *registry)
{
	const char *conf = local_cluster_conf();
	char *list = command_output(WORDS("net", "conf", "list", "--configfile", conf));
	bool is_read =
	    list != NULL &&
	    smb_conf_parse(
		text_format("%s%s", strncmp(list, "[global]\n", 9) == 0 ? "" : "[global]\n", list),
		&registry->own) == 0 &&
	    effective_read(registry, conf);

	free(list);
	return is_read;
}

/* The usual cause is a database that waits for a node, or for the data of an earlier cluster on this filesystem */
static void unreadable_refuse(struct setup *s)
{
	struct run r = run_function(run_exec, WORDS("cotdb", "health", "--json"), SETUP_COMMAND_MS);
	json *health = r.output != NULL ? json_tokener_parse(r.output) : NULL;
	const size_t n_before = s->refusals.n;

	FOR_EACH_IN (problem, field(health, "problems"))
		if (text_is(field_text(problem, "name", NULL), "database-lost"))
			setup_refuse(
			    s, "Samba's databases wait for data that no active node has. If an "
			       "earlier cluster has used this filesystem, restore its backup with "
			       "cotdb db restore FILE, or run cotdb accept-loss to begin without "
			       "its users and shares; then repeat this command. Otherwise see "
			       "cotdb health");
	if (s->refusals.n == n_before)
		setup_refuse(s, "Samba cannot read its registry; see cotdb health");
	json_object_put(health);
	free(r.output);
}

void registry_read(struct setup *s)
{
	const char *name;

	registry_free(&s->registry);
	if (!live_read(&s->registry)) {
		registry_free(&s->registry);
		unreadable_refuse(s);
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

int section_set(struct setup *s, const struct registry_change *change)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < change->pairs.n; i++)
		code =
		    command_change(s,
				   WORDS("net", "conf", "setparm", "--", change->section,
					 change->pairs.pair[i].name, change->pairs.pair[i].value),
				   NULL);
	return code;
}

struct registry_change *registry_change_add(struct registry_changes *changes, const char *section)
{
	changes->of = reallocarray(changes->of, changes->n + 1, sizeof(*changes->of));
	if (changes->of == NULL)
		abort();
	changes->of[changes->n] = (struct registry_change){ .section = section };
	return &changes->of[changes->n++];
}

struct registry_change *registry_change_find(struct registry_changes *changes, const char *section)
{
	for (size_t i = 0; i < changes->n; i++)
		if (name_equal(changes->of[i].section, section))
			return &changes->of[i];
	return NULL;
}

void registry_changes_free(struct registry_changes *changes)
{
	for (size_t i = 0; i < changes->n; i++)
		layout_pairs_free(&changes->of[i].pairs);
	free(changes->of);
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

static void takeover_try(struct setup *s)
{
	struct registry_changes changes = { .n = 0 };
	struct texts sections = { .n = 0 };
	char *text;

	from_scratch(s, &changes);
	for (size_t i = 0; i < changes.n; i++) {
		text = section_text(changes.of[i].section, &changes.of[i].pairs, "\n\t");
		texts_add(&sections, "%s\n", text);
		free(text);
	}
	text = texts_join(&sections, "");
	if (s->refusals.n == 0)
		takeover_prove(s, text);
	free(text);
	texts_free(&sections);
	registry_changes_free(&changes);
}

void registry_plan(struct setup *s)
{
	struct registry_changes changes = { .n = 0 };

	if (s->stage == SETUP_DONE && s->registry.text == NULL) {
		texts_add(&s->plan, "registry: when cotdb is active, add what is missing");
	} else {
		global_compare(s, GLOBAL_ALL, &changes);
		shares_compare(s, &changes);
	}
	for (size_t i = 0; i < changes.n; i++) {
		char *text = section_text(changes.of[i].section, &changes.of[i].pairs, " ");

		texts_add(&s->plan, "registry: %s", text);
		if (changes.of[i].effect != NULL)
			texts_add(&s->plan, "registry: as a result, [%s] %s", changes.of[i].section,
				  changes.of[i].effect);
		free(text);
	}
	if (s->old.n_sections > 0 && (changes.n > 0 || s->registry.text == NULL) &&
	    s->refusals.n == 0)
		takeover_try(s);
	registry_changes_free(&changes);
}

void registry_live_check(struct setup *s)
{
	struct registry_changes changes = { .n = 0 };
	const struct smb_conf *conf = &s->registry.effective;

	global_compare(s, GLOBAL_ALL, &changes);
	shares_compare(s, &changes);
	registry_changes_free(&changes);
	for (size_t i = 1; i < conf->n_sections && s->stage != SETUP_DONE; i++) {
		bool is_asked_for = s->n_shares == 0;

		for (size_t k = 0; k < s->n_shares; k++)
			is_asked_for |= name_equal(conf->sections[i].name, s->share[k].name);
		if (!is_asked_for)
			texts_add(&s->notes,
				  "The share [%s] from an earlier setup is served too; net conf "
				  "delshare removes it.",
				  conf->sections[i].name);
	}
}
