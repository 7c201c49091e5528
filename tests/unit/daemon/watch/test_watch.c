/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_watch.c: what cotdb-watch reports about shares, storage and accounts */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/wait.h>
#include <tdb.h>
#include <unistd.h>
#include "lib/status/field.h"
#include "watch_world.h"
#include "tests/unit/host_order.h"

#define GLOBAL		  "[global]\n\tclustering = Yes\n"
#define SHARE(name, path) "[" name "]\n\tpath = " path "\n"
#define GLUSTER		  "localhost:/v @/fs fuse.glusterfs rw 0 0\n"

static struct watch *w;
static json *facts;

static void settle_after(uint64_t ms)
{
	static char text[SERVING_FACTS_MAX];
	struct writer out = writer_of(text, sizeof(text));
	struct serving_facts all = { 0 };

	watch_world_pass(w, ms);
	watch_world_report(w, &all);
	serving_facts_write(&all, "{\"format\":1}", &out);
	serving_facts_free(&all);
	assert_false(out.failed);
	json_object_put(facts);
	facts = json_tokener_parse(text);
	assert_non_null(facts);
}

static json *group_of(const char *share)
{
	FOR_EACH_IN (group, field(facts, "shares"))
		if (json_object_object_get_ex(field(group, "names"), share, NULL))
			return group;
	return NULL;
}

#define EXPECT(share, member, text)                                                                \
	assert_string_equal(field_text(group_of(share), member, "-"), text)

/* "-": none fails */
static const char *first_fault(void)
{
	static struct serving_test list[SERVING_TESTS_MAX];
	struct serving_tests t = { list, 0 };

	report_tests(w, &t);
	for (size_t i = 0; i < t.n; i++)
		if (list[i].result == SERVING_FAILS && strcmp(list[i].name, SERVING_SOCKET) != 0)
			return list[i].why;
	return "-";
}

static int begin(void **state)
{
	(void)state;
	w = watch_world_open();
	watch_world_shell("mkdir -p @/fs/a @/fs/b && ln -s fs/a @/link && touch @/fs/file");
	watch_world_mount(w, GLUSTER);
	return 0;
}

static int end(void **state)
{
	(void)state;
	watch_world_close(w);
	return 0;
}

static void test_states(void **state)
{
	(void)state;
	watch_world_configure(
	    w, GLOBAL SHARE("a", "@/fs/a") SHARE("linked", "\"@//link\"") SHARE("b", "@/fs/%S")
		   SHARE("user", "@/fs/b/%U") SHARE("typo", "@/fs/c") SHARE("file", "@/fs/file")
		       SHARE("made", "@/fs/c") "\troot preexec = mkdir %P\n"
					       "[ceph]\n\tvfs objects = ceph\n[homes]\n"
					       "[paper]\n\tprintable = Yes\n");
	settle_after(0);
	EXPECT("a", "state", "ok");
	assert_ptr_equal(group_of("linked"), group_of("a"));
	EXPECT("a", "names.linked", field_text(group_of("a"), "names.a", "?"));
	assert_string_not_equal(field_text(group_of("b"), "names.b", "?"),
				field_text(group_of("a"), "names.a", "?"));
	EXPECT("b", "state", "ok");
	EXPECT("user", "why", "parent-only");
	EXPECT("typo", "state", "missing");
	EXPECT("file", "why", "Not a directory");
	EXPECT("made", "state", "unchecked");
	EXPECT("ceph", "why", "vfs-ceph");
	EXPECT("homes", "why", "homes");
	assert_null(group_of("paper"));
	assert_string_equal(first_fault(), "-");

	w->smbd = SMBD_STOPPED;
	settle_after(0);
	EXPECT("a", "state", "untested");
}

#define WITH(name, path, modules) SHARE(name, path) "\tvfs objects = fileid " modules "\n"

