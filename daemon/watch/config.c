/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * config.c: Samba's configuration, as testparm prints it.
 *
 * That takes seconds with thousands of shares in the registry, so it is run only after a change: of the registry's
 * version, which the engine reports, or of the stamp of a file that testparm's log has named. Files may be on the cluster
 * filesystem, so a job takes the stamps. If testparm fails, the last configuration stays, as it does in smbd.
 */
#include "config.h"
#include "watch.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/child.h"
#include "lib/status/field.h"

#define FILES_MAX     10000
#define FILES_FEW     20
#define STAMP_EVERY_S 2U
#define STAMP_ROUNDS  5U /* in one job */

static void stamp_print(FILE *to, const char *path, char end)
{
	struct stat st = { 0 };

	(void)stat(path, &st);
	fprintf(to, "%jx %jx %jx.%lx%c", (uintmax_t)st.st_ino, (uintmax_t)st.st_size,
		(uintmax_t)st.st_ctim.tv_sec, (unsigned long)st.st_ctim.tv_nsec, end);
}

/* The first line is for the Unix accounts. The caller's to free. */
static char *stamps_read(const struct watch *w)
{
	char *text = NULL, map[PATH_MAX];
	size_t len;
	FILE *to = open_memstream(&text, &len);

	if (to == NULL)
		abort();
	stamp_print(to, "/etc/passwd", ' ');
	stamp_print(to, "/etc/group", ' ');
	stamp_print(to, username_map_is_local(w, map) ? map : "", '\n');
	stamp_print(to, w->config_path, '\n');
	FOR_EACH_MEMBER (file, w->files)
		stamp_print(to, member_name(file), '\n');
	if (fclose(to) != 0)
		abort();
	return text;
}

/* A new process costs far more than a few stat() calls, so this one repeats them for a while until a stamp changes */
static int stamps_print(void *arg)
{
	const struct watch *w = arg;
	bool may_stay = w->stamps != NULL && w->stamp.error[0] == '\0' &&
			json_object_object_length(w->files) <= FILES_FEW;
	char *now = stamps_read(w);

	for (unsigned int i = 1; may_stay && i < STAMP_ROUNDS && strcmp(now, w->stamps) == 0; i++) {
		free(now);
		(void)sleep(STAMP_EVERY_S);
		now = stamps_read(w);
	}
	(void)fputs(now, stdout);
	free(now);
	return ferror(stdout);
}

static void stamps_take(struct watch *w)
{
	char *now = job_text(w->stamp.job.out, NULL);
	size_t first = strcspn(now, "\n");
	bool is_good = w->stamp.job.status == 0 && now[first] != '\0';

	task_end(&w->stamp, is_good, w->now_ms);
	if (!is_good) {
		free(now);
		return;
	}
	if (w->stamps == NULL || strncmp(now, w->stamps, first + 1) != 0) {
		task_request(&w->accounts, w->now_ms);
		task_request(&w->directories, w->now_ms);
	}
	if (w->stamps == NULL || strcmp(now + first, strchr(w->stamps, '\n')) != 0)
		task_request(&w->config, w->now_ms);
	free(w->stamps);
	w->stamps = now;
}

/* Prints testparm's version first. A running smbd may have another, after an upgrade. */
static int testparm_run(void *arg)
{
	const struct watch *w = arg;
	const char *const argv[] = SMB_TESTPARM(w->config_path);
	pid_t pid = child_fork();

	if (pid == 0) {
		(void)execlp(argv[0], argv[0], "--version", (char *)NULL);
		_exit(1);
	}
	if (pid > 0)
		(void)waitpid(pid, NULL, 0);
	(void)execvp(argv[0], (char *const *)(uintptr_t)argv);
	perror(argv[0]);
	return 1;
}

