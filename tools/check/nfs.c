/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * nfs.c: judges the exports of ocf:cotdb:nfs, and compares them with the shares and with cotdb's own files (smbd.h).
 *
 * Directories are compared by their places (place.h). A child process does all this, because the filesystem may hang.
 */
#include "config.h"
#include "smbd.h"

#include <errno.h>
#include <netdb.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>
#include <sys/stat.h>
#include "lib/reclock_spec.h"
#include "lib/samba/share.h"
#include "place.h"
#include "tools/common/run.h"
#include "tools/common/text_list.h"
#include "tools/nfs_conf/judge.h"

/* Of each rule. A file may have thousands of exports with the same faults. */
#define REPORTS_MAX 40

struct search {
	const struct smb_conf *conf;
	const char *mounts_path, *exports, *lock;
	unsigned int version;
};

/* The child writes one of these for each finding */
struct report {
	enum cib_rule rule;
	unsigned int line; /* of the file; 0: none */
	size_t n_more;	   /* lines with the same text */
	char text[CIB_TEXT_SIZE / 2];
};

struct reports {
	struct report *list;
	size_t n, n_of_rule[CIB_RULE_COUNT];
};

static void __attribute__((format(printf, 4, 5)))
report(struct reports *all, enum cib_rule rule, unsigned int line, const char *format, ...)
{
	struct report r = { .rule = rule, .line = line };
	va_list args;

	va_start(args, format);
	(void)vsnprintf(r.text, sizeof(r.text), format, args);
	va_end(args);
	for (size_t i = 0; i < all->n; i++) {
		if (all->list[i].rule == rule && strcmp(all->list[i].text, r.text) == 0) {
			all->list[i].n_more += all->list[i].line != line;
			return;
		}
	}
	if (all->n_of_rule[rule]++ >= REPORTS_MAX)
		return;
	all->list = allocated(reallocarray(all->list, all->n + 1, sizeof(r)));
	all->list[all->n++] = r;
}

/* Frees them */
static void reports_write(struct reports *all)
{
	for (size_t i = 0; i < all->n; i++)
		(void)fwrite(&all->list[i], sizeof(all->list[i]), 1, stdout);
	for (enum cib_rule rule = 0; rule < CIB_RULE_COUNT; rule++) {
		struct report rest = { .rule = rule };

		if (all->n_of_rule[rule] <= REPORTS_MAX)
			continue;
		(void)snprintf(rest.text, sizeof(rest.text), "%zu more are not shown",
			       all->n_of_rule[rule] - REPORTS_MAX);
		(void)fwrite(&rest, sizeof(rest), 1, stdout);
	}
	free(all->list);
}

/* ---- the places of exports ---- */

static bool is_on_mount(const struct nfs_export *x)
{
	return x->path != NULL && x->path[0] == '/' &&
	       (x->module == NULL || strcasecmp(x->module, "VFS") == 0 ||
		strcasecmp(x->module, "XFS") == 0);
}

/* NULL: it is not known */
static char *export_place(const struct mounts *mounts, const struct nfs_export *x)
{
	if (x->module != NULL && strcasecmp(x->module, "CEPH") == 0 && x->path != NULL)
		return place_in_ceph("", x->path);
	return is_on_mount(x) ? place_of(mounts, x->path) : NULL;
}

/* ---- the rules ---- */

static const char *name_of(const struct nfs_export *x)
{
	return x->path != NULL ? x->path : "without a path";
}

/* A client with a lease keeps its locks and data to itself. Without POSIX locks, smbd keeps them to Samba. */
static void share_judge(const struct search *s, const struct mounts *mounts, size_t section,
			const struct nfs_exports *e, char *const *places, struct reports *all)
{
	const bool has_oplocks = smb_conf_bool(s->conf, section, OPLOCKS, true);
	const bool has_posix = smb_conf_bool(s->conf, section, POSIX_LOCKING, true);
	const bool hides_locks = has_oplocks || !has_posix;
	const bool needs_acls = share_relies_on_acls(s->conf, section) &&
				!share_turns_on(s->conf, section, REVIEWED_ACLS);
	char *place = share_has_files(s->conf, section) && (hides_locks || needs_acls)
			  ? place_of_share(mounts, s->conf, section)
			  : NULL;

	for (size_t i = 0; place != NULL && i < e->n; i++) {
		if (!places_overlap(place, places[i]))
			continue;
		if (needs_acls)
			report(all, CIB_RULE_ACLS_BYPASSED, 0,
			       "[%.60s] has ACLs that the export %.100s ignores",
			       s->conf->sections[section].name, name_of(&e->list[i]));
		if (hides_locks)
			report(all, CIB_RULE_NFS_LOCKS, 0,
			       "[%.60s] overlaps the export %.100s, and lacks %s%s%s",
			       s->conf->sections[section].name, name_of(&e->list[i]),
			       has_oplocks ? "'oplocks = no'" : "",
			       has_oplocks && !has_posix ? " and " : "",
			       has_posix ? "" : "'posix locking = yes'");
		break;
	}
	free(place);
}

