/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * space.c: see space.h. The space needed follows from how libtdb makes a file longer
 * (tdb_expand_adjust): by a quarter, or a tenth of what is above 100 MiB, and by at least a hundred
 * times the record that does not fit, or twice if that is above 100 KiB. A transaction may do this
 * twice: for its records, and for the old content of what it overwrites, which it keeps until it
 * has ended.
 */
#include "space.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include "filesystem.h"

#define MIB	       (1ULL << 20)
#define VOLATILE_BYTES (16 * MIB) /* a new database takes 4.3 MB before its first record */
#define STATE_BYTES    (1 * MIB)
#define LOG_BYTES      (4 * MIB)
#define INODES	       32U
#define LOW_TIMES      4U
#define RESTART_TIMES  2U
#define RECORD_BYTES   (16ULL << 10) /* of a large record of Samba */
/* What a small transaction overwrites besides its records: lists and headers */
#define OVERWRITE_BYTES (64ULL << 10)

static uint64_t growth(uint64_t file_bytes, uint64_t record_bytes)
{
	uint64_t by_file = file_bytes / (file_bytes > 100 * MIB ? 10 : 4);
	uint64_t by_record = record_bytes * (record_bytes > 100 * 1024 ? 2 : 100);

	return by_file > by_record ? by_file : by_record;
}

static uint64_t commit_bytes(uint64_t file_bytes, uint64_t records_bytes)
{
	uint64_t grown = growth(file_bytes, records_bytes);

	return grown + growth(file_bytes + grown, records_bytes + OVERWRITE_BYTES);
}

/* Whether the name is NAME.tdb.PNN. Only those files grow; saved files do not. */
static bool is_database(const char *file)
{
	const char *number = strstr(file, ".tdb.");

	return number != NULL && number[5] != '\0' &&
	       number[5 + strspn(number + 5, "0123456789")] == '\0';
}

struct space_files space_files(const char *dir)
{
	struct space_files files = { 0 };
	DIR *d = opendir(dir);
	struct dirent *entry;
	struct stat st;

