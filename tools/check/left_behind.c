/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * left_behind.c: the id mappings and share permissions that this node has from its time as a single server (smbd.h).
 *
 * With clustering, Samba never opens these files again (db_open()). winbindd then begins at the bottom of its range, and
 * gives the ids that own the files to whoever logs in first. A share without permissions is open to all.
 */
#include "config.h"
#include "smbd.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>
#include "lib/cotdb.h"
#include "lib/json_add.h"
#include "lib/status/ask.h"
#include "lib/status/field.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"
#include "tools/cotdb/db/old_database.h"
#include "tools/smb_conf/obstacles.h"

#define STATE_DIRECTORY "state directory"
#define GROUPS		"group_mapping.tdb"
#define BACKEND		"idmap config * : backend"
#define RANGE		"idmap config * : range"
#define AUTORID_SIZE	"100000" /* the default of rangesize */

static const struct database {
	const char *name, *directory;
	const char *backend; /* of idmap; NULL: it has share permissions */
} databases[] = {
	{ "winbindd_idmap.tdb", STATE_DIRECTORY, "tdb" },
	{ "idmap2.tdb", "private dir", "tdb2" },
	{ "autorid.tdb", STATE_DIRECTORY, "autorid" },
	{ "share_info.tdb", STATE_DIRECTORY, NULL },
	{ .name = NULL },
};

struct search {
	const struct smb_conf *conf;
	const char *socket;
	bool has_registry;
	/* The old server's settings, if setup has taken it over */
	const struct smb_conf *taken_over;
	bool had_no_shares; /* setup has found none on this node */
	unsigned int timeout_ms;
	uint32_t nodeid;
	struct cib_findings *f;
};

struct old_file {
	const struct search *s;
	const struct database *db;
	const struct database *live; /* where the cluster keeps such records; NULL: nowhere */
	char *path, *groups_path;
};

struct verdict {
	struct old_difference difference;
	bool is_unfit;	   /* the cluster's `idmap config *` cannot use the mappings */
	char unknown[120]; /* why nothing was compared, or "" */
};

/* ---- the comparison, in a child, because a file or a database may block ---- */

/* A file that is missing or empty has no records */
static bool old_read(struct content *c, const char *path, struct verdict *v)
{
	char why[sizeof(v->unknown)];
	struct stat st;

	if (stat(path, &st) == 0 ? st.st_size == 0 : errno == ENOENT || errno == ENOTDIR)
		return true;
	if (content_of_file_as(c, CONTENT_PLAIN, path, why, sizeof(why)) == 0)
		return true;
	memcpy(v->unknown, why, sizeof(why));
	return false;
}

/* A database that the cluster lacks has no records. An attach would create it. */
static bool live_read(const struct search *s, struct content *c, const char *name,
		      struct verdict *v)
{
	struct cotdb *h = NULL;
	struct cotdb_db *db;
	json *status = NULL;
	int rc = cotdb_connect(&h, s->socket, (int)s->timeout_ms);

	if (rc == 0)
		rc = status_ask(h, cotdb_pnn(h), &status);
	if (rc == 0 && !field_bool(status, "is_active", false))
		rc = -EAGAIN;
	FOR_EACH_IN (one, field(status, "databases")) {
		if (rc != 0 || strcmp(field_text(one, "name", ""), name) != 0)
			continue;
		rc = strcmp(field_text(one, "state", ""), "ok") == 0
			 ? cotdb_attach(h, name, COTDB_DB_PERSISTENT, &db)
			 : -EAGAIN;
		if (rc == 0)
			rc = content_of_db(c, db);
	}
	json_object_put(status);
	cotdb_close(h);
	if (rc != 0)
		(void)snprintf(v->unknown, sizeof(v->unknown), "cotdb does not serve %s here",
			       name);
	return rc == 0;
}

static struct id_range range_of(const struct old_file *o)
{
	const struct smb_conf *conf = o->s->conf, *old = o->s->taken_over;
	const char *text = smb_conf_text(conf, 0, RANGE, "");
	struct id_range r = { .size = 0 };
	char *end;

	r.low = (uint32_t)strtoul(text, &end, 10);
	r.high = (uint32_t)strtoul(end + strspn(end, " -"), NULL, 10);
	if (strcmp(o->live->backend, "autorid") == 0)
		r.size = (uint32_t)strtoul(
		    smb_conf_text(conf, 0, "idmap config * : rangesize", AUTORID_SIZE), NULL, 10);
	else if (old != NULL && strcmp(smb_conf_text(old, 0, RANGE, ""), text) == 0)
		r.low = 0; /* the old server did not use the mappings below its range either */
	return r;
}

