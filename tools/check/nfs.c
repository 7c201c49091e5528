/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * nfs.c: compares the exports of ocf:cotdb:nfs with the shares, and with cotdb's own files (smbd.h).
 *
 * A directory may have several paths, through mounts or a module for CephFS. So each is reduced to its filesystem
 * and its path in that. A child process does all this, because the filesystem may hang.
 */
#include "config.h"
#include "smbd.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include "daemon/common/reclock_spec.h"
#include "daemon/samba/share.h"
#include "nfs_exports.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"

struct search {
	const struct smb_conf *conf;
	const char *mounts_path, *exports, *lock;
};

/* The child writes one of these for each finding */
struct report {
	enum cib_rule rule;
	char text[CIB_TEXT_SIZE / 2];
};

static void __attribute__((format(printf, 2, 3)))
report(enum cib_rule rule, const char *format, ...)
{
	struct report r = { .rule = rule };
	va_list args;

	va_start(args, format);
	(void)vsnprintf(r.text, sizeof(r.text), format, args);
	va_end(args);
	(void)fwrite(&r, sizeof(r), 1, stdout);
}

/* ---- places: "/FILESYSTEM/PATH", without empty parts; the caller's to free ---- */

static char *place_tidy(char *place)
{
	char *to = place;

	for (const char *from = place; *from != '\0'; from++)
		if (from[0] != '/' || (from[1] != '/' && from[1] != '\0'))
			*to++ = *from;
	*to = '\0';
	return place;
}

/* All CephFS counts as one filesystem */
static char *place_in_ceph(const char *directory, const char *path)
{
	return place_tidy(text_format("/ceph/%s/%s", directory, path));
}

/* The source of the kernel's CephFS ends with the directory that is mounted. ceph-fuse does not show that. */
static char *place_of(const struct mounts *mounts, const char *path)
{
	char real[PATH_MAX], *inner, *place;
	const struct mount *m;

	if (realpath(path, real) == NULL)
		mounts_resolve(mounts, path, real);
	m = mounts_find(mounts, real);
	inner = text_format("%s/%s", m->root, real + strlen(m->directory));
	if (strcmp(m->type, "ceph") == 0 || strncmp(m->type, "fuse.ceph", strlen("fuse.ceph")) == 0)
		place = place_in_ceph(strchrnul(m->source, '/'), inner);
	else
		place = place_tidy(text_format("/%llu/%s", (unsigned long long)m->dev, inner));
	free(inner);
	return place;
}

/* NULL: it is not known */
static char *export_place(const struct mounts *mounts, const struct nfs_export *x)
{
	if (x->module != NULL && strcasecmp(x->module, "CEPH") == 0 && x->path != NULL)
		return place_in_ceph("", x->path);
	if (x->module != NULL && strcasecmp(x->module, "VFS") != 0 &&
	    strcasecmp(x->module, "XFS") != 0)
		return NULL;
	if (x->path == NULL || x->path[0] != '/')
		return NULL;
	/* A server that runs does not notice this, but none starts any more */
	if (access(x->path, F_OK) != 0 && errno == ENOENT &&
	    access(mounts_find(mounts, x->path)->directory, F_OK) == 0)
		report(CIB_RULE_NFS_UNCHECKED, "%.160s does not exist", x->path);
	return place_of(mounts, x->path);
}

/* NULL: it is not known, which the rule share-unchecked reports */
static char *share_place(const struct mounts *mounts, const struct smb_conf *conf, size_t section)
{
	char path[PATH_MAX];

	if (share_path(conf, section, path) != SHARE_VFS_CEPH)
		return path[0] == '/' ? place_of(mounts, path) : NULL;
	(void)smb_text_expand(smb_conf_text(conf, section, "path", "/"),
			      conf->sections[section].name, path);
	return place_in_ceph("", path);
}

/* ---- the rules ---- */

static const char *name_of(const struct nfs_export *x)
{
	return x->path != NULL ? x->path : "without a path";
}