static void test_stream_device(void **state)
{
	char device[24];
	struct stat st;

	(void)state;
	watch_world_configure(w, GLOBAL WITH("xattr", "@/fs/a", "streams_xattr")
				     WITH("mac", "@/fs/a", "fruit streams_depot")
					 WITH("depot", "@/fs/a", "streams_depot")
					     WITH("ceph", "@/fs/a", "streams_xattr ceph")
						 WITH("typo", "@/fs/c", "streams_xattr"));
	settle_after(0);
	assert_int_equal(stat(watch_world_text("@/fs/a"), &st), 0);
	(void)snprintf(device, sizeof(device), "%u:%u", major(st.st_dev), minor(st.st_dev));
	EXPECT("xattr", "stream_device", device);
	EXPECT("mac", "stream_device", device);
	EXPECT("depot", "stream_device", "-");
	EXPECT("ceph", "stream_device", "-");
	EXPECT("typo", "stream_device", "-");

	/* As if it had been mounted again since the last probe, with another number */
	w->shares[0].seen.dev++;
	w->changed = 0;
	watch_world_pass(w, PROBE_EVERY_MS);
	assert_true(w->changed & 1U << PART_SHARES);
}

static void test_what_is_a_fault(void **state)
{
	(void)state;
	watch_world_configure(w, GLOBAL SHARE("a", "@/fs/a") SHARE("b", "@/fs/b")
				     SHARE("local", "@") SHARE("typo", "@/sf/a"));
	watch_world_shell("rmdir @/fs/a");
	settle_after(0);
	assert_string_equal(first_fault(), "-");
	watch_world_shell("rmdir @/fs/b");
	settle_after(PROBE_EVERY_MS);
	assert_string_equal(first_fault(), "has none of its shares");
	watch_world_shell("rm -r @/fs");
	settle_after(PROBE_EVERY_MS);
	EXPECT("a", "state", "failed");
	assert_string_equal(first_fault(), "has failed (No such file or directory)");
	watch_world_shell("mkdir -p @/fs/a");
	settle_after(PROBE_EVERY_MS);
	assert_string_equal(first_fault(), "-");

	watch_world_configure(w, GLOBAL SHARE("typo", "@/sf/a"));
	settle_after(PROBE_EVERY_MS);
	assert_string_equal(first_fault(), "no share has its directory");
}

/* A letter for each other node: its mount at that directory works or fails, or it has none */
static void receive_mounts(const char *directory, const char *nodes)
{
	static struct serving_mounts sent, received;
	static uint8_t buf[4096];
	struct writer out = writer_of(buf, sizeof(buf));
	struct cursor in;

	memset(&sent, 0, sizeof(sent));
	for (; *nodes != '\0'; nodes++) {
		struct serving_test t = { .result = *nodes == 'f' ? SERVING_FAILS : SERVING_WORKS,
					  .is_shared = *nodes != '-' };

		(void)snprintf(t.name, sizeof(t.name), "%s",
			       t.is_shared ? watch_world_text(directory) : "/");
		serving_mounts_add(&sent, &(struct serving_tests){ &t, 1 });
	}
	serving_mounts_write(&sent, &out);
	in = cursor_of(buf, out.len);
	assert_int_equal(serving_mounts_read(&received, &in), 0);
	shares_elsewhere(w, &received);
}

static void elsewhere(const char *directory, const char *nodes)
{
	receive_mounts(directory, nodes);
	settle_after(PROBE_EVERY_MS);
}

static enum serving_result result_of(const char *directory)
{
	static struct serving_test list[SERVING_TESTS_MAX];
	struct serving_tests t = { list, 0 };
	const struct serving_test *found;

	report_tests(w, &t);
	found = serving_test_find(&t, watch_world_text(directory));
	assert_non_null(found);
	return found->result;
}

static const char *impact_of(const char *mount)
{
	FOR_EACH_IN (test, field(facts, "tests"))
		if (strcmp(field_text(test, "name", ""), watch_world_text(mount)) == 0)
			return field_text(test, "impact", "-");
	return "no test";
}

