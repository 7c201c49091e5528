/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * undo_server.c: --undo on a node that was a server before setup. Its own smb.conf and databases are as old as the
 * take-over: with them, deleted users and old passwords would work again. So it gets the cluster's (undo.h).
 *
 * A node copies from its own replicas, after cotdb has stopped, and possibly much later than the others. They are right only
 * if the cluster had been finished, and cotdb served them there to the end. A permanent node attribute says which case it is:
 *
 *   UNSERVED     the take-over is not finished, so the old server is newer than whatever an earlier cluster has left
 *   a directory  the node's persistent_dir has the newest replicas
 *   OUTDATED     it may not. So does a node that has replicas, but no attribute. It is not restored.
 *
 * Two nodes may have one database, on the shared disk. The node on which --undo runs writes that, and gives the others
 * SHARED and the hashes of those paths before their directory. They leave these alone, since the server may have gone on
 * by the time they are restored.
 */
#include "config.h"
#include "undo.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <unistd.h>
#include "daemon/common/options.h"
#include "lib/jenkins.h"
#include "lib/shell_word.h"
#include "tools/picture/picture.h"
#include "tools/smb_conf/obstacles.h"

#define ATTRIBUTE "cotdb-setup-undo"
#define OUTDATED  "outdated"
#define UNSERVED  "unserved"
#define SHARED	  "shared:"
#define REGISTRY  "registry.tdb"

/* ---- the attribute ---- */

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

static int attribute_set(struct setup *s, const char *node, const char *value)
{
	return command_change(
	    s,
	    value != NULL
		? WORDS("crm_attribute", "--node", node, "--name", ATTRIBUTE, "--update", value)
		: WORDS("crm_attribute", "--node", node, "--name", ATTRIBUTE, "--delete"),
	    NULL);
}

/* A node is also active while it waits for a database whose newest version it lacks */
static bool has_newest_replicas(json *status)
{
	FOR_EACH_IN (database, field(status, "databases"))
		for (size_t i = 0; i <= OLD_COPIED_N; i++)
			if (is_same(field_text(database, "name", NULL),
				    i < OLD_COPIED_N ? old_copied_name(i) : REGISTRY) &&
			    !is_same(field_text(database, "state", "ok"), "ok"))
				return false;
	return field_bool(status, "is_active", false);
}

/* This node's attribute as it is, or as undo_server_begin() will set it */
static const char *own_attribute(const struct setup *s)
{
	const char *now = attribute_of(s, s->node);

	if (s->stage == SETUP_DONE && s->is_cotdb_active)
		return s->undo.has_newest_replicas ? persistent_dir(s) : OUTDATED;
	if (s->stage == SETUP_DONE && is_same(now, UNSERVED))
		return OUTDATED;
	if (now != NULL)
		return now;
	return s->stage == SETUP_HELD || !replica_exists(s, persistent_dir(s)) ? UNSERVED
									       : OUTDATED;
}

/* What stands for a database of the old server after SHARED; the caller frees it */
static char *database_mark(const char *path)
{
	return text_format("%08" PRIx32 ":", jenkins_hash(slice_of(path, strlen(path))));
}

/* Whether this node can reach all databases of its old server */
static bool has_all_disks(const struct setup *s)
{
	bool has_all = true;

	for (size_t i = 0; i < OLD_COPIED_N; i++) {
		char *path = old_file_path(&s->old.all.conf, old_copied_name(i));

		has_all &= storage_is_all_mounted(s, path);
		free(path);
	}
	return has_all;
}

/* The attribute of another node that has the newest replicas; the caller frees it */
static char *peer_attribute(const struct setup *s)
{
	struct texts marks = { .n = 0 };
	char *all, *attribute;

	for (size_t i = 0; s->undo.was_server && own_attribute(s)[0] == '/' && i < OLD_COPIED_N;
	     i++) {
		char *path = old_file_path(&s->old.all.conf, old_copied_name(i)),
		     *mark = database_mark(path);

		if (storage_mount_point(s, path) != NULL)
			texts_add(&marks, "%s", mark);
		free(mark);
		free(path);
	}
	all = texts_join(&marks, "");
	attribute = text_format("%s%s%s", marks.n > 0 ? SHARED : "", all, persistent_dir(s));
	free(all);
	texts_free(&marks);
	return attribute;
}

