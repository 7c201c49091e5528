/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * keytab.c: whether smbd's keytab has the keys with which the domain encrypts new tickets.
 *
 * With two values of `kerberos method`, smbd has no other keys (gse_krb5_get_server_keytab()). Samba updates a keytab
 * only on the node that changes the machine password. This is a job of its own, because the file may be on a filesystem
 * that hangs.
 */
#include "config.h"
#include "watch.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <tdb.h>
#include <unistd.h>
#include "lib/samba/machine_keys.h"
#include "lib/fd.h"
#include "lib/protocol.h"

#define KEYTAB_BYTES_MAX (4U << 20)
/* Samba writes the keytab a moment after secrets.tdb, and an entry at a time */
#define CONFIRM_S 2U

static bool method_is(const struct watch *w, const char *method)
{
	return strcasecmp(smb_conf_text(&w->conf, 0, "kerberos method", ""), method) == 0;
}

/* Lent from name. NULL: the keytab is no file, or Samba refuses its name (smb_krb5_kt_open()). */
static const char *path_find(const struct watch *w, char name[PATH_MAX])
{
	const char *path = name;

	if (method_is(w, "system keytab"))
		kerberos_default_keytab(name);
	else if (!smb_text_expand(smb_conf_text(&w->conf, 0, "dedicated keytab file", ""), NULL,
				  name))
		return NULL;
	if (strncmp(name, "FILE:", 5) == 0 || strncmp(name, "WRFILE:", 7) == 0)
		path = strchr(name, ':') + 1;
	return path[0] == '/' ? path : NULL;
}

/* The caller frees the record, from which *keys borrows */
static bool keys_read(const struct watch *w, TDB_DATA *record, struct machine_keys *keys)
{
	struct tdb_context *tdb = accounts_database_open(w, "secrets.tdb");
	char key[128];

	if (tdb == NULL)
		return false;
	(void)snprintf(key, sizeof(key), MACHINE_KEYS_RECORD "%.64s",
		       smb_conf_text(&w->conf, 0, "workgroup", "WORKGROUP"));
	for (char *c = key; *c != '\0'; c++)
		*c = (char)toupper((unsigned char)*c);
	*record = tdb_fetch(tdb, (TDB_DATA){ (unsigned char *)key, strlen(key) });
	(void)tdb_close(tdb);
	return record->dsize > CTDB_RECORD_HEADER_SIZE &&
	       machine_keys_parse(slice_of(record->dptr + CTDB_RECORD_HEADER_SIZE,
					   record->dsize - CTDB_RECORD_HEADER_SIZE),
				  keys);
}

static struct admission_result untested(const char *why)
{
	struct admission_result r = { .state = ADMISSION_OK };

	(void)snprintf(r.not_tested, sizeof(r.not_tested), "smbd's keytab (%s)", why);
	return r;
}

static struct admission_result fault(const char *why)
{
	struct admission_result r = { .state = ADMISSION_KEYTAB };

	(void)snprintf(r.why, sizeof(r.why), "smbd's keytab %.48s", why);
	return r;
}

static struct admission_result content_test(const struct watch *w, struct slice file)
{
	enum keytab_content content = KEYTAB_FOREIGN;
	TDB_DATA record = { NULL, 0 };
	struct machine_keys keys;
	const bool has_keys = keys_read(w, &record, &keys);
	char account[64];

	(void)snprintf(account, sizeof(account), "%.32s$", config_netbios_name(w));
	if (has_keys)
		content = keytab_compare(file, &keys, account);
	free(record.dptr);
	if (content == KEYTAB_STALE)
		return fault("lacks the current machine password");
	if (content == KEYTAB_EMPTY)
		return fault("is empty");
	if (content == KEYTAB_FOREIGN)
		return untested(has_keys ? "it is not the machine account's"
					 : "secrets.tdb has no keys to compare it with");
	return (struct admission_result){ .state = ADMISSION_OK };
}

static struct admission_result file_test(const struct watch *w, const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	struct admission_result r;
	uint8_t *bytes;
	ssize_t len;

	if (fd < 0)
		return fault(errno == ENOENT ? "does not exist" : "cannot be opened");
	bytes = must_alloc(KEYTAB_BYTES_MAX, 1);
	len = fd_read(fd, bytes, KEYTAB_BYTES_MAX);
	r = len < 0		      ? fault("cannot be read")
	    : len == KEYTAB_BYTES_MAX ? untested("it is too large")
				      : content_test(w, slice_of(bytes, (size_t)len));
	free(bytes);
	(void)close(fd);
	return r;
}

static int keytab_run(void *arg)
{
	const struct watch *w = arg;
	char name[PATH_MAX];
	const char *path = path_find(w, name);
	struct admission_result r =
	    path != NULL ? file_test(w, path) : untested("its name is not that of a file");

	if (path != NULL && r.state != ADMISSION_OK && w->keytab.result.state != r.state) {
		(void)sleep(CONFIRM_S);
		r = file_test(w, path);
	}
	return fd_write(STDOUT_FILENO, &r, sizeof(r)) != 0;
}

static void result_set(struct watch *w, const struct admission_result *r)
{
	if ((r->state == ADMISSION_KEYTAB) != (w->keytab.result.state == ADMISSION_KEYTAB))
		w->domain.admission.due_ms = 0;
	w->keytab.result = *r;
}

void keytab_settle(struct watch *w)
{
	static const struct task_rules rules = { "the test of the keytab", 20000, 10000, 1000 };
	struct keytab_test *t = &w->keytab;
	struct admission_result r = { .state = ADMISSION_UNTESTED };

	if (!kerberos_is_used(w) ||
	    !(method_is(w, "system keytab") || method_is(w, "dedicated keytab"))) {
		job_drop(&t->task.job);
		result_set(w, &r);
		t->task = (struct task){ .rules = NULL };
		return;
	}
	t->task.rules = &rules;
	if (task_has_ended(&t->task, w->now_ms)) {
		const bool is_good = t->task.job.status == 0 &&
				     pread(t->task.job.out, &r, sizeof(r), 0) == sizeof(r);

		task_end(&t->task, is_good, w->now_ms);
		if (is_good)
			result_set(w, &r);
	}
	if (t->secrets_version != w->secrets_version)
		task_request(&t->task, w->now_ms);
	t->secrets_version = w->secrets_version;
	if (w->is_active)
		task_start_if_due(&t->task, keytab_run, w, w->now_ms);
}
