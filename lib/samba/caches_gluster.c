/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * caches_gluster.c: what GlusterFS's client says of itself in the directory .meta of its mount (caches.h).
 *
 * graphs/active/volfile lists the translators in use, each after those below it (volfile_file_fill()). It also has the
 * volume's password, so no part of it is passed on. root/private has the state of the FUSE bridge (fuse_priv_dump()).
 *
 * The bricks can notify a client of another one's write, but do not wait until it has dropped its copy. So no cache of
 * file data is safe, with or without features.cache-invalidation.
 */
#include "config.h"
#include "caches.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/status/field.h"

static constexpr size_t META_MAX_BYTES = 4 << 20; /* a brick takes less than 1 KiB */
static constexpr size_t SET_MAX = 64;		  /* bricks that hold one file */

struct translator {
	const char *type, *host;
	bool is_passed_through;
	size_t arbiters, redundancy;
};

struct graph {
	const char *hosts[SET_MAX]; /* of the bricks that belong to no set yet */
	size_t n_hosts;
	bool has_set, has_weak_set, has_write_behind, is_complete;
	bool is_distributed; /* a later brick is not the volume's, but serves its snapshots */
};

static void option_take(struct translator *t, const char *name, const char *value)
{
	if (strcmp(name, "remote-host") == 0)
		t->host = value;
	else if (strcmp(name, "pass-through") == 0)
		t->is_passed_through = smb_list_has("on yes true enable 1", value);
	else if (strcmp(name, "arbiter-count") == 0 || strcmp(name, "thin-arbiter") == 0)
		t->arbiters = 1;
	else if (strcmp(name, "redundancy") == 0)
		t->redundancy = strtoul(value, nullptr, 10);
}

/* Ends a set whose first n bricks have data, and which can do without `spare` of them. A write returns when all bricks
 * of the set have answered (afr_writev_wind_cbk()). */
static void set_end(struct graph *g, size_t n, size_t spare)
{
	g->has_set = true;
	g->has_weak_set |= n == 0 || g->n_hosts > SET_MAX;
	for (size_t i = 0; i < n && !g->has_weak_set; i++) {
		size_t on_host = 0;

		for (size_t k = 0; k < n; k++)
			on_host += strcmp(g->hosts[i], g->hosts[k]) == 0;
		g->has_weak_set = on_host > spare;
	}
	g->n_hosts = 0;
}

static void cache_take(struct graph *g, const char *name, json *mount)
{
	const bool is_write_behind = strcmp(name, CACHE_WRITE_BEHIND) == 0;
	json *caches = field(mount, "caches");

	if (!smb_list_has_exactly(CACHE_WRITE_BEHIND " " CACHE_QUICK_READ " io-cache read-ahead",
				  name))
		return;
	g->has_write_behind |= is_write_behind;
	if (!is_write_behind || !field_bool(mount, "is_bypassed", false))
		json_object_array_add(caches, json_object_new_string(name));
}

static void translator_take(struct graph *g, const struct translator *t, json *mount)
{
	static const char performance[] = "performance/";
	const size_t with_data = g->n_hosts > t->arbiters ? g->n_hosts - t->arbiters : 0;

	if (strcmp(t->type, "protocol/client") == 0 && !g->is_distributed) {
		if (g->n_hosts < SET_MAX)
			g->hosts[g->n_hosts] = t->host;
		g->n_hosts++;
	} else if (strcmp(t->type, "cluster/replicate") == 0) {
		set_end(g, with_data, with_data > 0 ? with_data - 1 : 0);
	} else if (strcmp(t->type, "cluster/disperse") == 0) {
		set_end(g, g->n_hosts, t->redundancy);
	} else if (strcmp(t->type, "cluster/distribute") == 0) {
		g->is_distributed = true;
	} else if (strcmp(t->type, "debug/io-stats") == 0) { /* it is above all caches */
		g->is_complete = true;
	} else if (strncmp(t->type, performance, strlen(performance)) == 0 &&
		   !t->is_passed_through) {
		cache_take(g, t->type + strlen(performance), mount);
	}
}

bool gluster_volfile_judge(char *text, json *mount)
{
	static const struct translator none = { .type = "", .host = "" };
	struct translator t = none;
	struct graph g = {};

	(void)add_list(mount, "caches");
	for (char *line; (line = strsep(&text, "\n")) != nullptr;) {
		char *rest;
		const char *word = strtok_r(line, " ", &rest);
		const char *name = word != nullptr ? strtok_r(nullptr, " ", &rest) : nullptr;
		const char *value = name != nullptr ? strtok_r(nullptr, " ", &rest) : nullptr;

		if (value != nullptr && strcmp(word, "option") == 0) {
			option_take(&t, name, value);
		} else if (name != nullptr && strcmp(word, "type") == 0) {
			t.type = name;
		} else if (word != nullptr && strcmp(word, "end-volume") == 0) {
			translator_take(&g, &t, mount);
			t = none;
		}
	}
	add_bool(mount, "is_replicated",
		 g.is_complete && g.has_set && !g.has_weak_set && g.n_hosts == 0 &&
		     !g.has_write_behind);
	return g.is_complete;
}

/* These files have no size. The caller frees the result. nullptr: "why" is set. */
static char *meta_read(json *mount, const char *name)
{
	char path[PATH_MAX + 64], why[128], *text = malloc(META_MAX_BYTES);
	ssize_t len;
	int fd;

	(void)snprintf(path, sizeof(path), "%s/.meta/%s", field_text(mount, "mount", ""), name);
	fd = text != nullptr ? open(path, O_RDONLY | O_CLOEXEC) : -1;
	len = fd >= 0 ? fd_read(fd, text, META_MAX_BYTES) : -errno;
	if (fd >= 0)
		(void)close(fd);
	if (text != nullptr && len >= 0 && (size_t)len < META_MAX_BYTES) {
		text[len] = '\0';
		return text;
	}
	(void)snprintf(why, sizeof(why), "cannot read .meta/%s: %s", name,
		       strerror(len < 0 ? (int)-len : EFBIG));
	add_text(mount, "why", why);
	free(text);
	return nullptr;
}

/* Only the mode 1 keeps all opens out of the page cache (fuse_fd_cbk()) */
static void page_cache_read(json *mount)
{
	static const char key[] = "\ndirect_io_mode = ";
	char *text = meta_read(mount, "root/private");
	const char *mode = text != nullptr ? strstr(text, key) : nullptr;

	if (mode != nullptr && mode[strlen(key)] != '1')
		json_object_array_add(field(mount, "caches"), json_object_new_string(CACHE_PAGES));
	else if (mode == nullptr && text != nullptr)
		add_text(mount, "why", ".meta/root/private has no direct_io_mode");
	free(text);
}

void gluster_caches_read(json *mount)
{
	char *text = meta_read(mount, "graphs/active/volfile");

	if (text == nullptr)
		return;
	if (!gluster_volfile_judge(text, mount))
		add_text(mount, "why", ".meta/graphs/active/volfile has an unknown format");
	if (!field_bool(mount, "is_bypassed", false))
		page_cache_read(mount);
	free(text);
}