/* The gid of Everyone or Administrators can be in a file's ACL too, but not on a node that had no shares */
static void ids_compare(const struct old_file *o, struct verdict *v)
{
	struct id_databases old = { .idmap.n = 0 }, live = { .idmap.n = 0 };

	if (old_read(&old.idmap, o->path, v) && old.idmap.n > 0 &&
	    old_read(&old.groups, o->groups_path, v) && old_ids_exist(&old, !o->s->had_no_shares) &&
	    (o->live == NULL || live_read(o->s, &live.idmap, o->live->name, v)) &&
	    live_read(o->s, &live.groups, GROUPS, v)) {
		v->difference = old_ids_compare(&old, &live);
		v->is_unfit = o->live == NULL || !old_ids_fit(&old, range_of(o));
	}
	content_free(&old.idmap);
	content_free(&old.groups);
	content_free(&live.idmap);
	content_free(&live.groups);
}

/* Only those of the shares that the cluster has, or all if it has none yet. Every release's take-over has copied them. */
static void shares_compare(const struct old_file *o, struct verdict *v)
{
	struct samba_index shares = samba_index_make(o->s->conf);
	struct content old = { .n = 0 }, live = { .n = 0 };
	const bool has_shares = o->s->conf->n_sections > 1;
	bool is_read = false;

	(void)old_read(&old, o->path, v);
	for (size_t i = 0; i < old.n && v->unknown[0] == '\0'; i++) {
		const char *name = old_share_name(&old.record[i]);

		if (name == NULL || (has_shares && samba_index_find(&shares, name) == 0))
			continue;
		is_read = is_read || live_read(o->s, &live, o->live->name, v);
		if (is_read)
			old_share_compare(&old.record[i], &live, o->s->taken_over != NULL,
					  &v->difference);
	}
	content_free(&old);
	content_free(&live);
	samba_index_free(&shares);
}

static int verdict_print(const void *arg)
{
	const struct old_file *o = arg;
	struct verdict v;

	memset(&v, 0, sizeof(v));
	(o->db->backend != NULL ? ids_compare : shares_compare)(o, &v);
	return fwrite(&v, sizeof(v), 1, stdout) != 1 || fflush(stdout) != 0;
}

static struct verdict verdict_get(const struct old_file *o)
{
	struct run r = run_function(verdict_print, o, o->s->timeout_ms);
	struct verdict v = { .is_unfit = false };

	if (r.failure[0] == '\0' && r.len_bytes == sizeof(v))
		memcpy(&v, r.output, sizeof(v));
	else
		(void)snprintf(v.unknown, sizeof(v.unknown), "the comparison failed (%s)",
			       r.failure);
	free(r.output);
	return v;
}

/* ---- the finding ---- */

/* None of its commands replaces a record of the cluster's. The result is the caller's to free(). */
static char *difference_fix(const struct old_file *o, const struct old_difference *d)
{
	char *file =
	    text_format("%s%s%s", cib_word(o->path).text, o->live != o->db ? " --database " : "",
			o->live != o->db ? o->live->name : "");
	const bool has_ids = o->db->backend != NULL;
	char *step, *fix;

	if (d->lacking > 0)
		step = text_format("if the old server's %s are still in use, add what is lacking: "
				   "cotdb db restore %s --missing%s; then check again",
				   has_ids ? "files" : "shares", file,
				   has_ids ? "; on every node: net cache flush" : "");
	else
		step = text_format(
		    "see what differs: cotdb db diff %s; %s, as doc/by-hand.md describes", file,
		    has_ids ? "decide for each id by the files that have it"
			    : "decide for each share which permissions are right");
	fix =
	    d->ids[0] != '\0' ? text_format("contradicted: %s; %s", d->ids, step) : text_copy(step);
	free(step);
	free(file);
	return fix;
}

static void finding_add(const struct old_file *o, const struct verdict *v)
{
	const struct old_difference *d = &v->difference;
	const struct search *s = o->s;
	char *fix;

	if (v->unknown[0] != '\0') {
		cib_findings_add(s->f, CIB_RULE_DATABASE_LEFT, s->nodeid,
				 "%.100s was not compared: %s", o->path, v->unknown);
		fix = text_copy("correct that, and check again");
	} else if (d->lacking + d->contradicted == 0) {
		return;
	} else if (v->is_unfit) {
		cib_findings_add(s->f, CIB_RULE_DATABASE_LEFT, s->nodeid,
				 "%.100s has ids of another backend or range", o->path);
		fix = text_copy("if the old server's files are still in use, give the cluster its "
				"'idmap config *', and check again");
	} else {
		cib_findings_add(s->f, CIB_RULE_DATABASE_LEFT, s->nodeid,
				 "%.90s: %zu lacking, %zu contradicted, such as: %s", o->path,
				 d->lacking, d->contradicted, d->example);
		fix = difference_fix(o, d);
	}
	cib_findings_cure(
	    s->f,
	    s->has_registry
		? "%s; to end this finding, net conf setparm global '" REVIEWED " %s' yes"
		: "%s; to end this finding, set '" REVIEWED " %s = yes' in [global] on all nodes",
	    fix, o->db->name);
	free(fix);
}