static void test_impact(void **state)
{
#define DEAD	 SHARE("a", "@/fs/a")
#define OPTIONAL "\tcotdb:optional = yes\n"
	static const char *const rows[][2] = {
		{ GLOBAL DEAD, "all" },
		{ GLOBAL DEAD SHARE("typo", "@/sf"), "all" },
		{ GLOBAL DEAD SHARE("local", "@") OPTIONAL, "all" },
		{ GLOBAL DEAD OPTIONAL SHARE("b", "@/fs/b"), "all" },
		{ GLOBAL "\tcotdb:optional mounts = @ @/fs2\n" DEAD, "all" },
		{ GLOBAL DEAD SHARE("local", "@"), "some" },
		{ GLOBAL DEAD "[homes]\n" SHARE("print$", "@"), "all" },
		{ GLOBAL DEAD "[direct]\n\tvfs objects = ceph\n", "some" },
		{ GLOBAL DEAD OPTIONAL, "none" },
		{ GLOBAL "\tcotdb:optional mounts = /x, @/fs/\n" DEAD, "none" },
	};

	(void)state;
	watch_world_shell("rm -r @/fs");
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		watch_world_configure(w, rows[i][0]);
		settle_after(PROBE_EVERY_MS);
		EXPECT("a", "state", "failed");
		if (strcmp(impact_of("@/fs"), rows[i][1]) != 0)
			fail_msg("row %zu: %s", i, impact_of("@/fs"));
	}
	assert_true(field_bool(group_of("a"), "is_optional", false));
}

static void test_empty_mount_point(void **state)
{
	char id[32];

	(void)state;
	watch_world_configure(w, GLOBAL SHARE("a", "@/link"));
	elsewhere("@/fs", "w");
	(void)snprintf(id, sizeof(id), "%s", field_text(group_of("a"), "names.a", "?"));
	watch_world_mount(w, "");
	settle_after(0);
	EXPECT("a", "state", "not-mounted");
	assert_string_equal(first_fault(), "is not mounted");
	elsewhere("@/fs", "f"); /* it stalls there */
	EXPECT("a", "state", "not-mounted");
	elsewhere("@/fs", "");
	EXPECT("a", "state", "ok");
	assert_string_not_equal(field_text(group_of("a"), "names.a", id), id);
	elsewhere("@/fs", "f"); /* it has never worked there */
	EXPECT("a", "state", "ok");
	watch_world_mount(w, "node2:v @/fs fuse.glusterfs rw 0 0\n");
	settle_after(0);
	EXPECT("a", "names.a", id);
}

static void test_mount_of_some_nodes(void **state)
{
	(void)state;
	watch_world_configure(w, GLOBAL SHARE("a", "@/fs/a") SHARE("extra", "@/nfs/x"));
	elsewhere("@/nfs", "w");
	EXPECT("extra", "state", "not-mounted");
	assert_int_equal(result_of("@/nfs"), SERVING_UNKNOWN);
	elsewhere("@/nfs", "w-");
	assert_int_equal(result_of("@/nfs"), SERVING_UNKNOWN);
	elsewhere("@/nfs", "ww");
	assert_int_equal(result_of("@/nfs"), SERVING_FAILS);

	/* It has nothing else to serve; but a mount that has failed may have done so on all nodes */
	watch_world_shell("rmdir @/fs/a");
	elsewhere("@/nfs", "w");
	assert_int_equal(result_of("@/nfs"), SERVING_FAILS);
	watch_world_shell("rm -r @/fs");
	settle_after(PROBE_EVERY_MS);
	assert_int_equal(result_of("@/nfs"), SERVING_UNKNOWN);

	/* It has had the mount */
	watch_world_mount(w, GLUSTER "nas:/x @/nfs nfs4 rw 0 0\n");
	settle_after(0);
	watch_world_mount(w, GLUSTER);
	settle_after(0);
	assert_int_equal(result_of("@/nfs"), SERVING_FAILS);
}

static void test_automount(void **state)
{
	(void)state;
	watch_world_shell("mkdir @/auto");
	watch_world_mount(w, GLUSTER "auto.map @/auto autofs rw 0 0\n");
	watch_world_configure(w, GLOBAL SHARE("a", "@/fs/a") SHARE("x", "@/auto/data/x"));
	settle_after(0);
	assert_string_equal(first_fault(), "-");
	elsewhere("@/auto/data", "ww");
	assert_int_equal(result_of("@/auto/data"), SERVING_FAILS);
	watch_world_mount(w, GLUSTER "auto.map @/auto autofs rw 0 0\n");
	assert_int_equal(result_of("@/auto/data"), SERVING_FAILS);
	watch_world_shell("mkdir -p @/auto/data/x"); /* one that has only expired is no fault */
	settle_after(PROBE_EVERY_MS);
	assert_int_equal(result_of("@/auto/data"), SERVING_WORKS);
}