static bool is_missing(const struct mounts *mounts, const char *path)
{
	return access(path, F_OK) != 0 && errno == ENOENT &&
	       access(mounts_find(mounts, path)->directory, F_OK) == 0;
}

/* Ganesha makes directories only in its own pseudo filesystem (make_pseudofs_node()) */
static void nesting_judge(const struct mounts *mounts, const struct nfs_export *x,
			  struct reports *all)
{
	char *inner;

	if (x->outer == NULL || !is_on_mount(x->outer))
		return;
	inner =
	    place_tidy(text_format("%s/%s", x->outer->path, x->pseudo + strlen(x->outer->pseudo)));
	if (is_missing(mounts, inner))
		report(
		    all, CIB_RULE_NFS_EXPORTS, x->node->line,
		    "its Pseudo is inside the export in line %u, so it needs the directory %.160s",
		    x->outer->node->line, inner);
	free(inner);
}

/* Ganesha opens each part of the path with O_NOFOLLOW (open_dir_by_path_walk()) */
static bool has_link(const char *path)
{
	char *part = place_tidy(text_copy(path));
	bool is_link = false;
	struct stat st;

	for (; part[0] != '\0' && !is_link; *strrchr(part, '/') = '\0')
		is_link = lstat(part, &st) == 0 && S_ISLNK(st.st_mode);
	free(part);
	return is_link;
}

static bool is_root(const struct mount *m)
{
	return path_is_below("/", m->directory);
}

/* shared: the mount that has the file of exports */
static void path_judge(const struct mounts *mounts, const struct mount *shared,
		       const struct nfs_export *x, struct reports *all)
{
	char real[PATH_MAX];
	const struct mount *m = place_mount_of(mounts, x->path, real);
	const char *type = m->type;
	struct stat st;

	/* A server that runs does not notice the first three, but none starts any more */
	if (is_missing(mounts, x->path)) {
		report(all, CIB_RULE_NFS_EXPORTS, x->node->line, "%.160s does not exist", x->path);
		report(all, CIB_RULE_NFS_UNCHECKED, 0, "%.160s does not exist", x->path);
	} else if (stat(x->path, &st) == 0 && !S_ISDIR(st.st_mode)) {
		report(all, CIB_RULE_NFS_EXPORTS, x->node->line, "%.160s is no directory", x->path);
	} else if (has_link(x->path)) {
		report(all, CIB_RULE_NFS_EXPORTS, x->node->line,
		       "Ganesha follows no symbolic link in a Path; write %.160s", real);
	} else if (is_root(m) && !is_root(shared)) {
		report(all, CIB_RULE_NFS_EXPORTS, x->node->line,
		       "%.160s is on each node's own root filesystem, and does not move with an "
		       "address",
		       x->path);
	}
	if (strncmp(type, "fuse", strlen("fuse")) == 0)
		report(all, CIB_RULE_NFS_EXPORTS, x->node->line,
		       "the FSAL VFS is on a FUSE mount (%.40s), whose file handles do not survive "
		       "a move; %s",
		       type,
		       strstr(type, "ceph") != NULL ? "use the FSAL CEPH"
						    : "export a filesystem that the kernel mounts");
}

static void places_judge(const struct search *s, const struct mounts *mounts,
			 const struct nfs_exports *e, struct reports *all)
{
	const char *const guarded[] = { s->exports, s->lock != NULL ? s->lock : s->exports };
	char *own[] = { place_of(mounts, guarded[0]), place_of(mounts, guarded[1]) };
	char **places = allocated(calloc(e->n + 1, sizeof(*places))), real[PATH_MAX];
	const struct mount *shared = place_mount_of(mounts, s->exports, real);

	for (size_t i = 0; i < e->n; i++) {
		const struct nfs_export *x = &e->list[i];

		if (is_on_mount(x))
			path_judge(mounts, shared, x, all);
		nesting_judge(mounts, x, all);
		if ((places[i] = export_place(mounts, x)) == NULL)
			report(all, CIB_RULE_NFS_UNCHECKED, 0,
			       "the export %.100s needs an absolute path, and the FSAL VFS, "
			       "XFS or CEPH",
			       name_of(x));
		else if (path_is_below(own[0], places[i]) || path_is_below(own[1], places[i]))
			report(all, CIB_RULE_NFS_EXPOSES, 0, "the export %.100s contains %.100s",
			       name_of(x), guarded[path_is_below(own[1], places[i])]);
	}
	for (size_t section = 1; section < s->conf->n_sections; section++)
		share_judge(s, mounts, section, e, places, all);
	free(own[0]);
	free(own[1]);
	text_list_free(places, e->n);
}

