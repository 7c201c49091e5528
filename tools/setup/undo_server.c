/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * undo_server.c: --undo on a node that was a server before setup. Its own smb.conf and databases are as old as the
 * take-over: with them, deleted users and old passwords would work again. So it gets the cluster's (undo.h).
 *
 * A node copies from its own replicas, after cotdb has stopped, and possibly much later than the others. They are right only
 * if the cluster had been finished, and cotdb was active there to the end. So before the resources are deleted, each server
 * gets a permanent node attribute: its persistent_dir, or OUTDATED. A node without it goes back as it was: after a take-over
 * that has failed, the old server is newer than whatever an earlier cluster has left.
 */
#include "config.h"
#include "undo.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include "daemon/common/options.h"
#include "lib/monotonic.h"
#include "lib/shell_word.h"
#include "tools/cotdb/health/picture.h"

#define ATTRIBUTE "cotdb-setup-undo"
#define OUTDATED  "outdated"

static const char *const databases[] = { "share_info.tdb", "group_mapping.tdb",
					 "account_policy.tdb", "passdb.tdb" };

/* ---- the attribute ---- */

/* The admin may have deleted the resources by hand */
static bool was_finished(const struct setup *s)
{
	return s->stage == SETUP_DONE || (s->stage == SETUP_NEW && mount_lists_are_done(s));
}

static const char *persistent_dir(const struct setup *s)
{
	const char *set =
	    s->owned.cotdb != NULL ? cib_param(s->owned.cotdb, "persistent_dir").text : NULL;
	struct options defaults;

	options_init(&defaults);
	return set != NULL ? set : defaults.text[OPTION_persistent_dir];
}

static const char *attribute_of(const struct setup *s, const char *node)
{
	const struct cib_node *found = cib_node_named(s->cib, node);

	return found != NULL ? cib_node_value(found, ATTRIBUTE) : NULL;
}

/* This node's attribute as it is, or as undo_server_begin() will set it; NULL: none */
static const char *own_attribute(const struct setup *s)
{
	const char *now = attribute_of(s, s->node);

	if (!was_finished(s) || (s->is_local && !s->is_dry))
		return now;
	return s->is_cotdb_active ? persistent_dir(s) : now != NULL ? now : OUTDATED;
}

/* Without this node's daemon, only Pacemaker can say where cotdb runs */
static bool is_active_on(const struct setup *s, const struct picture *picture, const char *name)
{
	const struct cib_node *node = cib_node_named(s->cib, name);

	FOR_EACH_NODE (n, picture)
		if (n->status != NULL && text_is(n->name, name))
			return field_bool(n->status, "is_active", false);
	return picture->own == NULL && s->owned.cotdb != NULL && strcmp(name, s->node) != 0 &&
	       cib_node_presence(node) == CIB_NODE_ONLINE &&
	       cib_history(node, s->owned.cotdb).is_started;
}

/* If cotdb is active nowhere, an interrupted --undo may have stopped it, and its attributes stay */
int undo_server_begin(struct setup *s)
{
	struct tool brief = *s->t;
	bool is_any_active = false;
	struct picture picture;
	int code = 0;

	if (!was_finished(s))
		return 0;
	brief.deadline_ms = monotonic_ms() + PICTURE_MS;
	picture_make(&picture, picture_gather(&brief, false));
	for (size_t i = 0; i < s->servers.n; i++)
		is_any_active |= is_active_on(s, &picture, s->servers.text[i]);
	for (size_t i = 0; code == 0 && i < s->servers.n; i++) {
		const char *node = s->servers.text[i];
		const char *value = is_active_on(s, &picture, node) ? persistent_dir(s) : OUTDATED;

		if (is_any_active || attribute_of(s, node) == NULL)
			code = command_change(s,
					      WORDS("crm_attribute", "--node", node, "--name",
						    ATTRIBUTE, "--update", value),
					      NULL);
		if (strcmp(node, s->node) == 0 && is_any_active)
			s->is_cotdb_active = strcmp(value, OUTDATED) != 0;
	}
	picture_end(&picture);
	return code;
}

static int attribute_delete(struct setup *s, const char *node)
{
	return command_change(
	    s, WORDS("crm_attribute", "--node", node, "--name", ATTRIBUTE, "--delete"), NULL);
}

int undo_server_forget(struct setup *s)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < s->servers.n; i++)
		if (attribute_of(s, s->servers.text[i]) != NULL)
			code = attribute_delete(s, s->servers.text[i]);
	return code;
}

/* ---- what is copied ---- */

struct copy {
	struct content contents[COUNT(databases)];
	struct samba_config cluster;
	char *conf;	   /* NULL: the old one */
	struct texts lost; /* what is not carried back */
};

static void copy_free(struct copy *c)
{
	for (size_t i = 0; i < COUNT(databases); i++)
		content_free(&c->contents[i]);
	samba_config_free(&c->cluster);
	texts_free(&c->lost);
	free(c->conf);
}

static int registry_fill(const char *path, void *registry)
{
	return replica_write(registry, path);
}

static void copy_read(struct setup *s, const char *directory, struct copy *c)
{
	struct content registry;
	char *failure = replica_read(s, directory, "registry.tdb", &registry);

	if (failure == NULL && registry.n == 0)
		failure = text_format("%s has no registry", directory);
	for (size_t i = 0; failure == NULL && i < COUNT(databases); i++)
		failure = replica_read(s, directory, databases[i], &c->contents[i]);
	if (failure == NULL && !samba_load_with_registry(&c->cluster, SMB_CONF_PATH, registry_fill,
							 &registry, command_change_ms()))
		failure = text_copy(c->cluster.failure);
	if (failure == NULL)
		c->conf = undo_conf_make(s, &c->cluster, &c->lost);
	else
		setup_refuse(s, "%s cannot read the cluster's users and shares: %s" UNDO_BY_HAND,
			     s->node, failure);
	content_free(&registry);
	free(failure);
}