/* One in the middle has a path of its own */
static void many_configure(size_t n, const char *path)
{
	char *dump = NULL;
	size_t len;
	FILE *f = open_memstream(&dump, &len);

	fputs(GLOBAL, f);
	for (size_t i = 0; i < n; i++)
		fprintf(f, SHARE("project%zu", "%s"), i, i == n / 2 ? path : "@/fs/a");
	assert_int_equal(fclose(f), 0);
	watch_world_configure(w, dump);
	free(dump);
}

static size_t shares_in(const char *state)
{
	size_t n = 0;

	FOR_EACH_IN (group, field(facts, "shares"))
		if (strcmp(field_text(group, "state", ""), state) == 0)
			n += (size_t)json_object_object_length(field(group, "names"));
	return n;
}

static void test_many_shares(void **state)
{
	(void)state;
	many_configure(5000, "@/fs/a");
	settle_after(0);
	assert_int_equal(shares_in("ok"), 5000);
	watch_world_shell("rmdir @/fs/a");
	settle_after(60000);
	assert_in_range(shares_in("missing"), 1, 200);
	settle_after(PROBE_EVERY_MS);
	assert_int_equal(shares_in("missing"), 5000);
	many_configure(30000, "@/fs/a");
	settle_after(60000);
	assert_int_equal(shares_in("missing") + field_number(facts, "shares_omitted", 0), 30000);
	assert_in_range(shares_in("missing"), 15000, 29999);
}

/* The node whose turn comes first would otherwise be alone with a fault of all */
static void test_fault_that_another_node_finds_first(void **state)
{
	(void)state;
	many_configure(5000, "@/fs/b");
	elsewhere("@/fs", "ww");
	watch_world_shell("rmdir @/fs/b");
	settle_after(PROBE_EVERY_MS);
	assert_int_equal(shares_in("missing"), 0);
	receive_mounts("@/fs", "fw");
	assert_int_equal(result_of("@/fs"), SERVING_WORKS);
	w->now_ms += PROBE_SLOW_MS;
	assert_int_equal(result_of("@/fs"), SERVING_UNKNOWN);
	settle_after(0);
	assert_int_equal(shares_in("missing"), 1);
	assert_int_equal(result_of("@/fs"), SERVING_WORKS);
}

static struct storage *storage_at(const char *directory)
{
	TAILQ_EACH (s, &w->storages, link)
		if (strcmp(s->directory, watch_world_text(directory)) == 0)
			return s;
	abort();
}

/* NFS mounts a nested filesystem at its first use, and a node without addresses has no client to use it */
static void test_missing_mount_is_tried(void **state)
{
	(void)state;
	receive_mounts("@/fs/a", "ww");
	watch_world_configure(w, GLOBAL SHARE("a", "@/fs/a"));
	settle_after(0);
	EXPECT("a", "state", "not-mounted");
	assert_int_equal(storage_at("@/fs/a")->answered_ms, w->now_ms);
}

/* @/m0, @/m1 and so on, with a share each; @/m0 has a second one */
static void mounts_configure(int n)
{
	char *dump, *mounts, command[64];
	size_t len[2];
	FILE *d = open_memstream(&dump, &len[0]), *m = open_memstream(&mounts, &len[1]);

	fputs(GLOBAL SHARE("one", "@/m0/a"), d);
	for (int i = 0; i < n; i++) {
		fprintf(d, SHARE("s%d", "@/m%d/a"), i, i);
		fprintf(m, "nas:/%d @/m%d nfs4 rw 0 0\n", i, i);
	}
	assert_int_equal(fclose(d) | fclose(m), 0);
	(void)snprintf(command, sizeof(command), "mkdir -p $(seq -f @/m%%g/a 0 %d)", n - 1);
	watch_world_shell(command);
	watch_world_mount(w, mounts);
	watch_world_configure(w, dump);
	free(dump);
	free(mounts);
}