/* ---- the files ---- */

static bool setting_is_on(const struct smb_conf *conf, const char *prefix,
			  const struct database *db, bool dflt)
{
	char name[64];

	(void)snprintf(name, sizeof(name), "%s%s", prefix, db->name);
	return smb_conf_bool(conf, 0, name, dflt);
}

/* Only the default backend allocates ids (idmap_tdb_common_get_new_id() in Samba) */
static const struct database *live_find(const struct smb_conf *conf, const struct database *old)
{
	const char *backend = smb_conf_text(conf, 0, BACKEND, "tdb");

	if (old->backend == NULL)
		return old;
	for (const struct database *db = databases; db->backend != NULL; db++)
		if (strcasecmp(db->backend, backend) == 0)
			return db;
	return NULL;
}

/* Whether the old server's settings name the database's backend, for any domain */
static bool backend_was_used(const struct smb_conf *old, const struct database *db)
{
	static const char prefix[] = "idmap config";
	const struct smb_section *global = &old->sections[0];

	for (size_t i = 0; i < global->n; i++)
		if (strncasecmp(global->settings[i].name, prefix, strlen(prefix)) == 0 &&
		    strcasecmp(global->settings[i].value, db->backend) == 0)
			return true;
	return live_find(old, db) == db;
}

static bool database_counts(const struct search *s, const struct database *db)
{
	return !setting_is_on(s->conf, REVIEWED " ", db, false) &&
	       setting_is_on(s->conf, "ctdb:", db, true) &&
	       (db->backend == NULL || s->taken_over == NULL ||
		backend_was_used(s->taken_over, db));
}

/* directories: a configuration with all settings */
static void file_check(const struct search *s, const struct database *db,
		       const struct smb_conf *directories)
{
	struct old_file o = {
		.s = s,
		.db = db,
		.live = live_find(s->conf, db),
		.path = text_format("%s/%s", smb_conf_text(directories, 0, db->directory, ""),
				    db->name),
		.groups_path =
		    text_format("%s/" GROUPS, smb_conf_text(directories, 0, STATE_DIRECTORY, "")),
	};
	const struct verdict v = verdict_get(&o);

	finding_add(&o, &v);
	free(o.path);
	free(o.groups_path);
}

static bool includes_registry(const char *log)
{
	struct samba_line line = { .rest = log };

	while (samba_line_next(&line, NULL))
		if ((smb_name_equal(line.name, "include") ||
		     smb_name_equal(line.name, "config backend")) &&
		    strcasecmp(line.value, "registry") == 0)
			return true;
	return false;
}

void check_left_behind(const struct smb_conf *conf, const char *path, const char *socket,
		       unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f)
{
	struct search s = {
		.conf = conf, .socket = socket, .timeout_ms = timeout_ms, .nodeid = nodeid, .f = f
	};
	struct samba_config now, before = { .log = NULL };
	bool has_before;

	if (!smb_conf_bool(conf, 0, "clustering", false) ||
	    smb_conf_bool(conf, 0, SMB_COPIED_SETTING, false))
		return;
	if (!samba_load(&now, path, SAMBA_ALL, timeout_ms)) {
		cib_findings_add(f, CIB_RULE_SMB_CONF_UNREAD, nodeid, "%s", path);
		samba_config_free(&now);
		return;
	}
	/* check_takeover() reports it if this fails */
	has_before = access(SMB_CONF_BEFORE, F_OK) == 0 &&
		     samba_load(&before, SMB_CONF_BEFORE, SAMBA_ALL, timeout_ms);
	s.has_registry = includes_registry(now.log);
	s.had_no_shares = has_before && samba_own_share(&before.conf) == NULL;
	/* setup replaces a single server's smb.conf with shares only in a take-over */
	if (has_before && !s.had_no_shares && !smb_conf_bool(&before.conf, 0, "clustering", false))
		s.taken_over = &before.conf;
	for (const struct database *db = databases; db->name != NULL; db++) {
		if (!database_counts(&s, db))
			continue;
		file_check(&s, db, &now.conf);
		if (has_before && strcmp(smb_conf_text(&before.conf, 0, db->directory, ""),
					 smb_conf_text(&now.conf, 0, db->directory, "")) != 0)
			file_check(&s, db, &before.conf);
	}
	samba_config_free(&before);
	samba_config_free(&now);
}
