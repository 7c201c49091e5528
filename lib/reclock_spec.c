/* SPDX-License-Identifier: GPL-3.0-or-later */
/* reclock_spec.c: the forms of recovery_lock (reclock_spec.h). Nothing is looked up on this node. */
#include "reclock_spec.h"

#include <ctype.h>
#include <string.h>

#define DLMFS_NAME_MAX 31 /* USER_DLM_LOCK_ID_MAX_LEN of Linux's fs/ocfs2/dlmfs, less a NUL */

/* These names become file names in /dev, /sys and dlmfs */
static bool is_name(const char *name, size_t len, size_t max)
{
	for (size_t i = 0; i < len; i++)
		if (!isalnum((unsigned char)name[i]) && strchr("_-.", name[i]) == NULL)
			return false;
	return len <= max && strspn(name, ".") < len;
}

static bool is_two_names(const char *text, size_t second_max)
{
	const char *slash = strchr(text, '/');

	return slash != NULL && is_name(text, (size_t)(slash - text), RECLOCK_NAME_MAX) &&
	       is_name(slash + 1, strlen(slash + 1), second_max);
}

static bool is_path(const char *target)
{
	return target[0] == '/';
}

static bool is_dlm(const char *target)
{
	return is_two_names(target, RECLOCK_NAME_MAX);
}

static bool is_dlmfs(const char *target)
{
	const char *domain;

	if (!is_path(target))
		return false;
	domain = memrchr(target, '/', (size_t)(strrchr(target, '/') - target));
	return domain != NULL && domain != target && is_two_names(domain + 1, DLMFS_NAME_MAX);
}

static const struct form {
	const char *prefix;
	enum reclock_kind kind;
	bool (*is_target)(const char *target);
	const char *complaint;
} forms[] = {
	{ "file:", RECLOCK_FCNTL, is_path, "file: and an absolute path" },
	{ "ofd:", RECLOCK_OFD, is_path, "ofd: and an absolute path" },
	{ "flock:", RECLOCK_FLOCK, is_path, "flock: and an absolute path" },
	{ "dlm:", RECLOCK_DLM, is_dlm,
	  "dlm:LOCKSPACE/RESOURCE, each of 1 to 63 letters, digits or _-." },
	{ "dlmfs:", RECLOCK_DLMFS, is_dlmfs,
	  "dlmfs:/MOUNT/DOMAIN/NAME, with up to 63 and 31 letters, digits or _-." },
	{ "!", RECLOCK_MUTEX, is_path, "! and the absolute path of a helper, then its arguments" },
	{ "", RECLOCK_FCNTL, is_path,
	  "an absolute path, or begin with file: ofd: flock: dlm: dlmfs: or !" },
};

const char *reclock_spec_parse(const char *value, struct reclock_spec *spec)
{
	const struct form *form = forms;

	while (strncmp(value, form->prefix, strlen(form->prefix)) != 0)
		form++;
	*spec = (struct reclock_spec){ RECLOCK_NONE, value + strlen(form->prefix) };
	if (value[0] == '\0')
		return NULL;
	if (!form->is_target(spec->target))
		return form->complaint;
	spec->kind = form->kind;
	return NULL;
}

bool reclock_spec_needs_leave(const char *value)
{
	struct reclock_spec spec;

	(void)reclock_spec_parse(value, &spec);
	return spec.kind == RECLOCK_DLM || spec.kind == RECLOCK_DLMFS;
}

bool reclock_spec_is_file(const char *value)
{
	struct reclock_spec spec;

	(void)reclock_spec_parse(value, &spec);
	return spec.kind == RECLOCK_FCNTL || spec.kind == RECLOCK_OFD || spec.kind == RECLOCK_FLOCK;
}