enum replica_state { REPLICAS_IDLE, REPLICAS_DOUBTFUL, REPLICAS_NEWEST, REPLICAS_NO_ANSWER };

static enum replica_state replicas_by_status(json *status)
{
	return has_newest_replicas(status) ? REPLICAS_NEWEST : REPLICAS_DOUBTFUL;
}

static bool is_started_elsewhere(const struct setup *s, const char *name)
{
	const struct cib_node *node = cib_node_named(s->cib, name);

	return s->owned.cotdb != NULL && strcmp(name, s->node) != 0 &&
	       cib_node_presence(node) == CIB_NODE_ONLINE &&
	       cib_history(node, s->owned.cotdb).is_started;
}

/* Without this node's daemon, Pacemaker says where cotdb runs, and only ssh can ask what it has there */
static enum replica_state replicas_of(const struct setup *s, const struct picture *picture,
				      const char *name)
{
	enum replica_state replicas;
	json *status;

	FOR_EACH_NODE (n, picture)
		if (n->status != NULL && is_same(n->name, name) &&
		    field_bool(n->status, "is_active", false))
			return replicas_by_status(n->status);
	if (picture->own != NULL || !is_started_elsewhere(s, name))
		return REPLICAS_IDLE;
	if (!texts_have(&s->reached, name))
		return REPLICAS_DOUBTFUL;
	status = peers_ask(name, "cotdb status --json");
	replicas =
	    field(status, "databases") != NULL ? replicas_by_status(status) : REPLICAS_NO_ANSWER;
	json_object_put(status);
	return replicas;
}

/* A node that ssh reaches has put its own obstacles into the plan */
void undo_server_warn(struct setup *s)
{
	struct picture picture;

	if (s->stage != SETUP_DONE)
		return;
	picture_take(&picture, s->t, NULL);
	for (size_t i = 0; i < s->servers.n; i++) {
		const char *name = s->servers.text[i], *attribute = attribute_of(s, name);

		if (strcmp(name, s->node) == 0 || texts_have(&s->reached, name) ||
		    replicas_of(s, &picture, name) == REPLICAS_NEWEST)
			continue;
		if (!s->is_cotdb_active && is_started_elsewhere(s, name))
			texts_add(&s->plan,
				  "%s: if it was the old server, it keeps the cluster's smb.conf, "
				  "because this node cannot ask whether it has the latest users. "
				  "To avoid that, run this command there instead",
				  name);
		else if (s->is_cotdb_active || attribute == NULL || strchr(attribute, '/') == NULL)
			texts_add(&s->plan,
				  "%s: if it was the old server, it keeps the cluster's smb.conf, "
				  "because it may lack the latest users. To avoid that, first let "
				  "cotdb serve all databases there",
				  name);
	}
	picture_end(&picture);
}

/* If cotdb is active nowhere, an interrupted --undo may have stopped it, and its attributes stay */
int undo_server_begin(struct setup *s)
{
	enum replica_state *replicas = allocated(calloc(s->servers.n + 1, sizeof(*replicas)));
	char *theirs = peer_attribute(s);
	bool is_any_active = false;
	struct picture picture;
	int code = 0;

	if (s->stage == SETUP_DONE)
		picture_take(&picture, s->t, NULL);
	else
		picture_make(&picture, json_object_new_object());
	for (size_t i = 0; code == 0 && s->stage == SETUP_DONE && i < s->servers.n; i++) {
		replicas[i] = replicas_of(s, &picture, s->servers.text[i]);
		is_any_active |= replicas[i] != REPLICAS_IDLE;
		if (replicas[i] == REPLICAS_NO_ANSWER)
			code =
			    tool_fail(s->t, TOOL_EXIT_FAILED,
				      "nothing was changed: cotdb does not answer on %s; run this "
				      "command again, or put that node on standby first",
				      s->servers.text[i]);
	}
	for (size_t i = 0; code == 0 && s->stage != SETUP_NEW && i < s->servers.n; i++) {
		const char *node = s->servers.text[i], *now = attribute_of(s, node);
		const char *value = s->stage == SETUP_HELD ? UNSERVED : OUTDATED;

		if (strcmp(node, s->node) == 0 && s->is_cotdb_active && s->stage == SETUP_DONE)
			value = own_attribute(s);
		else if (replicas[i] == REPLICAS_NEWEST)
			value = theirs;
		if (is_any_active || now == NULL || is_same(now, UNSERVED))
			code = attribute_set(s, node, value);
	}
	picture_end(&picture);
	free(theirs);
	free(replicas);
	return code;
}

