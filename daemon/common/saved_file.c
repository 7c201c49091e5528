/* SPDX-License-Identifier: GPL-3.0-or-later */
/* saved_file.c: see saved_file.h */
#include "saved_file.h"

#include <ctype.h>
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

static const char time_pattern[] = "00000000T000000Z";
enum { TIME_LEN = sizeof(time_pattern) - 1 };

static bool is_number(const char *p, const char *end)
{
	if (p == end)
		return false;
	while (p < end && isdigit((unsigned char)*p))
		p++;
	return p == end;
}

/* Parses TIME or TIME-N, which must end the text */
static bool time_read(const char *p, struct saved_file *k)
{
	size_t len = strlen(p);

	for (size_t i = 0; i < TIME_LEN; i++)
		if (i >= len || (time_pattern[i] == '0' ? !isdigit((unsigned char)p[i])
							: p[i] != time_pattern[i]))
			return false;
	if (len > TIME_LEN && (p[TIME_LEN] != '-' || !is_number(p + TIME_LEN + 1, p + len)))
		return false;
	(void)snprintf(k->when, sizeof(k->when), "%.4s-%.2s-%.2sT%.2s:%.2s:%.2sZ", p, p + 4, p + 6,
		       p + 9, p + 11, p + 13);
	return true;
}

bool saved_file_parse_name(const char *file, struct saved_file *k)
{
	static const struct {
		const char *text;
		bool is_damaged;
	} why[] = { { ".replaced-", false }, { ".damaged-", true } };

	*k = (struct saved_file){ .bytes = 0 };
	if (strlen(file) >= sizeof(k->file))
		return false;
	for (size_t i = 0; i < 2; i++) {
		const char *at = strstr(file, why[i].text), *dot;

		if (at == NULL || !time_read(at + strlen(why[i].text), k))
			continue;
		for (dot = at; dot > file && dot[-1] != '.'; dot--)
			;
		if (dot - 1 <= file || !is_number(dot, at))
			return false;
		k->is_damaged = why[i].is_damaged;
		memcpy(k->file, file, strlen(file) + 1);
		memcpy(k->database, file, (size_t)(dot - 1 - file));
		return true;
	}
	return false;
}

bool saved_file_read(const char *dir, const char *file, struct saved_file *k)
{
	char path[4096];
	struct stat st;

	if (!saved_file_parse_name(file, k) ||
	    snprintf(path, sizeof(path), "%s/%s", dir, file) >= (int)sizeof(path) ||
	    lstat(path, &st) != 0 || !S_ISREG(st.st_mode))
		return false;
	k->bytes = (uint64_t)st.st_size;
	k->is_acknowledged = (st.st_mode & S_IWUSR) == 0;
	return true;
}

static int saved_file_compare(const void *a, const void *b)
{
	const struct saved_file *x = a, *y = b;
	int order = strcmp(x->when, y->when);

	return order != 0 ? order : strcmp(x->file, y->file);
}

int saved_files_list(const char *dir, struct saved_file **list, size_t *n)
{
	DIR *d = opendir(dir);
	size_t size = 0;
	struct dirent *e;
	struct saved_file k, *more;
	int rc = 0;

	*list = NULL;
	*n = 0;
	if (d == NULL)
		return -errno;
	while (rc == 0 && (e = readdir(d)) != NULL) {
		if (!saved_file_read(dir, e->d_name, &k))
			continue;
		if (*n == size) {
			size = size != 0 ? 2 * size : 8;
			more = realloc(*list, size * sizeof(k));
			if (more == NULL) {
				rc = -ENOMEM;
				break;
			}
			*list = more;
		}
		(*list)[(*n)++] = k;
	}
	(void)closedir(d);
	if (*n > 0)
		qsort(*list, *n, sizeof(k), saved_file_compare);
	return rc;
}