static void note_report(void *all, enum nfs_note note, unsigned int line, const char *text)
{
	static const enum cib_rule rules[] = { [NFS_NOTE_ERROR] = CIB_RULE_NFS_EXPORTS,
					       [NFS_NOTE_IGNORED] = CIB_RULE_NFS_IGNORED,
					       [NFS_NOTE_SETTING] = CIB_RULE_NFS_SETTING };

	report(all, rules[note], line, "%s", text);
}

static int search_run(const void *search)
{
	const struct search *s = search;
	struct reports all = { .n = 0 };
	struct nfs_exports e;
	struct nfs_conf c;
	struct mounts mounts;

	if (mounts_read_details(s->mounts_path, &mounts) != 0)
		return EXIT_FAILURE;
	nfs_conf_read(&c, s->exports, s->version);
	free(nfs_conf_render(&c, "::", "/")); /* it may refuse, too */
	if (c.refusal[0] != '\0' && !c.is_unread)
		report(&all, CIB_RULE_NFS_EXPORTS, 0, "%s", c.refusal);
	if (c.text == NULL || c.syntax.fatal.line != 0)
		report(&all, CIB_RULE_NFS_UNCHECKED, 0, "%s", c.refusal);
	e = nfs_exports_list(&c);
	if (c.refusal[0] == '\0' && nfs_conf_is_blank(&c))
		report(&all, CIB_RULE_NFS_EXPORTS, 0, "%.160s is empty", s->exports);
	nfs_judge_run(&(struct nfs_judge){ &c, &e, note_report, &all });
	places_judge(s, &mounts, &e, &all);
	reports_write(&all);
	nfs_exports_free(&e);
	nfs_conf_free(&c);
	mounts_free(&mounts);
	return EXIT_SUCCESS;
}

/* ---- host names, which Ganesha looks up when it reads the file (add_client()) ---- */

struct host {
	char *name;
	int error; /* of getaddrinfo() */
};

static int host_compare(const void *a, const void *b)
{
	return strcmp(((const struct host *)a)->name, ((const struct host *)b)->name);
}

static void host_free(void *host)
{
	free(((struct host *)host)->name);
	free(host);
}

/* Takes the name, and lends the result for as long as the tree lives. Each name is looked up once. */
static const struct host *host_find(void **hosts, char *name)
{
	struct host *host = allocated(calloc(1, sizeof(*host))), **found;
	struct addrinfo *addresses;

	host->name = name;
	found = allocated(tsearch(host, hosts, host_compare));
	if (*found != host)
		host_free(host);
	else if ((host->error = getaddrinfo(name, NULL, NULL, &addresses)) == 0)
		freeaddrinfo(addresses);
	return *found;
}

static void hosts_judge(const struct nfs_node *block, unsigned int version, void **hosts,
			struct reports *all)
{
	size_t n_clients = 0, n_unknown = 0;

	NFS_EACH (node, block) {
		struct nfs_text values = nfs_values(node, version);
		struct nfs_value client;

		for (; nfs_is_setting(node, "Clients") && nfs_value_take(&values, &client);
		     n_clients++) {
			const struct host *host =
			    client.kind == NFS_WORD_NAME
				? host_find(hosts, nfs_value_text(client, version))
				: NULL;

			if (host == NULL || host->error == 0)
				continue;
			report(all, CIB_RULE_NFS_IGNORED, node->line,
			       "the client %.100s is not found: %s", host->name,
			       gai_strerror(host->error));
			n_unknown++;
		}
	}
	if (n_unknown > 0 && n_unknown == n_clients)
		report(all, CIB_RULE_NFS_EXPORTS, block->line,
		       "no host of this CLIENT is found, so Ganesha leaves the export out");
}

static int hosts_run(const void *search)
{
	const struct search *s = search;
	struct reports all = { .n = 0 };
	void *hosts = NULL;
	struct nfs_conf c;

	nfs_conf_read(&c, s->exports, s->version);
	NFS_EACH (block, &c.syntax.root) {
		const enum nfs_block kind = nfs_block_kind(block, NFS_BLOCK_ROOT, c.version);

		NFS_EACH (node, block)
			if (c.refusal[0] == '\0' &&
			    nfs_block_kind(node, kind, c.version) == NFS_BLOCK_CLIENT)
				hosts_judge(node, c.version, &hosts, &all);
	}
	reports_write(&all);
	tdestroy(hosts, host_free);
	nfs_conf_free(&c);
	return EXIT_SUCCESS;
}

/* ---- the parent ---- */