/* With 140 mounts, a round of probes takes longer than the grace before the addresses go */
static void test_many_mounts(void **state)
{
	(void)state;
	mounts_configure(140);
	watch_world_shell("mv @/m0 @/away");
	watch_world_pass(w, 0);
	assert_int_equal(result_of("@/m0"), SERVING_FAILS);
	watch_world_shell("mv @/away @/m0");
	watch_world_pass(w, PROBE_EVERY_MS);
	assert_int_equal(storage_at("@/m0")->state, STATE_OK);

	/* Another node finds a fault of all. Without this node's test, it would go by that of "/". */
	watch_world_shell("rmdir @/m0/a");
	receive_mounts("@/m0", "f");
	for (int second = 0; second < 20; second++) {
		watch_world_pass(w, 1000);
		assert_int_equal(result_of("@/m0"), SERVING_FAILS);
	}
}

/* A node that is slower to look at all shares would be alone with a fault that has ended */
static void test_writable_again(void **state)
{
	(void)state;
	many_configure(5000, "@/fs/a");
	settle_after(0);
	for (size_t i = 0; i < w->n_shares; i++) {
		w->shares[i].state = STATE_READ_ONLY;
		w->shares[i].seen.is_read_only = true;
	}
	storage_at("@/fs")->seen.is_read_only = true;
	assert_string_equal(first_fault(), "is read-only");
	settle_after(PROBE_EVERY_MS);
	assert_true(shares_in("read-only") > 0);
	assert_string_equal(first_fault(), "-");
}

/* An NFS server may squash root for only some nodes */
static void test_denied_share_may_be_there(void **state)
{
	(void)state;
	watch_world_configure(w, GLOBAL SHARE("a", "@/fs/a") SHARE("x", "@/fs/x")
				     SHARE("y", "@/fs/y"));
	settle_after(0);
	w->shares[0].state = STATE_UNCHECKED;
	w->shares[0].seen.error = EACCES;
	assert_string_equal(first_fault(), "-");
}

/* The lookup of the new paths has no kind, and under load it may take long */
static void test_probes_go_on_after_a_new_configuration(void **state)
{
	(void)state;
	watch_world_configure(w, GLOBAL SHARE("a", "@/fs/a"));
	watch_world_shell("mv @/fs @/away");
	settle_after(0);
	assert_int_equal(result_of("@/fs"), SERVING_FAILS);
	watch_world_shell("mv @/away @/fs");
	w->resolve.rested_ms = UINT64_MAX;
	watch_world_configure(w, GLOBAL SHARE("b", "@/fs/b"));
	settle_after(PROBE_EVERY_MS);
	assert_int_equal(result_of("@/fs"), SERVING_WORKS);
}

static int hang(void *arg)
{
	(void)arg;
	return pause();
}

static struct storage *hanging_storage(void)
{
	struct storage *s;

	watch_world_configure(w, GLOBAL SHARE("a", "@/fs/a"));
	settle_after(0);
	s = storage_at("@/fs");
	assert_int_equal(job_spawn(&s->probe, JOB_PROMPT, hang, NULL, w->now_ms), 0);
	s->progress_ms = w->now_ms;
	return s;
}

static void storages_pass(uint64_t ms)
{
	w->now_ms += ms;
	storages_settle(w);
}

/* The probe stayed in the old mount for ever, if that was replaced before it counted as hanging */
static void test_mount_replaced_early(void **state)
{
	struct storage *s = hanging_storage();
	pid_t pid = s->probe.pid;

	(void)state;
	watch_world_mount(w, GLUSTER);
	storages_pass(2 * PROBE_HANG_MS);
	assert_int_equal(s->state, STATE_HANGS);
	assert_int_not_equal(s->probe.pid, pid);
	settle_after(0);
	EXPECT("a", "state", "ok");
}

