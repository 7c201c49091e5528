/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * recovery.c: how long clients of a surviving node wait while the cluster recovers.
 *
 * First the nodes are filled, each with its share of --records. Then four clients, a process each,
 * do something once a millisecond, and remember the longest that it took:
 *
 *   local   locks, writes and unlocks records that its node, the first one, has
 *   plain   does the same in a database of no cluster: what the machine itself makes wait
 *   remote  fetches records of the second node to the first, and back
 *   new     makes records that nobody has
 *
 * Killing something on another node, the third for instance, is up to who started this: when
 * "running" is printed.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <sys/wait.h>
#include <signal.h>
#include <tdb.h>
#include <time.h>
#include <unistd.h>
#include "bench.h"
#include "fill.h"
#include "lib/fd.h"

#define PACE_NS	     1000000L
#define HASH_SIZE    100001

enum probe { LOCAL, PLAIN, REMOTE, NEW, PROBES };
static const char *const probe_names[] = { "local", "plain", "remote", "new" };

#define ENDS_MAX 1000000U
struct probe_result {
	uint64_t operations, longest_ns, longest_end_us; /* since the epoch */
	uint64_t *end_us;				 /* of each, ENDS_MAX at most */
	bool is_ok;
};

/* One client process */
struct client {
	const struct bench_options *o;
	struct cotdb *h[2];
	struct cotdb_db *db[2];
	struct tdb_context *plain;
	uint8_t value[FILL_VALUE_BYTES];
	uint64_t turn;
};

static bool client_connect(struct client *c, size_t which)
{
	int error;

	c->h[which] = bench_connect(c->o->sockets[which]);
	if (c->h[which] == NULL)
		return false;
	cotdb_set_timeout(c->h[which], FILL_WAIT_MS);
	error = cotdb_attach(c->h[which], c->o->db_name, COTDB_DB_VOLATILE, &c->db[which]);
	return error == 0 ? true : bench_fail(NULL, "cannot attach the database", error);
}

/* ---- one operation of each client ---------------------------------------------------------------
 */

static int write_record(struct client *c, size_t which, const char *key, size_t len)
{
	struct cotdb_record r;
	int error =
	    cotdb_fetch_lock(c->db[which], (struct cotdb_key){ .p = key, .len_bytes = len }, &r);

	if (error != 0)
		return error;
	error = cotdb_store(&r, c->value, sizeof(c->value));
	cotdb_unlock(&r);
	return error;
}

static int write_plain(struct client *c, char *key, size_t len)
{
	TDB_DATA k = { .dptr = (uint8_t *)key, .dsize = len };
	TDB_DATA v = { .dptr = c->value, .dsize = sizeof(c->value) };
	int error = 0;

	if (tdb_chainlock(c->plain, k) != 0)
		return -EIO;
	free(tdb_fetch(c->plain, k).dptr);
	if (tdb_store(c->plain, k, v, 0) != 0)
		error = -EIO;
	(void)tdb_chainunlock(c->plain, k);
	return error;
}

static int probe_step(struct client *c, enum probe which)
{
	uint64_t turn = c->turn++;
	char key[FILL_KEY_SIZE];

	switch (which) {
	case LOCAL:
		return write_record(c, 0, key, fill_key(c->o, key, "0", turn % fill_share(c->o)));
	case PLAIN:
		return write_plain(c, key, fill_key(c->o, key, "0", turn % fill_share(c->o)));
	case REMOTE: /* the record goes to the first node, then back to the second */
		return write_record(c, turn % 2, key,
				    fill_key(c->o, key, "1", turn / 2 % fill_share(c->o)));
	default:
		return write_record(c, 0, key, fill_key(c->o, key, "new", turn));
	}
}

static bool plain_make(struct client *c)
{
	char path[4096];
	const char *folder = getenv("TMPDIR");
	int fd;

	snprintf(path, sizeof(path), "%s/cotdb-bench-XXXXXX",
		 access("/dev/shm", W_OK) == 0 ? "/dev/shm"
		 : folder != NULL	       ? folder
					       : "/tmp");
	fd = mkstemp(path);
	if (fd < 0)
		return bench_fail(NULL, path, -errno);
	close(fd);
	c->plain =
	    tdb_open(path, HASH_SIZE,
		     TDB_CLEAR_IF_FIRST | TDB_NOSYNC | TDB_INCOMPATIBLE_HASH | TDB_MUTEX_LOCKING,
		     O_RDWR | O_CREAT, 0600);
	(void)unlink(path);
	if (c->plain == NULL)
		return bench_fail(NULL, path, -errno);
	for (uint32_t i = 0; i < fill_share(c->o); i++) {
		char key[FILL_KEY_SIZE];

		if (write_plain(c, key, fill_key(c->o, key, "0", i)) != 0)
			return bench_fail(NULL, "cannot fill a database", -EIO);
	}
	return true;
}

static uint64_t wall_us(void)
{
	struct timespec t;

	clock_gettime(CLOCK_REALTIME, &t);
	return (uint64_t)t.tv_sec * 1000000U + (uint64_t)t.tv_nsec / 1000U;
}