/* Returns whether the child has finished */
static bool child_check(int (*work)(const void *), const struct search *s, unsigned int timeout_ms,
			uint32_t nodeid, struct cib_findings *f)
{
	const char *name = strrchr(s->exports, '/') + 1;
	struct run r = run_function(work, s, timeout_ms);
	struct report found;

	for (size_t at = 0; at + sizeof(found) <= r.len_bytes; at += sizeof(found)) {
		memcpy(&found, r.output + at, sizeof(found));
		if (found.line == 0)
			cib_findings_add(f, found.rule, nodeid, "%s", found.text);
		else if (found.n_more == 0)
			cib_findings_add(f, found.rule, nodeid, "line %u of %.24s: %s", found.line,
					 name, found.text);
		else
			cib_findings_add(f, found.rule, nodeid,
					 "line %u of %.24s, and %zu more: %s", found.line, name,
					 found.n_more, found.text);
	}
	if (r.failure[0] != '\0')
		cib_findings_add(f, CIB_RULE_NFS_UNCHECKED, nodeid, "%s%.160s: %s",
				 work == hosts_run ? "looking up the clients of " : "", s->exports,
				 r.failure);
	free(r.output);
	return r.failure[0] == '\0';
}

/* The version by which the file is read, for one of nfs_version_find() */
static unsigned int version_assumed(unsigned int found)
{
	return found == 0		      ? NFS_VERSION_KNOWN
	       : found == NFS_VERSION_UNNAMED ? NFS_VERSION_NEXT
					      : found;
}

/* The resolver may hang too, and must not take the other findings with it */
static void file_check(struct search *s, unsigned int timeout_ms, uint32_t nodeid,
		       struct cib_findings *f)
{
	if (s->version == 0)
		s->version = nfs_version_find(timeout_ms);
	if (s->version != version_assumed(s->version)) {
		s->version = version_assumed(s->version);
		cib_findings_add(f, CIB_RULE_NFS_UNCHECKED, nodeid,
				 "ganesha.nfsd -v prints no version on this node, so the file is "
				 "read as Ganesha %u would",
				 s->version);
	}
	if (child_check(search_run, s, timeout_ms, nodeid, f))
		(void)child_check(hosts_run, s, timeout_ms, nodeid, f);
}

static const char *exports_of(const struct cib_primitive *p)
{
	const char *file = cib_is_nfs(p) ? cib_param(p, "exports").text : NULL;

	return file != NULL && file[0] == '/' ? file : "";
}

/* The file of exports of that primitive; "": it has none, or an earlier one has the same */
static const char *exports_new_at(const struct cib *cib, size_t primitive)
{
	const char *file = exports_of(&cib->primitives[primitive]);

	for (size_t i = 0; i < primitive && file[0] != '\0'; i++)
		if (strcmp(exports_of(&cib->primitives[i]), file) == 0)
			return "";
	return file;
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

	for (size_t i = 0; i < cib->n_primitives; i++)
		if ((s.exports = exports_new_at(cib, i))[0] != '\0')
			file_check(&s, timeout_ms, nodeid, f);
}

/* ---- for setup ---- */

static void places_add(struct nfs_places *found, const struct mounts *mounts, const char *file,
		       unsigned int timeout_ms)
{
	struct nfs_exports e;
	struct nfs_conf c;

	nfs_conf_read(&c, file, version_assumed(nfs_version_find(timeout_ms)));
	found->is_complete &= c.refusal[0] == '\0' && !nfs_conf_is_blank(&c);
	e = nfs_exports_list(&c);
	found->list =
	    allocated(reallocarray(found->list, found->n + e.n + 1, sizeof(*found->list)));
	for (const struct nfs_export *x = e.list; x < e.list + e.n; x++) {
		char *place = export_place(mounts, x);

		found->is_complete &= place != NULL;
		found->list[found->n++] = (struct nfs_place){ text_copy(name_of(x)), place };
	}
	nfs_exports_free(&e);
	nfs_conf_free(&c);
}

struct nfs_places nfs_places_find(const struct cib *cib, const struct mounts *mounts,
				  unsigned int timeout_ms)
{
	struct nfs_places found = { .is_complete = true };

	for (size_t i = 0; i < cib->n_primitives; i++)
		if (exports_new_at(cib, i)[0] != '\0')
			places_add(&found, mounts, exports_new_at(cib, i), timeout_ms);
	return found;
}

const char *nfs_places_overlap(const struct nfs_places *exports, const char *place)
{
	for (size_t i = 0; i < exports->n; i++)
		if (places_overlap(place, exports->list[i].place))
			return exports->list[i].path;
	return NULL;
}

void nfs_places_free(struct nfs_places *exports)
{
	for (size_t i = 0; i < exports->n; i++) {
		free(exports->list[i].path);
		free(exports->list[i].place);
	}
	free(exports->list);
}
