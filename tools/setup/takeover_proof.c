/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover_proof.c: shows that the cluster grants what the old server has granted.
 *
 * Samba loads both configurations, and every effective setting is compared. A few differences are what makes a cluster;
 * each of them has to be exactly the expected one. No other is judged: all are refused.
 */
#include "config.h"
#include "takeover.h"

#include <stdlib.h>
#include "lib/samba/share_root.h"
#include "tools/check/smbd.h"
#include "tools/common/name.h"
#include "tools/smb_conf/compare.h"
#include "tools/smb_conf/load.h"

#define MOST_REFUSALS 20 /* for differences */

/* ---- differences ---- */

static bool adds_fileid(const struct samba_difference *d)
{
	char *wanted = takeover_with_fileid(d->before);
	bool is_so = strcmp(wanted, d->after) == 0;

	free(wanted);
	return is_so;
}

static bool adds_veto(const struct samba_difference *d, const char *name)
{
	char *wanted = registry_veto_add(d->before, name);
	bool is_so = strcmp(wanted, d->after) == 0;

	free(wanted);
	return is_so;
}

static bool hides_lock(const struct samba_difference *d)
{
	return adds_veto(d, RECLOCK_DIRECTORY) || adds_veto(d, SETUP_OLD_LOCK) ||
	       adds_veto(d, SETUP_OLD_LOCK "/" RECLOCK_DIRECTORY);
}

static bool is_new(const struct samba_difference *d)
{
	return d->before == NULL;
}

static bool is_root_only(const struct samba_difference *d)
{
	return d->after != NULL && strcmp(d->after, ".") == 0;
}

static bool is_off(const struct samba_difference *d)
{
	return is_same(d->after, "No");
}

static bool is_on(const struct samba_difference *d)
{
	return is_same(d->after, "Yes");
}

static bool is_zero(const struct samba_difference *d)
{
	return strcmp(d->after, "0") == 0;
}

static const struct {
	const char *name;
	bool (*is_expected)(const struct samba_difference *d);
	const char *change;
} cluster_changes[] = {
	{ "vfs objects", adds_fileid, "gets fileid" },
	{ "fileid:algorithm", is_new, "is set" },
	{ "getwd cache", is_off, "is turned off" },
	{ MULTICHANNEL, is_off, "is turned off" },
	{ SYNC_ALWAYS, is_on, "is turned on" },
	{ SHARE_ROOT_SETTING, is_root_only, "is set" },
	{ "veto files", hides_lock, "hides cotdb's own files" },
	{ USERSHARES, is_zero, "becomes 0" },
};
#define N_CHANGES (sizeof(cluster_changes) / sizeof(cluster_changes[0]))

/* The row of cluster_changes for that difference; N_CHANGES: none */
static size_t change_find(const struct samba_difference *d)
{
	size_t i = 0;

	while (i < N_CHANGES && !(smb_name_equal(d->name, cluster_changes[i].name) &&
				  cluster_changes[i].is_expected(d)))
		i++;
	return i;
}

bool takeover_is_cluster_change(const struct samba_difference *d)
{
	return change_find(d) < N_CHANGES;
}

struct proof {
	struct setup *s;
	bool is_live;
	struct texts changed[N_CHANGES]; /* the sections */
	size_t n_refused;
};

/* takeover_read() has put the other sections into the plan */
static bool is_taken(const struct setup *s, size_t section)
{
	for (size_t i = 0; i < s->n_shares; i++)
		if (s->share[i].old == section)
			return true;
	return false;
}

static bool is_given(const struct setup *s, const char *name)
{
	for (size_t i = 0; i < s->n_shares && s->share[i].old == 0; i++)
		if (name_equal(s->share[i].name, name))
			return true;
	return false;
}

static bool difference_accept(struct proof *p, const struct samba_difference *d)
{
	if (d->section_before == SAMBA_NO_SECTION)
		return is_given(p->s, d->section);
	if (d->section_after == SAMBA_NO_SECTION)
		return !is_taken(p->s, d->section_before);
	if (strcmp(d->name, "passdb backend") == 0)
		return strcmp(d->after, "tdbsam") == 0;
	if (strcmp(d->name, "bind interfaces only") == 0)
		return p->s->takeover.interfaces == NULL;
	if (strcmp(d->name, "username map") == 0)
		return is_same(d->after, p->s->takeover.map_copy);
	if (strcmp(d->name, "security") == 0 && p->s->takeover.is_member)
		return name_equal(d->after, "ads");
	if (strcmp(d->name, KERBEROS_METHOD) == 0 && p->s->takeover.has_new_name)
		return smb_list_has("default \"secrets only\"", d->after);
	if (takeover_leaves_out(d->name) || strcmp(d->name, SMB_SID_SETTING) == 0 ||
	    strcmp(d->name, SMB_COPIED_SETTING) == 0 || strcmp(d->name, DOMAIN_DNS_SETTING) == 0 ||
	    strcmp(d->name, NONLOCAL_SETTING) == 0 || strcmp(d->name, PER_USER_SETTING) == 0 ||
	    kinds_explain(p->s, d->section, d->name) ||
	    continuous_explains(p->s, d->section, d->name, d->after))
		return true;
	if (takeover_is_cluster_change(d))
		texts_add(&p->changed[change_find(d)], "[%s]", d->section);
	return takeover_is_cluster_change(d);
}

