/* SPDX-License-Identifier: GPL-3.0-or-later */
/* watch_world.c: see watch_world.h */
#include "config.h"
#include "watch_world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include "lib/samba/caches.h"
#include "lib/monotonic.h"

static char directory[32];

const char *watch_world_text(const char *text)
{
	static char *kept;
	size_t len;
	FILE *f;

	free(kept);
	f = open_memstream(&kept, &len);
	for (; f != NULL && *text != '\0'; text++)
		(void)(*text == '@' ? fputs(directory, f) : fputc(*text, f));
	if (f == NULL || fclose(f) != 0)
		abort();
	return kept;
}

void watch_world_shell(const char *command)
{
	if (system(watch_world_text(command)) != 0)
		abort();
}

struct watch *watch_world_open(void)
{
	struct watch *w = must_alloc(1, sizeof(*w));

	(void)snprintf(directory, sizeof(directory), "/tmp/cotdb-watch-XXXXXX");
	if (mkdtemp(directory) == NULL)
		abort();
	(void)fflush(stdout);
	options_init(&w->options);
	w->options.text[OPTION_persistent_dir] = w->options.text[OPTION_run_dir] =
	    w->options.text[OPTION_state_dir] = directory;
	w->now_ms = 1000000;
	w->smbd = SMBD_STARTED;
	config_init(w);
	accounts_init(w);
	findings_init(w);
	file_ids_init(w);
	directories_init(w);
	shares_init(w);
	watch_world_mount(w, "");
	return w;
}

void watch_world_close(struct watch *w)
{
	config_forget(w);
	mounts_free(&w->mounts);
	json_object_put(w->files);
	json_object_put(w->accounts_json);
	json_object_put(w->findings_json);
	json_object_put(w->file_ids_json);
	json_object_put(w->caches_json);
	json_object_put(w->directories_json);
	json_object_put(w->cache_clocks);
	json_object_put(w->had);
	free(w->shares);
	free(w);
	watch_world_shell("rm -rf @");
}

void watch_world_configure(struct watch *w, const char *dump)
{
	if (config_take(w, must_copy(watch_world_text(dump)), must_copy("")) != 0)
		abort();
}

void watch_world_mount(struct watch *w, const char *mounts)
{
	FILE *f = fopen(watch_world_text("@/mounts"), "we");

	if (f == NULL || fprintf(f, "/dev/sda1 / ext4 rw 0 0\n%s", watch_world_text(mounts)) < 0 ||
	    fclose(f) != 0)
		abort();
	shares_mounts_changed(w, watch_world_text("@/mounts"));
}

void watch_world_mount_details(struct watch *w, const char *lines)
{
	static char path[sizeof(directory) + 16];
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/mountinfo", directory);
	f = fopen(path, "we");
	if (f == NULL ||
	    fprintf(f, "1 0 8:1 / / rw - ext4 /dev/sda1 rw\n%s", watch_world_text(lines)) < 0 ||
	    fclose(f) != 0)
		abort();
	w->mount_details_path = path;
	watch_shares_changed(w);
}

void watch_world_pass(struct watch *w, uint64_t ms)
{
	siginfo_t ended;

	w->now_ms += ms;
	do {
		jobs_reap();
		accounts_settle(w);
		shares_settle(w);
		storages_settle(w);
		file_ids_settle(w);
		directories_settle(w);
	} while (waitid(P_ALL, 0, &ended, WEXITED | WNOWAIT) == 0);
}

void watch_world_report(const struct watch *w, struct serving_facts *to)
{
	static uint8_t buf[SERVING_FACTS_MAX];

	for (int part = SERVING_PARTS - 1; part >= 0; part--) {
		json *object = report_part(w, (enum serving_part)part);
		struct writer packet = writer_of(buf, sizeof(buf));
		struct cursor c;

		writer_u8(&packet, (uint8_t)part);
		writer_u8(&packet, true);
		writer_text(&packet, json_object_to_json_string_ext(object, REPORT_STYLE));
		c = cursor_of(buf, packet.len);
		if (serving_facts_take(to, &c, monotonic_ms()) != 0)
			abort();
		json_object_put(object);
	}
}

/* As cotdb-check and smbd's keeper note them */
static void builds_add(struct watch *w, bool is_troubled)
{
	json *build = json_object_new_object();

	watch_world_shell("echo 4.22.4 >@/" SMBD_BUILD_FILE);
	w->installed = smbd_stamp_of("/bin/sh", "");
	add_text(build, "program", "/bin/sh");
	add_text(build, "stamp", w->installed.text);
	add_text(build, "version", "4.22.4");
	add_text(build, "error", is_troubled ? "its smbd cannot be run" : NULL);
	json_object_object_add(w->findings_json, "smbd_build", build);
}