int undo_server_prepare(struct setup *s)
{
	if (!s->may_be_old_server || s->stage == SETUP_DONE ||
	    is_same(attribute_of(s, s->node), UNSERVED))
		return 0;
	return attribute_set(s, s->node, UNSERVED);
}

bool undo_server_is_newer(const struct setup *s)
{
	return s->writes_conf || is_same(attribute_of(s, s->node), UNSERVED);
}

int undo_server_forget(struct setup *s)
{
	struct cib *cib;
	int code = pacemaker_fetch(s, &cib);

	if (code != 0)
		return code;
	for (size_t i = 0; code == 0 && i < cib->n_nodes; i++)
		if (cib->nodes[i].name != NULL && cib_node_value(&cib->nodes[i], ATTRIBUTE) != NULL)
			code = attribute_set(s, cib->nodes[i].name, NULL);
	cib_free(cib);
	return code;
}

/* ---- what is copied ---- */

struct copy {
	struct replicas replicas;
	bool is_unwanted;  /* this node goes back as it was */
	char *conf;	   /* NULL: the old one */
	struct texts lost; /* what is not carried back */
};

static void copy_free(struct copy *c)
{
	for (size_t i = 0; i < OLD_COPIED_N; i++)
		content_free(&c->replicas.contents[i]);
	samba_config_free(&c->replicas.cluster);
	texts_free(&c->lost);
	free(c->conf);
}

static int registry_fill(const char *path, void *registry)
{
	return replica_write(registry, path);
}

/* A node that was only a member of the domain, under a name of its own, has not become the cluster */
static bool is_bystander(const struct setup *s, const struct smb_conf *cluster)
{
	const struct smb_conf *old = &s->old.all.conf;
	const char *cluster_sid = smb_conf_text(cluster, 0, SMB_SID_SETTING, NULL);
	char *sid;
	bool is_other;

	if (cluster_sid == NULL || smb_conf_text(old, 0, "realm", "")[0] == '\0' ||
	    samba_own_share(old) != NULL || undo_conf_has_same(s, cluster, "netbios name"))
		return false;
	sid = sid_of(SMB_CONF_BEFORE);
	is_other = sid != NULL && strcmp(sid, cluster_sid) != 0;
	free(sid);
	return is_other;
}

static void copy_read(struct setup *s, const char *directory, struct copy *c)
{
	struct content registry;
	char *failure = replica_read(s, directory, REGISTRY, &registry);

	if (failure == NULL && registry.n == 0)
		failure = text_format("%s has no registry", directory);
	for (size_t i = 0; failure == NULL && i < OLD_COPIED_N; i++)
		failure = replica_read(s, directory, old_copied_name(i), &c->replicas.contents[i]);
	if (failure == NULL &&
	    !samba_load_with_registry(&c->replicas.cluster, SMB_CONF_PATH, registry_fill, &registry,
				      command_change_ms()))
		failure = text_copy(c->replicas.cluster.failure);
	if (failure == NULL && is_bystander(s, &c->replicas.cluster.conf)) {
		c->is_unwanted = true;
	} else if (failure == NULL) {
		s->undo.is_same_member =
		    undo_conf_has_same(s, &c->replicas.cluster.conf, "realm") &&
		    undo_conf_has_same(s, &c->replicas.cluster.conf, "netbios name");
		closing_disregard(&c->replicas.cluster.conf);
		c->conf = undo_conf_make(s, &c->replicas.cluster, &c->lost);
	} else {
		setup_refuse(s, "%s cannot read the cluster's users and shares: %s" UNDO_BY_HAND,
			     s->node, failure);
	}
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
	    samba_load(&s->old.all, SMB_CONF_BEFORE, SAMBA_ALL, command_query_ms())) {
		s->old.conf = changed.conf;
		changed.conf = (struct smb_conf){ .text = NULL };
	} else {
		setup_refuse(s, "testparm cannot read " SMB_CONF_BEFORE " on %s: %s" UNDO_BY_HAND,
			     s->node,
			     changed.failure != NULL ? changed.failure : s->old.all.failure);
	}
	samba_config_free(&changed);
	return s->old.conf.n_sections > 0 && old_server_is_used(&s->old.all.conf);
}