static void difference_judge(const struct samba_difference *d, void *arg)
{
	struct proof *p = arg;
	char *before, *after;

	if (difference_accept(p, d) || ++p->n_refused > MOST_REFUSALS)
		return;
	before = samba_value_text(d->before);
	after = samba_value_text(d->after);
	if (d->section_before == SAMBA_NO_SECTION)
		setup_refuse(p->s, "the registry %s a share [%s], which the old server has not",
			     p->is_live ? "has" : "would have", d->section);
	else if (d->section_after == SAMBA_NO_SECTION)
		setup_refuse(p->s, "the registry cannot hold a share named [%s]; rename it",
			     d->section);
	else if (p->is_live)
		setup_refuse(p->s, "\"%s\" of [%s] is %s on the old server, but %s in the registry",
			     d->name, d->section, before, after);
	else
		setup_refuse(p->s,
			     "\"%s\" of [%s] is %s, but would be %s in the registry; change it in "
			     "smb.conf, or delete it",
			     d->name, d->section, before, after);
	free(before);
	free(after);
}

static void configs_compare(struct setup *s, const struct smb_conf *old,
			    const struct smb_conf *cluster, bool is_live)
{
	struct proof p = { .s = s, .is_live = is_live };

	samba_compare(old, cluster, true, difference_judge, &p);
	if (p.n_refused > MOST_REFUSALS)
		setup_refuse(s, "%zu more settings differ", p.n_refused - MOST_REFUSALS);
	for (size_t i = 0; i < N_CHANGES; i++) {
		char *sections = texts_join(&p.changed[i], ", ");

		if (!is_live && p.changed[i].n > 0)
			texts_add(&s->plan, "unlike on the old server, \"%s\" %s in %s",
				  cluster_changes[i].name, cluster_changes[i].change, sections);
		free(sections);
		texts_free(&p.changed[i]);
	}
}

/* ---- the proofs ---- */

static void left_out_plan(struct setup *s, const struct smb_conf *old)
{
	const struct smb_section *global = &s->old.conf.sections[0];
	const char *name = smb_conf_text(old, 0, "netbios name", "");

	if (!name_equal(name, s->name))
		texts_add(&s->plan, "unlike on the old server, \"netbios name\" is %s, and not %s",
			  s->name, name);
	for (const struct smb_setting *at = global->settings; at < global->settings + global->n;
	     at++)
		if (takeover_leaves_out(at->name) && strcmp(at->name, "netbios name") != 0 &&
		    (s->takeover.interfaces == NULL || strstr(at->name, "interfaces") == NULL))
			texts_add(&s->plan, "\"%s = %s\" is not taken over: %s", at->name,
				  at->value,
				  strcmp(at->name, "bind interfaces only") == 0
				      ? "without \"interfaces\" it keeps no network out"
				      : "it is about one machine");
}

/* Whether *old is loaded, and has the sections of s->old.conf. It is the caller's until samba_config_free(). */
static bool old_load(struct setup *s, struct samba_config *old)
{
	if (!samba_load(old, local_old_conf(), SAMBA_ALL, command_change_ms()))
		setup_refuse(s, "cannot load %s: %s", local_old_conf(), old->failure);
	else if (old->conf.n_sections != s->old.conf.n_sections)
		setup_refuse(s, "%s has changed while setup was running", local_old_conf());
	else
		return true;
	return false;
}

void takeover_prove(struct setup *s, const struct smb_conf *cluster)
{
	left_out_plan(s, &s->old.all.conf);
	configs_compare(s, &s->old.all.conf, cluster, false);
}

static void live_compare(struct setup *s, const struct smb_conf *old)
{
	struct samba_config cluster;

	if (samba_load(&cluster, SMB_CONF_PATH, SAMBA_ALL, command_change_ms())) {
		struct samba_line line = { .rest = cluster.log };

		configs_compare(s, old, &cluster.conf, true);
		while (samba_line_next_variable_include(&line))
			setup_refuse(s, "[%s] has \"include = %s\", which the old server has not",
				     line.section, line.value);
	} else {
		setup_refuse(s, "cannot load the cluster's configuration: %s", cluster.failure);
	}
	samba_config_free(&cluster);
}

int takeover_prove_live(struct setup *s)
{
	struct samba_config old;
	char *all;
	int code;

	if (s->old.conf.n_sections == 0)
		return 0;
	if (old_load(s, &old))
		live_compare(s, &old.conf);
	samba_config_free(&old);
	if (s->refusals.n == 0)
		return 0;
	all = texts_join(&s->refusals, "; ");
	code = tool_fail(s->t, TOOL_EXIT_FAILED,
			 "smbd stays stopped until you correct the registry with net conf and run "
			 "this command again, or continue without --take-over: %s",
			 all);
	free(all);
	return code;
}
