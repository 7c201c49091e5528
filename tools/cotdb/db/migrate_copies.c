/* SPDX-License-Identifier: GPL-3.0-or-later */
/* migrate_copies.c: finds files of persistent databases (migrate_copies.h) */
#include "migrate_copies.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "array.h"
#include "tools/common/text_list.h"

#define DEPTH_MOST	 4 /* directory levels: one for each node, and /var/lib/ctdb in it */
#define BACKUP_NAME_AT	 40U
#define BACKUP_NAME_SIZE 64U

/* Derives the database's name, such as passdb.tdb from passdb.tdb.0 */
static bool name_of_tdb(const char *file, char name[CONTENT_NAME_SIZE])
{
	const char *end = strrchr(file, '.');
	size_t len = end != NULL ? (size_t)(end - file) : 0;

	if (len <= 4 || len >= CONTENT_NAME_SIZE || memcmp(end - 4, ".tdb", 4) != 0 ||
	    end[1] == '\0' || strspn(end + 1, "0123456789") != strlen(end + 1))
		return false;
	memcpy(name, file, len);
	name[len] = '\0';
	return true;
}

/* The name that a file of `ctdb backupdb` has in its header (content.c). What else is wrong with it shows later. */
static bool name_of_backup(const char *path, char name[CONTENT_NAME_SIZE])
{
	char head[BACKUP_NAME_AT + BACKUP_NAME_SIZE];
	uint64_t version = 0;
	int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
	ssize_t n = fd >= 0 ? read(fd, head, sizeof(head)) : -1;

	if (fd >= 0)
		(void)close(fd);
	if (n != (ssize_t)sizeof(head))
		return false;
	memcpy(&version, head, sizeof(version));
	if (version != 3 || head[BACKUP_NAME_AT] == '\0' ||
	    memchr(head + BACKUP_NAME_AT, '\0', BACKUP_NAME_SIZE) == NULL)
		return false;
	memcpy(name, head + BACKUP_NAME_AT, BACKUP_NAME_SIZE);
	return true;
}

static int add(struct migrate_copies *c, const char *path, int depth);

static int add_directory(struct migrate_copies *c, const char *path, int depth)
{
	struct dirent **entry;
	int n = scandir(path, &entry, NULL, alphasort), rc = 0;

	if (n < 0)
		return -errno;
	for (int i = 0; i < n; i++) {
		const char *name = entry[i]->d_name;
		char *below;

		below = text_format("%s%s%s", path, path[strlen(path) - 1] == '/' ? "" : "/", name);
		if (strcmp(name, "volatile") == 0 || strcmp(name, "state") == 0)
			text_list_add(&c->skipped, &c->skipped_n,
				      "%s: not needed: Samba recreates volatile databases, and "
				      "cotdb keeps its own state",
				      below);
		else if (name[0] != '.' && rc == 0)
			rc = add(c, below, depth + 1);
		free(below);
		free(entry[i]);
	}
	free(entry);
	return rc;
}

/* ctdbd before 4.9 has its volatile databases in the directory that `persistent` is in */
static bool is_beside_persistent(const char *path, const char *name)
{
	char *directory;
	struct stat st;
	bool is;

	directory = text_format("%.*spersistent", (int)(name - path), path);
	is = stat(directory, &st) == 0 && S_ISDIR(st.st_mode);
	free(directory);
	return is;
}

static int add(struct migrate_copies *c, const char *path, int depth)
{
	const char *slash = strrchr(path, '/'), *name = slash != NULL ? slash + 1 : path;
	struct migrate_copy copy = { .path = NULL };
	bool is_backup;
	struct stat st;

	if (stat(path, &st) != 0) {
		if (depth == 0)
			return -errno;
		st = (struct stat){
			.st_mode = S_IFREG
		}; /* a database's shows as one that cannot be read */
	}
	if (S_ISDIR(st.st_mode) && depth < DEPTH_MOST)
		return add_directory(c, path, depth);
	/* A backup may have any name, even that of another database */
	is_backup = S_ISREG(st.st_mode) && name_of_backup(path, copy.database);
	if (!is_backup && (!S_ISREG(st.st_mode) || !name_of_tdb(name, copy.database))) {
		text_list_add(&c->skipped, &c->skipped_n,
			      "%s: neither NAME.tdb.N nor a backup by ctdb backupdb", path);
		return 0;
	}
	if (!is_backup && is_beside_persistent(path, name)) {
		text_list_add(
		    &c->skipped, &c->skipped_n,
		    "%s: volatile, like all of ctdbd's files outside the directory persistent",
		    path);
		return 0;
	}
	/* `cotdb db restore` looks for a name without a slash among the cluster's own files */
	copy.path = text_format("%s%s", slash != NULL ? "" : "./", path);
	c->copy = array_resize(c->copy, c->n + 1, sizeof(*c->copy));
	c->copy[c->n++] = copy;
	return 0;
}

int migrate_copies_add(struct migrate_copies *c, const char *path)
{
	return *path != '\0' ? add(c, path, 0) : -ENOENT;
}

static int copy_order(const void *a, const void *b)
{
	const struct migrate_copy *x = a, *y = b;
	int order = strcmp(x->database, y->database);

	return order != 0 ? order : strcmp(x->path, y->path);
}

void migrate_copies_sort(struct migrate_copies *c)
{
	if (c->n > 0)
		qsort(c->copy, c->n, sizeof(*c->copy), copy_order);
}

void migrate_copies_free(struct migrate_copies *c)
{
	for (size_t i = 0; i < c->n; i++)
		free(c->copy[i].path);
	text_list_free(c->skipped, c->skipped_n);
	free(c->copy);
	*c = (struct migrate_copies){ .n = 0 };
}

bool migrate_copy_is_newer(const struct content *a, const struct content *b)
{
	if (a->seqnum != b->seqnum)
		return a->seqnum > b->seqnum;
	return a->newest_rsn > b->newest_rsn;
}