/* Says why this node is not restored now. Returns false if it is. */
static bool obstacle_explain(const struct setup *s, const char *attribute, struct texts *to)
{
	if (strcmp(attribute, OUTDATED) == 0)
		texts_add(to,
			  "%s was the old server, but keeps the cluster's smb.conf: cotdb does "
			  "not serve all databases there, so it may lack the latest users and "
			  "shares. Undo a cluster in which it does; or, to go back with what it "
			  "has, run this there once the resources are deleted: "
			  "crm_attribute --node %s --name " ATTRIBUTE
			  " --update %s && cotdb setup --local --undo",
			  s->node, shell_word(s->node).text, shell_word(persistent_dir(s)).text);
	else if (attribute[0] == '/' && !has_all_disks(s))
		texts_add(to,
			  "the old server of %s keeps its users on a filesystem that is not "
			  "mounted there. Unless the node that has it was that server too, and "
			  "undoes the cluster, %s keeps the cluster's smb.conf until you move "
			  "the mount there and run cotdb setup --local --undo",
			  s->node, s->node);
	else
		return false;
	return true;
}

static void own_status_read(struct setup *s)
{
	char *text =
	    s->stage != SETUP_NEW ? command_output(WORDS("cotdb", "status", "--json")) : NULL;
	json *answer = text != NULL ? json_tokener_parse(text) : NULL;

	s->is_cotdb_active = text != NULL;
	s->undo.has_newest_replicas = has_newest_replicas(answer);
	json_object_put(answer);
	free(text);
}

static void copy_plan(struct setup *s, const struct copy *c)
{
	texts_add(&s->plan,
		  "%s: copy the users, passwords, groups, id mappings and share permissions back "
		  "to the old server%s, and save the files that this replaces as *.before-undo",
		  s->node, s->undo.is_same_member ? ", with the machine account" : "");
	replicas_warn(s, &c->replicas);
	texts_add(&s->plan, "%s: %s", s->node,
		  c->conf != NULL
		      ? "write a smb.conf with the cluster's settings and shares"
		      : "restore smb.conf, which has the cluster's settings and shares");
	for (size_t i = 0; i < c->lost.n; i++)
		texts_add(&s->plan, "%s: %s", s->node, c->lost.text[i]);
}

/* A cluster that has served is held again while setup brings back its resources */
static bool is_held_for_repair(const struct setup *s)
{
	char *sid;
	bool has_served;

	if (s->stage != SETUP_HELD || !s->is_cotdb_active)
		return false;
	for (size_t i = 0; i < s->cib->n_nodes; i++)
		if (is_same(cib_node_value(&s->cib->nodes[i], ATTRIBUTE), UNSERVED))
			return false;
	sid = command_output(WORDS("net", "conf", "getparm", "global", SMB_SID_SETTING));
	has_served = sid != NULL;
	free(sid);
	return has_served;
}

void undo_server_plan(struct setup *s)
{
	struct copy c = { .conf = NULL };
	const char *attribute, *directory;

	own_status_read(s);
	if (is_held_for_repair(s))
		s->stage = SETUP_DONE;
	s->undo.was_server = old_server_read(s);
	storage_read(s);
	attribute = own_attribute(s);
	if (!s->undo.was_server || strcmp(attribute, UNSERVED) == 0) {
		texts_add(&s->plan, "%s: restore smb.conf%s", s->node,
			  s->undo.was_server
			      ? "; the old server has the users, passwords and shares from "
				"before the take-over"
			      : "");
		return;
	}
	/* The other nodes can be undone without this one */
	if (obstacle_explain(s, attribute,
			     s->stage != SETUP_NEW &&
				     (s->is_local ? s->is_dry : attribute[0] != '/')
				 ? &s->plan
				 : &s->refusals))
		return;
	if ((directory = strchr(attribute, '/')) == NULL) {
		setup_refuse(s, "the attribute " ATTRIBUTE " of %s is not a directory" UNDO_BY_HAND,
			     s->node);
		return;
	}
	copy_read(s, directory, &c);
	if (c.is_unwanted)
		texts_add(&s->plan, "%s: restore smb.conf; it has its own account and ids again",
			  s->node);
	else
		copy_plan(s, &c);
	copy_free(&c);
}

