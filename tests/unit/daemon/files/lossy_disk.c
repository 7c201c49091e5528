/* SPDX-License-Identifier: GPL-3.0-or-later */
/* lossy_disk.c: see lossy_disk.h */
#include "lossy_disk.h"

#include <assert.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

enum { SECTOR = 512, NAMES = 16, NAME_SIZE = 64, FILES = 512, MOMENTS = 256 };

struct version {
	uint8_t *p;
	size_t len;
};

/* It stays open, so that no other gets its number. Closing it would also give up this process's locks in it. */
struct file {
	ino_t ino;
	int fd;
	struct version version[MOMENTS]; /* the first is on disk */
	size_t n;
};

struct listing {
	struct file *file[NAMES]; /* by the number of the name */
};

static struct lossy_disk *disk;
static bool is_watching;
static char name[NAMES][NAME_SIZE];
static struct file *file[FILES];
static struct listing listing[MOMENTS]; /* the first is on disk */
static size_t names, files, listings;

static bool ends_with(const char *text, const char *end)
{
	return end != NULL && strlen(text) >= strlen(end) &&
	       strcmp(text + strlen(text) - strlen(end), end) == 0;
}

/* ---- recording ---- */

static size_t name_number(const char *text)
{
	size_t i = 0;

	while (i < names && strcmp(name[i], text) != 0)
		i++;
	assert(i < NAMES && strlen(text) < NAME_SIZE);
	if (i == names)
		memcpy(name[names++], text, strlen(text) + 1);
	return i;
}

static struct file *file_of(ino_t ino)
{
	for (size_t i = 0; i < files; i++)
		if (file[i]->ino == ino)
			return file[i];
	return NULL;
}

static struct file *file_new(int directory, const char *text, ino_t ino)
{
	struct file *f = calloc(1, sizeof(*f));

	assert(f != NULL && files < FILES);
	f->ino = ino;
	f->fd = openat(directory, text, O_RDONLY);
	f->n = 1; /* empty */
	file[files] = f;
	files++;
	return f;
}

static bool file_classify(struct file *f)
{
	const struct version *last = &f->version[f->n - 1];
	struct version now = { .len = (size_t)lseek(f->fd, 0, SEEK_END) };

	now.p = malloc(now.len + 1);
	if (now.p == NULL || pread(f->fd, now.p, now.len, 0) != (ssize_t)now.len)
		abort();
	if (now.len == last->len && (now.len == 0 || memcmp(now.p, last->p, now.len) == 0)) {
		free(now.p);
		return false;
	}
	assert(f->n < MOMENTS);
	f->version[f->n++] = now;
	return true;
}

static void file_keep_last(struct file *f)
{
	for (size_t i = 0; i + 1 < f->n; i++)
		free(f->version[i].p);
	f->version[0] = f->version[f->n - 1];
	f->n = 1;
}

static bool directory_check(void)
{
	DIR *d = opendir(disk->directory);
	struct listing now = { 0 };
	bool has_changed = false;
	struct stat st;

	assert(d != NULL);
	for (struct dirent *e; (e = readdir(d)) != NULL;) {
		struct file *f;

		if (fstatat(dirfd(d), e->d_name, &st, 0) != 0 || !S_ISREG(st.st_mode))
			continue;
		f = file_of(st.st_ino);
		f = f != NULL ? f : file_new(dirfd(d), e->d_name, st.st_ino);
		now.file[name_number(e->d_name)] = f;
		has_changed |= file_classify(f);
	}
	closedir(d);
	if (listings > 0 && memcmp(&now, &listing[listings - 1], sizeof(now)) == 0)
		return has_changed;
	assert(listings < MOMENTS);
	listing[listings++] = now;
	return true;
}

void lossy_disk_scan(void)
{
	if (!is_watching)
		return;
	is_watching = false;
	if (directory_check())
		disk->changed();
	is_watching = true;
}

void lossy_disk_begin(struct lossy_disk *d)
{
	disk = d;
	(void)directory_check();
	for (size_t i = 0; i < files; i++)
		file_keep_last(file[i]);
	is_watching = true;
}

void lossy_disk_end(void)
{
	is_watching = false;
	while (files > 0) {
		struct file *f = file[--files];

		file_keep_last(f);
		free(f->version[0].p);
		close(f->fd);
		free(f);
	}
	names = listings = 0;
}