/* Each change killed the probe, so storage that was merely slow never answered again */
static void test_slow_probe_outlives_other_mounts(void **state)
{
	struct storage *s = hanging_storage();
	pid_t pid = s->probe.pid;

	(void)state;
	storages_pass(PROBE_HANG_MS);
	assert_int_equal(s->state, STATE_HANGS);
	watch_world_mount(w, GLUSTER "tmpfs /run/user/1000 tmpfs rw 0 0\n");
	storages_pass(1000);
	assert_int_equal(s->probe.pid, pid);
	job_drop(&s->probe);
	settle_after(0);
}

/* What it would mean if the mount that is asked last were to hang */
static enum serving_fault other_mount_fault(const char *conf)
{
	struct other_mounts *o = &w->other_mounts;
	struct awaited_mount awaited;
	siginfo_t info;

	watch_world_configure(w, conf);
	settle_after(3000);
	o->due_ms = 0;
	other_mounts_settle(w);
	assert_int_equal(waitid(P_PID, (id_t)o->probe.pid, &info, WEXITED | WNOWAIT), 0);
	assert_int_equal(pread(o->probe.out, &awaited, sizeof(awaited), 0), sizeof(awaited));
	job_drop(&o->probe);
	return awaited.fault;
}

#define ASKING GLOBAL SHARE("a", "@/fs/a") "\tvfs objects = fileid\n"

static void test_only_working_shares_are_spared(void **state)
{
	(void)state;
	watch_world_mount(w, GLUSTER "server:/ @/backup nfs4 rw 0 0\n");
	assert_int_equal(other_mount_fault(ASKING SHARE("b", "@/fs/b")), FAULT_SOME_SHARES);
	assert_int_equal(other_mount_fault(ASKING SHARE("print$", "@/fs/b")), FAULT_OTHER_MOUNT);
	assert_int_equal(other_mount_fault(ASKING SHARE("b", "@/fs/missing")), FAULT_OTHER_MOUNT);
}

/* Starts a child, which writes the job's pid to the pipe; neither ends */
static int stay(void *path)
{
	int fd = open(path, O_WRONLY);
	pid_t pid = getpid();

	if (fork() == 0 && write(fd, &pid, sizeof(pid)) != sizeof(pid))
		return 1;
	(void)alarm(120);
	return pause();
}

static void job_check(enum job_kind kind)
{
	char *path = must_copy(watch_world_text("@/pipe"));
	struct pollfd p = { .fd = open(path, O_RDONLY | O_NONBLOCK), .events = POLLIN };
	pid_t job, watcher = fork();

	if (watcher == 0) {
		(void)setpriority(PRIO_PROCESS, 0, -15); /* only root may */
		(void)alarm(120);
		_exit(job_spawn(&(struct job){ .pid = 0 }, kind, stay, path, 1) != 0 || pause());
	}
	assert_int_equal(poll(&p, 1, 60000), 1);
	assert_int_equal(read(p.fd, &job, sizeof(job)), sizeof(job));
	assert_int_equal(getpgid(job), job);
	assert_int_equal(getsid(job), kind != JOB_ORDINARY ? getsid(0) : job);
	if (kind != JOB_ORDINARY)
		assert_int_equal(getpriority(PRIO_PROCESS, (id_t)job),
				 getpriority(PRIO_PROCESS, (id_t)watcher));
	else
		assert_true(getpriority(PRIO_PROCESS, (id_t)job) >= 0);
	assert_int_equal(kill(watcher, SIGKILL), 0);
	assert_int_equal(waitpid(watcher, NULL, 0), watcher);
	assert_int_equal(poll(&p, 1, 60000), 1);
	assert_int_equal(p.revents, POLLHUP);
	(void)close(p.fd);
	free(path);
}

static void test_jobs_stand_apart_and_end_with_the_watcher(void **state)
{
	(void)state;
	watch_world_shell("mkfifo @/pipe");
	job_check(JOB_PROMPT);
	job_check(JOB_COMMAND);
	job_check(JOB_ORDINARY);
}