/* ---- copying ---- */

static int databases_hand_back(struct setup *s, const struct copy *c, const char *attribute)
{
	int code = 0;

	for (size_t i = 0; code == 0 && i < OLD_COPIED_N; i++) {
		char *path = old_file_path(&s->old.all.conf, old_copied_name(i));
		char *mark = database_mark(path);
		const int error =
		    strstr(attribute, mark) == NULL || storage_mount_point(s, path) == NULL
			? replica_hand_back(s, &c->replicas, i)
			: 0;

		free(mark);
		if (error != 0)
			code = tool_fail(s->t, TOOL_EXIT_FAILED, "cannot write %s: %s", path,
					 strerror(-error));
		free(path);
	}
	return code;
}

/* The second node of a pair may have had a SID of its own */
static int sid_hand_back(struct setup *s, const struct copy *c)
{
	const char *sid = smb_conf_text(&c->replicas.cluster.conf, 0, SMB_SID_SETTING, NULL);
	const char *conf = SMB_CONF_BEFORE;
	char *old = sid != NULL && has_all_disks(s) ? sid_of(conf) : NULL;
	const int code =
	    old != NULL && strcmp(old, sid) != 0
		? command_change(s, WORDS("net", "setlocalsid", sid, "--configfile", conf), NULL)
		: 0;

	free(old);
	return code;
}

/* The cluster has left its service addresses in DNS, and the admin may have deleted an account that it did not use */
static void membership_note(struct setup *s, const struct copy *c)
{
	const char *realm = smb_conf_text(&s->old.all.conf, 0, "realm", "");
	const char *name = smb_conf_text(&c->replicas.cluster.conf, 0, "netbios name", "");
	const char *dns_name = smb_conf_text(&c->replicas.cluster.conf, 0, "dns hostname", "");
	char *host;

	if (!undo_conf_has_same(s, &c->replicas.cluster.conf, "realm"))
		return;
	if (!domain_accepts(SMB_CONF_PATH))
		texts_add(&s->notes,
			  "No controller of %s has confirmed the machine account of %s. When one "
			  "can be reached, run net ads testjoin -P there, and join again only if "
			  "that fails.",
			  realm, s->node);
	host = dns_name[0] != '\0' ? text_copy(dns_name) : text_format("%s.%s", name, realm);
	if (s->undo.is_same_member)
		texts_add(
		    &s->notes,
		    "DNS still leads to the service addresses. To give the name the addresses "
		    "of %s, run this there: net ads dns register -P %s",
		    s->node, shell_word(host).text);
	else
		texts_add(&s->notes, "The cluster's account %s$ and its name in DNS stay in %s.",
			  name, realm);
	free(host);
}

/* The plan was made while users could still change their passwords, so all is read again */
static int copy_back(struct setup *s, const char *attribute)
{
	char *kept = undo_kept_path(SMB_CONF_PATH);
	struct copy c = { .conf = NULL };
	int code;

	s->is_cotdb_active = false;
	copy_read(s, strchr(attribute, '/'), &c);
	if (s->refusals.n > 0)
		code = tool_fail(s->t, TOOL_EXIT_FAILED, "%s", s->refusals.text[0]);
	else if (c.is_unwanted)
		code = local_restore(s, NULL, NULL);
	else if ((code = databases_hand_back(s, &c, attribute)) == 0 &&
		 (code = sid_hand_back(s, &c)) == 0 && (code = local_restore(s, c.conf, kept)) == 0)
		membership_note(s, &c);
	copy_free(&c);
	free(kept);
	return code;
}

int undo_server_end(struct setup *s)
{
	const char *attribute = own_attribute(s);
	int code;

	if (!s->undo.was_server || strcmp(attribute, UNSERVED) == 0)
		code = local_restore(s, NULL, NULL);
	else if (obstacle_explain(s, attribute, &s->refusals))
		code = report_refusals(s, "this node is not restored");
	else
		code = copy_back(s, attribute);
	return code == 0 && (s->stage != SETUP_NEW || attribute_of(s, s->node) != NULL)
		   ? attribute_set(s, s->node, NULL)
		   : code;
}
