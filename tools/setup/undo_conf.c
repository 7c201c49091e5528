/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * undo_conf.c: the smb.conf with which a server that was taken over goes on alone (undo.h).
 *
 * If the cluster's configuration is still what the take-over has made, that is the old file, with its comments. Otherwise
 * it is a new one: the cluster's settings and shares, and from the old file what was about the machine or was left out.
 * Samba loads it, and every effective setting is compared with the cluster's, as for the take-over. But the way back must
 * stay open, so a difference is no refusal: the share is made unavailable, and the plan says why.
 */
#include "config.h"
#include "undo.h"

#include <stdlib.h>
#include "tools/check/smbd.h"
#include "tools/common/name.h"
#include "tools/smb_conf/obstacles.h"

struct way_back {
	struct setup *s;
	const struct smb_conf *cluster;
	struct samba_index index; /* of the cluster's shares */
	struct smb_conf defaults;
	bool has_joined; /* the cluster is in a domain, and the old server is not in that one */
	bool has_changed;
	bool *is_closed;		 /* by the cluster's sections; [global] closes all */
	enum samba_origin *sync_origins; /* of "sync always", by the cluster's sections */
	struct texts *lost;
};

/* ---- where each setting comes from ---- */

bool undo_conf_has_same(const struct setup *s, const struct smb_conf *cluster, const char *name)
{
	const char *old = smb_conf_text(&s->old.all.conf, 0, name, "");

	return old[0] != '\0' && name_equal(old, smb_conf_text(cluster, 0, name, ""));
}

/* "idmap config" is not among these: it goes with the id mappings, and with the gids of groups */
static bool is_of_domain(const char *name)
{
	return smb_list_has_exactly("realm security workgroup \"server role\"", name);
}

/* Whether the old server's own value counts, and not the cluster's */
static bool is_old_servers(const struct way_back *b, const char *name)
{
	if (strcmp(name, KERBEROS_METHOD) == 0 && undo_conf_has_same(b->s, b->cluster, "realm"))
		return !b->s->undo.is_same_member;
	return takeover_leaves_out(name) || (b->has_joined && is_of_domain(name));
}

static bool is_dropped(const char *name)
{
	return smb_list_has_exactly(
	    "include copy clustering \"config backend\" \"registry shares\" " SMB_SID_SETTING
	    " \"" SMB_COPIED_SETTING "\" \"" NONLOCAL_SETTING "\" \"" PER_USER_SETTING
	    "\" \"" DOMAIN_DNS_SETTING "\" \"" CLOSED_SETTING "\"",
	    name);
}

/* ---- whether anything has changed ---- */

static bool is_same_map(const struct setup *s, const char *copy)
{
	char *before = takeover_map_text(s), *now = file_text(copy);
	const bool is_equal = now != NULL && strcmp(before != NULL ? before : "", now) == 0;

	free(now);
	free(before);
	return is_equal;
}

/* The take-over turns usershares off only if there are some */
static bool has_usershares(const struct setup *s)
{
	struct texts names = { .n = 0 };
	bool has_any;

	takeover_usershares_list(&s->old.all.conf, &names);
	has_any = names.n > 0;
	texts_free(&names);
	return has_any;
}

static void change_note(const struct samba_difference *d, void *arg)
{
	struct way_back *b = arg;

	if (d->section_after == SAMBA_NO_SECTION)
		b->has_changed |= !takeover_has_left_out(b->s, b->cluster, d->section_before);
	else if (d->section_before == SAMBA_NO_SECTION)
		b->has_changed = true;
	else if (strcmp(d->name, "username map") == 0)
		b->has_changed |= !is_same_map(b->s, d->after);
	else if (strcmp(d->name, USERSHARES) == 0 && !has_usershares(b->s))
		b->has_changed = true;
	else
		b->has_changed |= !is_old_servers(b, d->name) && !is_dropped(d->name) &&
				  !takeover_is_cluster_change(d);
}

/* ---- the new file ---- */

static bool is_default(const struct way_back *b, const struct smb_setting *at)
{
	return is_same(smb_conf_text(&b->defaults, 0, at->name, NULL), at->value);
}

/* "printing" resets the print commands, so it has to come before them (handle_printing()) */
static void settings_print(const struct way_back *b, FILE *out, const struct smb_conf *conf,
			   size_t section)
{
	const struct smb_section *own = &conf->sections[section];
	const bool is_old = conf != b->cluster;

	for (int is_first = 1; is_first >= 0; is_first--)
		for (const struct smb_setting *at = own->settings; at < own->settings + own->n;
		     at++)
			if ((strcmp(at->name, "printing") == 0) == is_first &&
			    !is_dropped(at->name) &&
			    (section > 0 ||
			     (is_old_servers(b, at->name) == is_old && !is_default(b, at))))
				fprintf(out, "\t%s = %s\n", at->name, at->value);
	/* testparm omits the default, but a later take-over has to find the admin's choice */
	if (!is_old && b->sync_origins[section] != SAMBA_NOT_SET &&
	    !smb_conf_bool(conf, 0, SYNC_ALWAYS, false) &&
	    !smb_conf_bool(conf, section, SYNC_ALWAYS, false))
		fputs("\t" SYNC_ALWAYS " = no\n", out);
}