/* Loads the old smb.conf, and returns whether it is that of a server */
static bool old_server_read(struct setup *s)
{
	struct samba_config changed;

	if (!local_is_prepared() || access(SMB_CONF_BEFORE, F_OK) != 0)
		return false;
	if (samba_load(&changed, SMB_CONF_BEFORE, SAMBA_CHANGED, command_query_ms()) &&
	    samba_load(&s->old_all, SMB_CONF_BEFORE, SAMBA_ALL, command_query_ms())) {
		s->old = changed.conf;
		changed.conf = (struct smb_conf){ .text = NULL };
	} else {
		setup_refuse(s, "testparm cannot read " SMB_CONF_BEFORE " on %s: %s" UNDO_BY_HAND,
			     s->node,
			     changed.failure != NULL ? changed.failure : s->old_all.failure);
	}
	samba_config_free(&changed);
	return s->old.n_sections > 0 && old_server_is_used(&s->old_all.conf);
}

static void outdated_explain(const struct setup *s, struct texts *to)
{
	texts_add(to,
		  "%s was the old server, but keeps the cluster's smb.conf: cotdb is not active "
		  "there, so it may "
		  "lack the latest users and shares. Undo a cluster in which it is active; or, to "
		  "go back with "
		  "what it has, run this there once the resources are deleted: crm_attribute "
		  "--node %s --name " ATTRIBUTE " --update %s && cotdb setup --local --undo",
		  s->node, shell_word(s->node).text, shell_word(persistent_dir(s)).text);
}

void undo_server_plan(struct setup *s)
{
	struct copy c = { .conf = NULL };
	const char *directory;

	s->is_cotdb_active = s->stage != SETUP_NEW && cluster_has_active_cotdb();
	s->was_server = old_server_read(s);
	directory = own_attribute(s);
	if (!s->was_server || directory == NULL) {
		texts_add(&s->plan, "%s: restore smb.conf%s", s->node,
			  s->was_server
			      ? "; its server has the users, passwords and shares from before the "
				"take-over"
			      : "");
		return;
	}
	if (strcmp(directory, OUTDATED) == 0) {
		outdated_explain(s, s->stage == SETUP_NEW && s->is_local ? &s->refusals : &s->plan);
		return;
	}
	storage_read(s);
	copy_read(s, directory, &c);
	texts_add(&s->plan,
		  "%s: copy the users, passwords, groups and share permissions back to its server, "
		  "and keep "
		  "the files that this replaces as *.before-undo",
		  s->node);
	texts_add(&s->plan, "%s: %s", s->node,
		  c.conf != NULL ? "write a smb.conf with the cluster's settings and shares"
				 : "restore smb.conf, which has the cluster's settings and shares");
	for (size_t i = 0; i < c.lost.n; i++)
		texts_add(&s->plan, "%s: %s", s->node, c.lost.text[i]);
	copy_free(&c);
}

/* ---- copying ---- */

/* The passive node of a pair cannot reach files on the shared disk, but the active one writes the same */
static int databases_hand_back(struct setup *s, const struct copy *c)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < COUNT(databases); i++) {
		char *path = old_server_database(&s->old_all.conf, databases[i]);
		const int error = replica_hand_back(&c->contents[i], path);

		if (error == -ENOENT)
			texts_add(&s->notes,
				  "%s: %s is not written, because its directory is missing.",
				  s->node, path);
		else if (error != 0)
			code = tool_fail(s->t, TOOL_EXIT_FAILED, "cannot write %s: %s", path,
					 strerror(-error));
		free(path);
	}
	return code;
}

/* The second node of a pair may have had a SID of its own */
static int sid_hand_back(struct setup *s, const struct copy *c)
{
	const char *sid = smb_conf_text(&c->cluster.conf, 0, SMB_SID_SETTING, NULL);
	char *old = sid != NULL ? sid_of(SMB_CONF_BEFORE) : NULL;
	const int code =
	    old != NULL && strcmp(old, sid) != 0
		? command_change(
		      s, WORDS("net", "setlocalsid", sid, "--configfile", SMB_CONF_BEFORE), NULL)
		: 0;

	free(old);
	return code;
}

/* The plan was made while users could still change their passwords, so all is read again */
static int copy_back(struct setup *s, const char *directory)
{
	char *kept = undo_kept_path(SMB_CONF_PATH);
	struct copy c = { .conf = NULL };
	int code;

	s->is_cotdb_active = false;
	copy_read(s, directory, &c);
	if (s->refusals.n > 0)
		code = tool_fail(s->t, TOOL_EXIT_FAILED, "%s", s->refusals.text[0]);
	else if ((code = databases_hand_back(s, &c)) == 0 && (code = sid_hand_back(s, &c)) == 0)
		code = local_restore(s, c.conf, kept);
	copy_free(&c);
	free(kept);
	return code;
}

int undo_server_end(struct setup *s)
{
	const char *directory = own_attribute(s);
	int code;

	if (s->was_server && text_is(directory, OUTDATED)) {
		outdated_explain(s, &s->refusals);
		return tool_fail(s->t, TOOL_EXIT_FAILED, "%s", s->refusals.text[0]);
	}
	code = s->was_server && directory != NULL ? copy_back(s, directory)
						  : local_restore(s, NULL, NULL);
	return code == 0 && directory != NULL ? attribute_delete(s, s->node) : code;
}