static int synced(int fd, bool may_lie)
{
	struct stat st;
	struct file *f;

	if (!is_watching)
		return 0;
	lossy_disk_scan();
	disk->syncs++;
	if (disk->errors > 0) {
		disk->errors--;
		errno = EIO;
		return -1;
	}
	if (fstat(fd, &st) != 0)
		return -1;
	if (S_ISDIR(st.st_mode)) {
		listing[0] = listing[listings - 1];
		listings = 1;
		return 0;
	}
	f = file_of(st.st_ino);
	for (size_t i = 0; i < names; i++)
		if (may_lie && listing[listings - 1].file[i] == f &&
		    ends_with(name[i], disk->lying))
			return 0;
	file_keep_last(f);
	return 0;
}

/* ---- in place of libc's ---- */

#define WATCHED(call)                                                                              \
	long rc;                                                                                   \
	int error;                                                                                 \
                                                                                                   \
	lossy_disk_scan();                                                                         \
	rc = (call);                                                                               \
	error = errno;                                                                             \
	lossy_disk_scan();                                                                         \
	errno = error

int fsync(int fd)
{
	return synced(fd, false);
}

int fdatasync(int fd)
{
	return synced(fd, true);
}

/* libtdb calls it behind an fdatasync() */
int msync(void *p, size_t len, int flags)
{
	(void)p, (void)len, (void)flags;
	if (is_watching)
		disk->syncs++;
	return 0;
}

/* ... and this when a transaction is in the file, and its recovery area is still valid */
int futimens(int fd, const struct timespec times[2])
{
	(void)fd, (void)times;
	lossy_disk_scan();
	return 0;
}

ssize_t write(int fd, const void *p, size_t len)
{
	WATCHED(syscall(SYS_write, fd, p, len));
	return rc;
}

ssize_t pwrite(int fd, const void *p, size_t len, off_t at)
{
	WATCHED(syscall(SYS_pwrite64, fd, p, len, at));
	return rc;
}

int renameat2(int from_directory, const char *from, int to_directory, const char *to,
	      unsigned int flags)
{
	WATCHED(syscall(SYS_renameat2, from_directory, from, to_directory, to, flags));
	return (int)rc;
}

int rename(const char *from, const char *to)
{
	return renameat2(AT_FDCWD, from, AT_FDCWD, to, 0);
}

int unlink(const char *path)
{
	WATCHED(unlinkat(AT_FDCWD, path, 0));
	return (int)rc;
}

/* ---- the loss ---- */

static const struct version *version_any(const struct file *f)
{
	return &f->version[(size_t)random() % f->n];
}

/* style 0: each sector by itself; 1: whole pages; 2: all as at one moment */
static void file_fail(const struct file *f, int fd, bool may_be_noise)
{
	const struct version *old = &f->version[0], *v = version_any(f);
	size_t len = v->len;
	uint8_t *p = calloc(1, len + SECTOR);
	long style = random() % 3;

	assert(p != NULL);
	for (size_t at = 0; at < len; at += SECTOR) {
		if (style == 0 || (style == 1 && at % 4096 == 0))
			v = version_any(f);
		if (at >= v->len)
			continue;
		memcpy(p + at, v->p + at, v->len - at < SECTOR ? v->len - at : SECTOR);
		if (may_be_noise && v != old && at > 0 && random() % 16 == 0 &&
		    (at + SECTOR > old->len || memcmp(p + at, old->p + at, SECTOR) != 0))
			memset(p + at, (int)random(), SECTOR);
	}
	if (pwrite(fd, p, len, 0) != (ssize_t)len)
		abort();
	free(p);
}

void lossy_disk_fail(const char *to)
{
	struct listing left = listing[0];
	DIR *d = opendir(to);

	assert(d != NULL);
	for (struct dirent *e; (e = readdir(d)) != NULL;)
		(void)unlinkat(dirfd(d), e->d_name, 0);
	for (size_t k = 1; k < listings; k++) {
		if (random() % 2 == 0)
			continue;
		for (size_t i = 0; i < names; i++)
			if (listing[k].file[i] != listing[k - 1].file[i])
				left.file[i] = listing[k].file[i];
	}
	for (size_t i = 0; i < names; i++) {
		int fd =
		    left.file[i] != NULL ? openat(dirfd(d), name[i], O_WRONLY | O_CREAT, 0600) : -1;

		if (fd < 0)
			continue;
		file_fail(left.file[i], fd, ends_with(name[i], disk->torn));
		close(fd);
	}
	closedir(d);
}