/* A client with a lease keeps its locks and data to itself. Without POSIX locks, smbd keeps them to Samba. */
static void share_judge(const struct search *s, const struct mounts *mounts, size_t section,
			const struct nfs_exports *e, char *const *places)
{
	const bool has_oplocks = smb_conf_bool(s->conf, section, "oplocks", true);
	const bool has_posix = smb_conf_bool(s->conf, section, "posix locking", true);
	char *place = share_has_files(s->conf, section) && (has_oplocks || !has_posix)
			  ? share_place(mounts, s->conf, section)
			  : NULL;

	for (size_t i = 0; place != NULL && i < e->n; i++) {
		if (places[i] == NULL ||
		    (!path_is_below(place, places[i]) && !path_is_below(places[i], place)))
			continue;
		report(CIB_RULE_NFS_LOCKS, "[%.60s] overlaps the export %.100s, and lacks %s%s%s",
		       s->conf->sections[section].name, name_of(&e->list[i]),
		       has_oplocks ? "'oplocks = no'" : "",
		       has_oplocks && !has_posix ? " and " : "",
		       has_posix ? "" : "'posix locking = yes'");
		break;
	}
	free(place);
}

static int search_run(const void *search)
{
	const struct search *s = search;
	const char *const guarded[] = { s->exports, s->lock != NULL ? s->lock : s->exports };
	struct nfs_exports e = { .n = 0 };
	char **places, *own[2];
	struct mounts mounts;

	if (mounts_read_details(s->mounts_path, &mounts) != 0)
		return EXIT_FAILURE;
	nfs_exports_read(&e, s->exports);
	if (e.problem != NULL)
		report(CIB_RULE_NFS_UNCHECKED, "%s", e.problem);
	if ((places = calloc(e.n + 1, sizeof(*places))) == NULL)
		abort();
	for (size_t k = 0; k < 2; k++)
		own[k] = place_of(&mounts, guarded[k]);
	for (size_t i = 0; i < e.n; i++) {
		places[i] = export_place(&mounts, &e.list[i]);
		if (places[i] == NULL)
			report(CIB_RULE_NFS_UNCHECKED,
			       "the export %.100s needs an absolute path, and the FSAL VFS, XFS or "
			       "CEPH; with GLUSTER, locks do not hold between servers",
			       name_of(&e.list[i]));
		else if (path_is_below(own[0], places[i]) || path_is_below(own[1], places[i]))
			report(CIB_RULE_NFS_EXPOSES, "the export %.100s contains %.100s",
			       name_of(&e.list[i]), guarded[path_is_below(own[1], places[i])]);
	}
	for (size_t section = 1; section < s->conf->n_sections; section++)
		share_judge(s, &mounts, section, &e, places);
	free(own[0]);
	free(own[1]);
	text_list_free(places, e.n);
	nfs_exports_free(&e);
	mounts_free(&mounts);
	return EXIT_SUCCESS;
}

static void file_check(const struct search *s, unsigned int timeout_ms, uint32_t nodeid,
		       struct cib_findings *f)
{
	struct run r = run_function(search_run, s, timeout_ms);
	struct report found;

	for (size_t at = 0; at + sizeof(found) <= r.len_bytes; at += sizeof(found)) {
		memcpy(&found, r.output + at, sizeof(found));
		cib_findings_add(f, found.rule, nodeid, "%s", found.text);
	}
	if (r.failure[0] != '\0')
		cib_findings_add(f, CIB_RULE_NFS_UNCHECKED, nodeid, "%.160s: %s", s->exports,
				 r.failure);
	free(r.output);
}

static const char *exports_of(const struct cib_primitive *p)
{
	const char *file = cib_is_nfs(p) ? cib_param(p, "exports").text : NULL;

	return file != NULL && file[0] == '/' ? file : "";
}

void check_nfs(const struct cib *cib, const struct smb_conf *conf, const char *mounts_path,
	       unsigned int timeout_ms, uint32_t nodeid, struct cib_findings *f)
{
	const struct cib_primitive *cotdb = cib_cotdb(cib);
	const char *lock = cotdb != NULL ? cib_param(cotdb, "recovery_lock").text : NULL;
	struct search s = { .conf = conf,
			    .mounts_path = mounts_path,
			    .lock = lock != NULL && reclock_spec_is_file(lock) ? strchr(lock, '/')
									       : NULL };

	for (size_t i = 0; i < cib->n_primitives; i++) {
		bool is_new = (s.exports = exports_of(&cib->primitives[i]))[0] != '\0';

		for (size_t k = 0; k < i && is_new; k++)
			is_new = strcmp(exports_of(&cib->primitives[k]), s.exports) != 0;
		if (is_new)
			file_check(&s, timeout_ms, nodeid, f);
	}
}