static void test_testparm_only_beside_smbd(void **state)
{
	(void)state;
	w->stamps = must_copy("\n");
	w->stamp.due_ms = UINT64_MAX;
	(void)snprintf(w->config_path, sizeof(w->config_path), "/dev/null");
	config_settle(w);
	assert_int_equal(w->config.job.pid, 0);
	w->is_active = true;
	w->smbd = SMBD_STOPPED;
	config_settle(w);
	assert_int_equal(w->config.job.pid, 0);
	w->smbd = SMBD_STARTED;
	config_settle(w);
	assert_int_not_equal(w->config.job.pid, 0);
	job_drop(&w->config.job);
	settle_after(0);
}

/* When the check starts, if the CIB changes each half second for so long */
static uint64_t check_start_ms(uint64_t changing_ms)
{
	uint64_t ms = 0;

	for (; w->check.job.pid == 0 && ms < 60000; ms += 500, w->now_ms += 500) {
		if (ms <= changing_ms)
			task_request(&w->check, w->now_ms);
		findings_settle(w);
	}
	job_drop(&w->check.job);
	settle_after(0);
	return ms - 500;
}

static void test_check_awaits_the_end_of_changes(void **state)
{
	(void)state;
	assert_int_equal(setenv("COTDB_LIBEXECDIR", watch_world_text("@"), 1), 0);
	assert_int_equal(check_start_ms(0), 1000);
	assert_int_equal(check_start_ms(4000), 5000);
	assert_int_equal(check_start_ms(60000), 10000);
}

/* The job's kill pipe had the descriptor of that file, so the scheduler was asked again at each check */
static void test_check_gets_its_memory(void **state)
{
	char *kept;

	(void)state;
	assert_int_equal(setenv("COTDB_LIBEXECDIR", watch_world_text("@"), 1), 0);
	watch_world_shell(
	    "printf '#!/bin/sh\\necho kept >&3' >@/cotdb-check; chmod +x @/cotdb-check");
	task_request(&w->check, w->now_ms);
	w->now_ms += 60000;
	findings_settle(w);
	assert_int_equal(
	    waitid(P_PID, (id_t)w->check.job.pid, &(siginfo_t){ 0 }, WEXITED | WNOWAIT), 0);
	job_drop(&w->check.job);
	kept = job_text(w->check_memory_fd, NULL);
	assert_string_equal(kept, "kept\n");
	free(kept);
	settle_after(0);
}

static void record_store(const char *file, const char *key, size_t key_len, const void *data,
			 size_t len)
{
	struct tdb_context *tdb = tdb_open(watch_world_text(file), 0, 0, O_RDWR | O_CREAT, 0600);
	unsigned char record[128] = { 0 }, name[64];

	memcpy(record + 24, data, len);
	memcpy(name, key, key_len);
	assert_int_equal(
	    tdb_store(tdb, (TDB_DATA){ name, key_len }, (TDB_DATA){ record, 24 + len }, 0), 0);
	assert_int_equal(tdb_close(tdb), 0);
}

static void test_settings_and_accounts(void **state)
{
	static const uint8_t sid[68] = { 1, 2, [7] = 5, [8 + LOW_U32] = 21,
					 [12 + BY_ORDER(1, 2)] = 1 };

	(void)state;
	record_store("@/secrets.tdb.0", "SECRETS/SID/FILES", 17, sid, sizeof(sid));
	record_store("@/passdb.tdb.0", "USER_root", 10, "x", 1);
	record_store("@/passdb.tdb.0", "USER_no such", 13, "x", 1);
	record_store("@/passdb.tdb.0", "USER_deleted", 13, "", 0);
	watch_world_configure(w,
			      GLOBAL "\tnetbios name = files\n\tIdmap Config * : range = 1 - 9\n");
	settle_after(0);
	assert_string_equal(field_text(facts, "sid", "-"), "S-1-5-21-256");
	assert_int_equal(field_number(facts, "users.root", 1), 0);
	assert_true(json_object_object_get_ex(field(facts, "users"), "no such", NULL));
	assert_int_equal(json_object_object_length(field(facts, "users")), 2);
	assert_string_equal(field_text(facts, "settings.idmap config *:range", "-"), "1-9");
	assert_string_equal(field_text(facts, "settings.workgroup", "-"), "WORKGROUP");
}