/* The caller frees the result */
static char *text_make(const struct way_back *b)
{
	const struct smb_conf *old = &b->s->old.conf;
	char *text = NULL;
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	fputs("# The settings and shares that the cluster had when it was undone\n[global]\n", out);
	settings_print(b, out, b->cluster, 0);
	settings_print(b, out, old, 0);
	for (size_t i = 1; i < b->cluster->n_sections; i++) {
		fprintf(out, "\n[%s]\n", b->cluster->sections[i].name);
		settings_print(b, out, b->cluster, i);
		if (b->is_closed[0] || b->is_closed[i])
			fputs("\tavailable = no\n", out);
	}
	for (size_t i = 1; i < old->n_sections; i++) {
		if (samba_index_find(&b->index, old->sections[i].name) != 0 ||
		    !takeover_has_left_out(b->s, b->cluster, i))
			continue;
		fprintf(out, "\n[%s]\n", old->sections[i].name);
		settings_print(b, out, old, i);
	}
	text_stream_close(out);
	return text;
}

/* ---- its proof ---- */

static void share_close(struct way_back *b, const char *share, const char *setting, const char *why)
{
	const size_t section = samba_index_find(&b->index, share);

	b->is_closed[section] = true;
	texts_add(b->lost, "\"%s\" of [%s] %s; %s \"available = no\" until you have corrected that",
		  setting, share, why, section > 0 ? "that share gets" : "all shares get");
}

static void obstacle_close(const struct samba_obstacle *o, void *arg)
{
	char *why = text_format("%s, and is not carried back", o->why);

	if (!name_equal(o->section, "IPC$"))
		share_close(arg, o->section, o->name, why);
	free(why);
}

static void difference_close(const struct samba_difference *d, void *arg)
{
	struct way_back *b = arg;

	if (d->section_after == SAMBA_NO_SECTION)
		texts_add(b->lost, "smb.conf cannot hold a share named [%s]", d->section);
	else if (d->name != NULL && !is_old_servers(b, d->name) && !is_dropped(d->name) &&
		 !(strcmp(d->name, "available") == 0 && is_same(d->after, "No")))
		share_close(b, d->section, d->name, "would have another value in smb.conf");
}

/* The caller frees the result. NULL: there is a refusal. */
static char *text_prove(struct way_back *b, const struct samba_config *cluster)
{
	struct samba_config loaded;
	char *text;

	samba_obstacles_find(cluster, smb_conf_text(&b->s->old.all.conf, 0, "netbios name", ""),
			     obstacle_close, b);
	text = text_make(b);
	if (samba_load_text(&loaded, text, false, command_change_ms()))
		samba_compare(b->cluster, &loaded.conf, false, difference_close, b);
	else
		setup_refuse(
		    b->s,
		    "%s: Samba cannot load the cluster's settings from a file: %s" UNDO_BY_HAND,
		    b->s->node, loaded.failure);
	free(text);
	text = loaded.failure == NULL ? text_make(b) : NULL;
	samba_config_free(&loaded);
	return text;
}

/* What only a new file has to do without */
static void omissions_name(const struct way_back *b)
{
	const struct smb_conf *old = &b->s->old.all.conf;
	const char *map = smb_conf_text(b->cluster, 0, "username map", "");

	for (size_t i = 1; i < old->n_sections; i++)
		if (samba_index_find(&b->index, old->sections[i].name) == 0 &&
		    !takeover_has_left_out(b->s, b->cluster, i))
			texts_add(b->lost,
				  "[%s] of the old smb.conf is left out, because the cluster does "
				  "not have it",
				  old->sections[i].name);
	if (is_same(smb_conf_text(b->cluster, 0, USERSHARES, "0"), "0") &&
	    !is_same(smb_conf_text(old, 0, USERSHARES, "0"), "0"))
		texts_add(b->lost, "usershares stay off, as in the cluster");
	if (strstr(map, "/" SETUP_MAP) != NULL)
		texts_add(b->lost, "the username map stays in %s, so keep that file", map);
}

static void losses_name(const struct way_back *b)
{
	if (b->has_joined)
		texts_add(b->lost,
			  "the membership of %s is not carried back. Its users cannot log in until "
			  "the old server joins it; they then have the same ids",
			  smb_conf_text(b->cluster, 0, "realm", ""));
	if (samba_binds_interfaces(b->cluster))
		texts_add(b->lost, "\"interfaces = %s\" is not carried back: %s",
			  smb_conf_text(b->cluster, 0, "interfaces", ""),
			  samba_binds_interfaces(&b->s->old.conf)
			      ? "the old server's own list counts again"
			      : "the old server listens on all interfaces");
}

char *undo_conf_make(struct setup *s, const struct samba_config *cluster, struct texts *lost)
{
	struct way_back b = {
		.s = s,
		.cluster = &cluster->conf,
		.index = samba_index_make(&cluster->conf),
		.has_joined = smb_conf_text(&cluster->conf, 0, "realm", "")[0] != '\0' &&
			      !undo_conf_has_same(s, &cluster->conf, "realm"),
		.is_closed = allocated(calloc(cluster->conf.n_sections, sizeof(bool))),
		.sync_origins = samba_origins_find(&cluster->conf, cluster->log, SYNC_ALWAYS),
		.lost = lost
	};
	struct samba_line line = { .rest = cluster->log };
	struct samba_config defaults = { .log = NULL };
	char *text = NULL;

	losses_name(&b);
	samba_compare(&s->old.all.conf, b.cluster, false, change_note, &b);
	b.has_changed |= samba_line_next_variable_include(&line);
	if (b.has_changed && !samba_load(&defaults, "/dev/null", SAMBA_ALL, command_query_ms())) {
		setup_refuse(s, "%s: %s", s->node, defaults.failure);
	} else if (b.has_changed) {
		b.defaults = defaults.conf;
		omissions_name(&b);
		text = text_prove(&b, cluster);
	}
	samba_config_free(&defaults);
	samba_index_free(&b.index);
	free(b.sync_origins);
	free(b.is_closed);
	return text;
}