static void probe_run(struct client *c, enum probe which, struct probe_result *result)
{
	const struct timespec pace = { .tv_nsec = PACE_NS };
	uint64_t end_ns = monotonic_ns() + (uint64_t)(c->o->seconds * 1e9);

	while (monotonic_ns() < end_ns && !bench_is_interrupted()) {
		uint64_t begin_ns = monotonic_ns(), took_ns, now_us;
		int error = probe_step(c, which);

		if (error != 0) {
			bench_fail(NULL, probe_names[which], error);
			return;
		}
		took_ns = monotonic_ns() - begin_ns;
		now_us = wall_us();
		if (result->operations < ENDS_MAX)
			result->end_us[result->operations] = now_us;
		result->operations++;
		if (took_ns > result->longest_ns) {
			result->longest_ns = took_ns;
			result->longest_end_us = now_us;
		}
		(void)nanosleep(&pace, NULL);
	}
	result->is_ok = true;
}

static size_t ends_of(const struct probe_result *r)
{
	return r->operations < ENDS_MAX ? (size_t)r->operations : ENDS_MAX;
}

static bool result_write(int fd, const struct probe_result *r)
{
	return fd_write(fd, r, sizeof(*r)) == 0 &&
	       fd_write(fd, r->end_us, ends_of(r) * sizeof(*r->end_us)) == 0;
}

static bool result_read(int fd, struct probe_result *r)
{
	size_t len;

	if (fd_read(fd, r, sizeof(*r)) != (ssize_t)sizeof(*r))
		return false;
	len = ends_of(r) * sizeof(*r->end_us);
	r->end_us = calloc(1, len + 1);
	return r->end_us != NULL && fd_read(fd, r->end_us, len) == (ssize_t)len && r->is_ok;
}

/* Its process: says when it is ready, and is told when all are */
static void probe_main(const struct bench_options *o, enum probe which, int in, int out)
{
	struct client c = { .o = o };
	struct probe_result result = { .end_us = calloc(ENDS_MAX, sizeof(uint64_t)) };
	char x = 0;
	bool is_ready;

	if (result.end_us == NULL)
		_exit(EXIT_FAILURE);
	is_ready = which == PLAIN
		       ? plain_make(&c)
		       : client_connect(&c, 0) && (which != REMOTE || client_connect(&c, 1));
	if (is_ready && write(out, &x, 1) == 1 && read(in, &x, 1) == 1)
		probe_run(&c, which, &result);
	if (!result_write(out, &result))
		_exit(EXIT_FAILURE);
	_exit(result.is_ok ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* ---- all of it ---------------------------------------------------------------------------------
 */

static pid_t child_begin(void)
{
	pid_t pid = fork();

	if (pid == 0)
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (pid < 0)
		bench_fail(NULL, "cannot start a process", -errno);
	return pid;
}

static void print(const struct bench_options *o, const struct probe_result results[PROBES])
{
	if (o->is_json)
		printf("{\"bench\":\"recovery\",\"records\":%" PRIu32, o->records);
	for (int i = 0; i < PROBES; i++) {
		const struct probe_result *r = &results[i];

		printf(o->is_json ? ",\"%s\":{\"operations\":%" PRIu64
				    ",\"longest_ms\":%.3f,\"longest_end_us\":%" PRIu64 "}"
				  : "%-6s  %" PRIu64
				    " operations, longest %.3f ms, which ended at %" PRIu64
				    " us since the epoch\n",
		       probe_names[i], r->operations, (double)r->longest_ns / 1e6,
		       r->longest_end_us);
	}
	if (!o->is_json)
		return;
	printf(",\"remote_ends_us\":[");
	for (size_t i = 0; i < ends_of(&results[REMOTE]); i++)
		printf("%s%" PRIu64, i > 0 ? "," : "", results[REMOTE].end_us[i]);
	puts("]}");
}

static bool probes_run(const struct bench_options *o, struct probe_result results[PROBES])
{
	int to[PROBES][2], from[PROBES][2];
	bool is_ok = true;
	char x;

	for (int i = 0; i < PROBES; i++) {
		pid_t pid;

		if (pipe(to[i]) != 0 || pipe(from[i]) != 0)
			return bench_fail(NULL, "cannot create a pipe", -errno);
		pid = child_begin();
		if (pid == 0) {
			close(to[i][1]);
			close(from[i][0]);
			probe_main(o, (enum probe)i, to[i][0], from[i][1]);
		}
		close(to[i][0]);
		close(from[i][1]);
		if (pid < 0)
			return false;
	}
	for (int i = 0; i < PROBES && is_ok; i++)
		is_ok = read(from[i][0], &x, 1) == 1;
	if (is_ok) {
		puts("running");
		fflush(stdout);
	}
	for (int i = 0; i < PROBES; i++) {
		if (is_ok && write(to[i][1], "", 1) != 1)
			is_ok = false;
		if (!is_ok)
			close(to[i][1]);
	}
	for (int i = 0; i < PROBES; i++) {
		is_ok = is_ok && result_read(from[i][0], &results[i]);
	}
	return is_ok;
}

int bench_recovery(const struct bench_options *o)
{
	struct probe_result results[PROBES] = { 0 };
	bool is_ok;

	if (o->sockets_n < 2) {
		fputs("cotdb-bench: recovery needs two sockets or more\n", stderr);
		return 2;
	}
	(void)signal(SIGPIPE, SIG_IGN);
	is_ok = fill_all(o) && probes_run(o, results);
	if (is_ok)
		print(o, results);
	for (int i = 0; i < PROBES; i++)
		free(results[i].end_us);
	return is_ok ? EXIT_SUCCESS : EXIT_FAILURE;
}