/* Lent until the next call but one */
static const char *digests_of(const char *global, const char *share)
{
	static char texts[2][1024];
	static int turn;
	char *text = texts[turn ^= 1];

	(void)snprintf(text, sizeof(texts[0]), "Version 4.22.4\n" GLOBAL "%s[a]\n%s", global,
		       share);
	watch_world_configure(w, text);
	settle_after(0);
	(void)snprintf(text, sizeof(texts[0]), "%s %s",
		       json_object_to_json_string(field(facts, "digests")),
		       json_object_to_json_string(field(group_of("a"), "digests")));
	return text;
}

static void test_digests(void **state)
{
	static const char *const pairs[][2] = {
		{ "", "\tvalid users = nobody\n" },
		{ "\tguest ok = No\n", "\tguest ok = Yes\n" },
		{ "\tvalid users = a\n\tinvalid users = b\n",
		  "\tvalid users = b\n\tinvalid users = a\n" },
		{ "", "\troot directory = /x\n" },
		{ "", "[laser]\n\tprintable = Yes\n" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(pairs) / sizeof(pairs[0]); i++) {
		assert_string_not_equal(digests_of(pairs[i][0], ""), digests_of(pairs[i][1], ""));
		assert_string_not_equal(digests_of("", pairs[i][0]), digests_of("", pairs[i][1]));
	}
	assert_string_equal(digests_of("", "\tFruit : Model = x\n\ta:b = c\n"),
			    digests_of("\tinterfaces = eth1\n\tlog level = 3\n\tdebug pid = Yes\n",
				       "\tinclude = /node2.conf\n\ta:b = c\n\tfruit:model = x\n"));
	assert_string_equal(field_text(facts, "digests.version", "-"), "4.22.4");
}

static void test_world_facts(void **state)
{
	struct serving_facts all = { 0 };

	(void)state;
	watch_world_facts(&all, true);
	assert_non_null(memmem(all.part[PART_SHARES].p, all.part[PART_SHARES].len, "failed", 6));
	serving_facts_free(&all);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_states, begin, end),
		cmocka_unit_test_setup_teardown(test_stream_device, begin, end),
		cmocka_unit_test_setup_teardown(test_what_is_a_fault, begin, end),
		cmocka_unit_test_setup_teardown(test_impact, begin, end),
		cmocka_unit_test_setup_teardown(test_empty_mount_point, begin, end),
		cmocka_unit_test_setup_teardown(test_many_shares, begin, end),
		cmocka_unit_test_setup_teardown(test_mount_of_some_nodes, begin, end),
		cmocka_unit_test_setup_teardown(test_automount, begin, end),
		cmocka_unit_test_setup_teardown(test_fault_that_another_node_finds_first, begin,
						end),
		cmocka_unit_test_setup_teardown(test_missing_mount_is_tried, begin, end),
		cmocka_unit_test_setup_teardown(test_many_mounts, begin, end),
		cmocka_unit_test_setup_teardown(test_writable_again, begin, end),
		cmocka_unit_test_setup_teardown(test_denied_share_may_be_there, begin, end),
		cmocka_unit_test_setup_teardown(test_probes_go_on_after_a_new_configuration, begin,
						end),
		cmocka_unit_test_setup_teardown(test_mount_replaced_early, begin, end),
		cmocka_unit_test_setup_teardown(test_slow_probe_outlives_other_mounts, begin, end),
		cmocka_unit_test_setup_teardown(test_only_working_shares_are_spared, begin, end),
		cmocka_unit_test_setup_teardown(test_jobs_stand_apart_and_end_with_the_watcher,
						begin, end),
		cmocka_unit_test_setup_teardown(test_testparm_only_beside_smbd, begin, end),
		cmocka_unit_test_setup_teardown(test_check_awaits_the_end_of_changes, begin, end),
		cmocka_unit_test_setup_teardown(test_check_gets_its_memory, begin, end),
		cmocka_unit_test_setup_teardown(test_settings_and_accounts, begin, end),
		cmocka_unit_test_setup_teardown(test_digests, begin, end),
		cmocka_unit_test(test_world_facts),
	};

	(void)setvbuf(stdout, NULL, _IONBF, 0); /* or the jobs would print what is in the buffer */
	return cmocka_run_group_tests(tests, NULL, NULL);
}