	while (d != NULL && (entry = readdir(d)) != NULL) {
		uint64_t bytes;

		if (!is_database(entry->d_name) ||
		    fstatat(dirfd(d), entry->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 ||
		    !S_ISREG(st.st_mode))
			continue;
		bytes = (uint64_t)st.st_blocks * 512;
		files.bytes += bytes;
		if (bytes > files.largest_bytes)
			files.largest_bytes = bytes;
	}
	if (d != NULL)
		closedir(d);
	return files;
}

static int directory_path(const struct options *o, enum space_folder directory, struct space *s)
{
	static const enum option_id option[SPACE_DIRECTORIES] = {
		[SPACE_VOLATILE] = OPTION_volatile_dir,
		[SPACE_PERSISTENT] = OPTION_persistent_dir,
		[SPACE_STATE] = OPTION_state_dir,
		[SPACE_LOG] = OPTION_log_file,
	};
	const char *text = o->text[option[directory]];
	char *slash;
	int n = snprintf(s->path, sizeof(s->path), "%s", text);

	s->name = option_table[option[directory]].name;
	if (n < 0 || (size_t)n >= sizeof(s->path))
		return -ENAMETOOLONG;
	if (directory != SPACE_LOG)
		return 0;
	slash = strrchr(s->path, '/');
	if (slash == NULL)
		return -ENOENT;
	slash[slash == s->path] = '\0';
	return 0;
}

static uint64_t directory_needed_bytes(enum space_folder directory, const struct space_files *files)
{
	uint64_t bytes;

	switch (directory) {
	case SPACE_VOLATILE:
		bytes = growth(files->largest_bytes, RECORD_BYTES);
		return bytes > VOLATILE_BYTES ? bytes : VOLATILE_BYTES;
	case SPACE_PERSISTENT:
		return commit_bytes(files->largest_bytes, RECORD_BYTES);
	case SPACE_STATE:
		return STATE_BYTES;
	default:
		return LOG_BYTES;
	}
}

int space_look(const struct options *o, enum space_folder directory,
	       const struct space_files *files, struct space *s)
{
	struct statvfs v;
	struct statfs fs;
	int rc;

	memset(s, 0, sizeof(*s));
	rc = directory_path(o, directory, s);
	if (rc != 0)
		return rc;
	if (statvfs(s->path, &v) != 0 || statfs(s->path, &fs) != 0)
		return -errno;
	s->size_bytes = (uint64_t)v.f_blocks * v.f_frsize;
	s->free_bytes = (uint64_t)v.f_bavail * v.f_frsize; /* as df reports it */
	s->free_inodes = v.f_files != 0 ? v.f_ffree : UINT64_MAX;
	s->need_bytes = directory_needed_bytes(directory, files);
	s->need_inodes = INODES;
	s->write_error = filesystem_write_error(s->path, &fs);
	if (s->write_error != 0 || s->free_bytes < s->need_bytes || s->free_inodes < s->need_inodes)
		s->level = directory == SPACE_LOG ? SPACE_LOW : SPACE_SHORT;
	else if (directory != SPACE_LOG && (s->free_bytes < LOW_TIMES * s->need_bytes ||
					    s->free_inodes < LOW_TIMES * s->need_inodes))
		s->level = SPACE_LOW;
	return 0;
}

void space_text(const struct space *s, char *text, size_t size)
{
	if (s->write_error != 0)
		snprintf(text, size, "cannot write to %s (%s): %s", s->path, s->name,
			 strerror(s->write_error));
	else if (s->free_inodes < LOW_TIMES * s->need_inodes && s->free_bytes >= s->need_bytes)
		snprintf(text, size,
			 "%" PRIu64 " inodes are free in %s (%s), %" PRIu64 " are needed",
			 s->free_inodes, s->path, s->name, s->need_inodes);
	else
		snprintf(text, size, "%.1f MiB are free in %s (%s), %.1f MiB are needed",
			 (double)s->free_bytes / MIB, s->path, s->name,
			 (double)s->need_bytes / MIB);
}

void space_advice(const struct space *s, char *text, size_t size)
{
	char what[sizeof(s->path) + 200];

	space_text(s, what, sizeof(what));
	if (s->write_error != 0)
		snprintf(text, size, "%s; check the disk and the kernel's log", what);
	else
		snprintf(text, size,
			 "%s disk space: %s; free some space there, or enlarge the filesystem",
			 s->level == SPACE_SHORT ? "out of" : "low on", what);
}

/* A filesystem that has shut down after an error need not show that in its flags */
static int directory_write_error(const char *path)
{
	int fd = open(path, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

	if (fd < 0)
		return errno == EROFS || errno == EIO ? errno : 0;
	close(fd);
	return 0;
}

/* The volatile databases are recreated, and may be smaller then. So a restart never waits for more space than can
 * become free. */
static uint64_t restart_needed_bytes(const struct space *s, enum space_folder directory,
				     const struct space_files *had)
{
	uint64_t bytes = RESTART_TIMES * s->need_bytes, most = s->size_bytes / 4 * 3;

	if (directory != SPACE_VOLATILE)
		return bytes;
	bytes += had->bytes;
	return bytes > most && s->need_bytes < most ? most : bytes;
}

bool space_is_back(const struct options *o, const struct space_files *had, char *text, size_t size)
{
	for (enum space_folder i = SPACE_VOLATILE; i < SPACE_LOG; i++) {
		const struct space_files now = space_files(o->text[OPTION_persistent_dir]);
		struct space s;

		if (space_look(o, i, i == SPACE_VOLATILE ? had : &now, &s) != 0)
			continue; /* the start will report the error */
		s.need_bytes = restart_needed_bytes(&s, i, had);
		s.need_inodes *= RESTART_TIMES;
		if (s.write_error == 0)
			s.write_error = directory_write_error(s.path);
		if (s.write_error == 0 && s.free_bytes >= s.need_bytes &&
		    s.free_inodes >= s.need_inodes)
			continue;
		space_text(&s, text, size);
		return false;
	}
	return true;
}

static int free_space(int fd, uint64_t *free_bytes)
{
	struct statvfs v;

	*free_bytes = 0;
	if (fstatvfs(fd, &v) != 0)
		return -errno;
	*free_bytes = (uint64_t)v.f_bavail * v.f_frsize;
	return (v.f_flag & ST_RDONLY) != 0 ? -EROFS : 0;
}

static int file_space(int fd, uint64_t *file_bytes, uint64_t *free_bytes)
{
	struct stat st;

	if (fstat(fd, &st) != 0)
		return -errno;
	*file_bytes = (uint64_t)st.st_size;
	return free_space(fd, free_bytes);
}

/* libtdb keeps the old content until the transaction has ended */
static uint64_t replace_bytes(uint64_t file_bytes, uint64_t records_bytes)
{
	return 2 * file_bytes + records_bytes;
}

int space_for_commit(int fd, uint64_t records_bytes, bool keeps)
{
	uint64_t file_bytes, free_bytes, needed;
	int rc = file_space(fd, &file_bytes, &free_bytes);

	if (rc != 0)
		return rc;
	needed = commit_bytes(file_bytes, records_bytes);
	if (keeps)
		needed += replace_bytes(file_bytes, records_bytes);
	return free_bytes < needed ? -ENOSPC : 0;
}

int space_for_replace(int fd, uint64_t records_bytes)
{
	uint64_t file_bytes, free_bytes;
	int rc = file_space(fd, &file_bytes, &free_bytes);

	return rc == 0 && free_bytes < replace_bytes(file_bytes, records_bytes) ? -ENOSPC : rc;
}

bool space_for_log(int fd, uint64_t file_bytes, uint64_t log_bytes, bool has_log)
{
	uint64_t free_bytes, needed;

	if (free_space(fd, &free_bytes) != 0)
		return false;
	needed = log_bytes + 2 * commit_bytes(file_bytes, log_bytes);
	/* A new log must leave enough space not to cause a warning */
	if (!has_log)
		needed += file_bytes + LOW_TIMES * commit_bytes(file_bytes, RECORD_BYTES);
	return free_bytes >= needed;
}

bool space_is_near_limit(int fd, uint64_t records_bytes)
{
	struct stat st;

	return fstat(fd, &st) == 0 &&
	       (uint64_t)st.st_size + commit_bytes((uint64_t)st.st_size, records_bytes) >
		   SPACE_FILE_LIMIT;
}

/* Changing a record touches three pages: its own, that of its predecessor in the chain, and its neighbour's. New
 * records are written side by side, and change the hash table. */
int space_for_undo(int fd, uint64_t records_bytes, uint64_t changed_n)
{
	uint64_t saved = changed_n * 3 * 4096 + 2 * records_bytes + 4 * MIB, file_bytes, free_bytes;
	int rc;

	if (saved <= 16 * MIB) /* fits even a file at its size limit */
		return 0;
	rc = file_space(fd, &file_bytes, &free_bytes);
	if (rc != 0)
		return rc;
	if (saved > file_bytes)
		saved = file_bytes;
	if (file_bytes + saved > UINT32_MAX)
		return -EFBIG;
	return free_bytes < growth(file_bytes, records_bytes) + growth(file_bytes, saved) ? -ENOSPC
											  : 0;
}