/* A name with a variable of the client is not known here, and testparm does not read that file either */
static void files_note(struct watch *w)
{
	struct smb_log_reader reader = { .rest = w->log };
	char written[PATH_MAX], path[PATH_MAX];

	json_object_put(w->files);
	w->files = json_object_new_object();
	while (smb_log_next_file(&reader, written, sizeof(written)) &&
	       json_object_object_length(w->files) < FILES_MAX)
		if (smb_text_expand(written, NULL, path) && strcasecmp(path, "registry") != 0)
			json_object_object_add(w->files, path, NULL);
}

static void conf_replace(struct watch *w, const struct smb_conf *conf, char *dump)
{
	smb_conf_free(&w->conf);
	w->conf = *conf;
	free(w->dump);
	w->dump = dump;
	watch_changed(w, PART_SETTINGS);
	task_request(&w->accounts, w->now_ms);
	shares_renew(w);
}

int config_take(struct watch *w, char *dump, char *log)
{
	struct smb_conf conf;
	int rc = smb_conf_parse(must_copy(dump), &conf);

	free(w->log);
	w->log = log;
	files_note(w);
	if (rc == 0 && (w->dump == NULL || strcmp(w->dump, dump) != 0)) {
		changes_note_config(w, &conf);
		conf_replace(w, &conf, dump);
		return 0;
	}
	smb_conf_free(&conf);
	free(dump);
	return rc;
}

static void testparm_take(struct watch *w)
{
	const struct job *j = &w->config.job;
	bool had_failed = w->config.error[0] != '\0';
	int rc = config_take(w, j->status == 0 ? job_text(j->out, NULL) : must_copy(""),
			     job_text(j->err, NULL));

	task_end(&w->config, rc == 0, w->now_ms);
	if (rc == 0) /* the job has the old list of files */
		job_drop(&w->stamp.job);
	if (rc != 0)
		smb_log_failure(w->log, w->config.error, sizeof(w->config.error));
	if (rc == 0 || !had_failed)
		task_request(&w->check, w->now_ms);
}

/* If smb.conf names the registry, testparm attaches its database, and creates it if there is none. A running smbd has
 * done both, and then testparm only reads this node's replica. */
bool config_may_read(const struct watch *w)
{
	return w->smbd == SMBD_STARTED && w->is_active;
}

void config_settle(struct watch *w)
{
	if (task_has_ended(&w->stamp, w->now_ms))
		stamps_take(w);
	if (task_has_ended(&w->config, w->now_ms))
		testparm_take(w);
	if (w->smbd < SMBD_STOPPED)
		return;
	task_start_if_due(&w->stamp, stamps_print, w, w->now_ms);
	/* The stamps must be taken before testparm reads the files */
	if (w->stamps != NULL && config_may_read(w))
		task_start_if_due(&w->config, testparm_run, w, w->now_ms);
}

/* Every use of the registry turns this setting on (process_registry_globals() of Samba) */
void config_registry_changed(struct watch *w)
{
	if (w->conf.n_sections > 0 ? smb_conf_bool(&w->conf, 0, "registry shares", false)
				   : w->config.job.pid != 0)
		task_request(&w->config, w->now_ms);
}

const char *config_netbios_name(const struct watch *w)
{
	static char name[PATH_MAX];

	(void)smb_text_expand(smb_conf_text(&w->conf, 0, "netbios name", "%h"), NULL, name);
	name[15] = '\0';
	for (char *c = name; *c != '\0'; c++)
		*c = (char)toupper((unsigned char)*c);
	return name;
}

void config_init(struct watch *w)
{
	static const struct task_rules stamp = { "stat() of Samba's configuration files", 18000,
						 1500, 500 };
	static const struct task_rules config = { "testparm", 120000, 600000, 2000 };

	w->stamp = (struct task){ .rules = &stamp };
	w->config = (struct task){ .rules = &config };
	w->files = json_object_new_object();
}

void config_forget(struct watch *w)
{
	job_drop(&w->stamp.job);
	job_drop(&w->config.job);
	json_object_put(w->files);
	free(w->stamps);
	free(w->log);
	w->stamps = w->log = NULL;
	config_init(w);
	conf_replace(w, &(struct smb_conf){ .text = NULL }, NULL);
}