/* The real jobs would show this machine's accounts */
static void accounts_add(struct watch *w)
{
	json *scope = account_scope_new(), *table;

	json_object_put(w->accounts_json);
	w->accounts_json = json_tokener_parse(
	    "{ \"sid\": \"S-1-5-21-1-2-3\", \"expected_sid\": \"S-1-5-21-1-2-3\" }");
	add_bool(field(scope, "users"), "root", true);
	add_bool(field(scope, "groups"), "root", true);
	add_bool(field(scope, "gids"), "0", true);
	table = account_table_read(&(struct account_source){ account_source_here, NULL, 0 }, scope);
	account_table_pack(table, scope, w->accounts_json);
	json_object_object_add(
	    w->accounts_json, "agreement",
	    agreement_judge(w, table, scope,
			    &(struct account_peers){ add_list(table, "peers"), true, true }));
	add_bool(field(w->accounts_json, "agreement.settled_groups"), "group staff", true);
	json_object_object_del(scope, "users");
	add_bool(field(scope, "forced"), "root", true);
	cache_lag_judge(w, table, scope, &(struct account_peers){ 0 }, w->accounts_json);
	json_object_object_del(w->accounts_json, "cache_clocks");
	add_bool(field(w->accounts_json, "cache_lag.overdue"), "group staff", true);
	json_object_object_add(w->accounts_json, "scope", scope);
	json_object_put(table);
	json_object_put(w->directories_json);
	w->directories_json = json_tokener_parse("{ \"username_map\": \"1\", \"local_homes\": [ { "
						 "\"mount\": \"/\", \"share\": \"homes\", "
						 "\"has_template\": true, "
						 "\"count\": 1, \"users\": [ \"root\" ] } ] }");
	changes_note_sid(w, "S-1-5-21-4-5-6");
	changes_note_sid(w, "S-1-5-21-1-2-3");
	w->changes.ids_ms = w->now_ms;
}

/* Only a real ceph-fuse names its socket, and only a real mount of GlusterFS has a volfile */
static void caches_add(struct watch *w, bool is_troubled)
{
	char volfile[] = "type performance/write-behind\nend-volume\n";
	struct mounts mounts;
	json *list;

	w->caches_json = json_object_new_object();
	list = add_list(w->caches_json, "mounts");
	(void)mounts_read_details(w->mount_details_path, &mounts);
	caches_add_directory(list, &mounts, watch_world_text("@/fs"));
	if (is_troubled) {
		(void)gluster_volfile_judge(volfile, list_at(list, 0));
		caches_read(list_at(list, 0));
		add_text(list_at(list, 0), "socket", "/run/ceph/ceph-client.admin.asok");
	}
	mounts_free(&mounts);
}

void watch_world_facts(struct serving_facts *to, bool is_troubled)
{
	struct watch *w = watch_world_open();
	struct task *tasks[] = { &w->config,	  &w->accounts,	   &w->check,	      &w->file_ids,
				 &w->directories, &w->keytab.task, &w->dns_name.task, &w->caches };

	w->options.text[OPTION_socket] = is_troubled ? "none" : "socket";
	(void)snprintf(w->config_path, sizeof(w->config_path), SMB_CONF_PATH);
	watch_world_shell("mkdir -p @/fs/share/inner");
	watch_world_mount_details(w, "2 1 0:50 / @/fs rw - fuse.glusterfs localhost:/a rw\n"
				     "3 2 0:51 / @/fs/share/nested rw - nfs4 nas:/c rw\n");
	watch_world_mount(w, "localhost:/a @/fs fuse.glusterfs rw 0 0\n"
			     "localhost:/b @/dead fuse.glusterfs rw 0 0\n");
	watch_world_configure(
	    w, is_troubled ? "[global]\n\tsecurity = ADS\n[share]\n\tpath = @/dead/share\n"
			   : "Version 4.22.4\n[global]\n\tguest ok = Yes\n"
			     "[share]\n\tpath = @/fs/share\n"
			     "\tvfs objects = streams_xattr\n\twrite list = alice\n"
			     "[inner]\n\tpath = @/fs/share/inner\n"
			     "\tvfs objects = fileid\n"
			     "[unlisted]\n\tpath = @/fs/share/inner\n"
			     "\tvfs objects = fileid\n\tfileid:mntdir allow = /\n");
	watch_world_pass(w, 0);
	w->other_ports = (struct other_ports){ .is_known = !is_troubled,
					       .use = { .connections = { 2 }, .n = 1 } };
	(void)listen_parse("192.0.2.9", 2049, w->other_ports.use.at);
	w->other_mounts.hangs = is_troubled;
	w->other_mounts.awaited =
	    (struct awaited_mount){ "/backup", "share", 1, FAULT_OTHER_MOUNT };
	/* The test's own filesystem may have no times of birth */
	if (!is_troubled)
		add_text(json_object_array_get_idx(
			     json_object_object_get(w->file_ids_json, "excluded"), 0),
			 "birth", "1");
	TAILQ_FIRST(&w->storages)->seen.shortage = SHORTAGE_SPACE;
	accounts_add(w);
	caches_add(w, is_troubled);
	w->findings_json = json_tokener_parse("{ \"findings\": [], \"findings_omitted\": 0 }");
	builds_add(w, is_troubled);
	for (size_t i = 0; i < sizeof(tasks) / sizeof(tasks[0]); i++) {
		tasks[i]->done_ms = w->now_ms;
		tasks[i]->outdated_ms = is_troubled ? w->now_ms : 0;
		(void)snprintf(tasks[i]->error, sizeof(tasks[i]->error), "%s",
			       is_troubled ? "it has failed" : "");
	}
	w->is_active = true;
	w->connect.admission.result = w->domain.admission.result =
	    is_troubled ? (struct admission_result){ ADMISSION_FAILED, "it refuses", "the rest" }
			: (struct admission_result){ .state = ADMISSION_OK };
	w->domain.last.clock.is_known = true;
	w->keytab.task.rules = w->dns_name.task.rules = w->config.rules;
	w->dns_name.result = json_tokener_parse(
	    "{ \"name\": \"a.b\", \"state\": \"missing\", \"why\": \"no\", \"command\": \"net\" }");
	watch_world_report(w, to);
	json_object_put(w->dns_name.result);
	watch_world_close(w);
}
