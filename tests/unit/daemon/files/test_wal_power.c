/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_wal_power.c: the worker's own code commits to a database, and the power fails at every write: what is recovered
 * is the content of the last commit that was answered, or of the one under way. The log is short here (WAL_BYTES), so
 * that there are many checkpoints. `test_wal_power FIRST LAST` runs other seeds.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "daemon/files/checksum.h"
#include "daemon/files/repair.h"
#include "daemon/files/store_judge.h"
#include "daemon/files/wal.h"
#include "daemon/worker/worker_commit.h"
#include "lossy_disk.h"

enum { KEYS = 24, STEPS = 60, LOSSES = 2 /* at each moment */, VALUE_MAX = 2400, CHANGED_MAX = 6 };

struct content {
	struct core_content name;
	uint32_t version[KEYS]; /* 0: there is no such record */
};

static char top[64], directory[96], left[96], path[128];
static const char *why; /* nothing was recovered */
static struct lossy_disk disk;
static struct content answered, coming;
static struct tdb_context *tdb;
static uint64_t log_at;
static struct inplace_map map;
static unsigned int losses, wrong, first_seed = 1, last_seed = 3;

/* ---- contents ---- */

static size_t value_make(uint32_t version, uint8_t value[RECORD_HEADER_SIZE + VALUE_MAX])
{
	size_t len = version == 0 ? 0 : 1 + version * 2654435761U % VALUE_MAX;

	memset(value, 0, RECORD_HEADER_SIZE);
	for (size_t i = 0; i < len; i++)
		value[RECORD_HEADER_SIZE + i] = (uint8_t)(version + i / 7);
	return RECORD_HEADER_SIZE + len;
}

static bool file_has(struct tdb_context *t, const struct content *c)
{
	struct core_content name = records_name(t);
	uint8_t value[RECORD_HEADER_SIZE + VALUE_MAX];
	bool is_same = content_is_same(&name, &c->name);
	int n = c->name.seq != 0 ? 2 : 0; /* sequence number and checksum */
	uint64_t sum;

	if (n != 0 && (!checksum_is_stored(t, &sum) || checksum_verify(t, &sum) != 0))
		return false;
	for (uint32_t key = 0; key < KEYS && is_same; key++) {
		TDB_DATA is = tdb_fetch(t, records_data(slice_of(&key, sizeof(key))));

		n += c->version[key] != 0;
		is_same = c->version[key] == 0
			      ? is.dptr == NULL
			      : slice_equal(slice_of(is.dptr, is.dsize),
					    slice_of(value, value_make(c->version[key], value)));
		free(is.dptr);
	}
	return is_same && tdb_traverse_read(t, NULL, NULL) == n;
}

/* As an engine begins. NULL: the database is damaged, or has a copy beside it that would worry its admin */
static struct tdb_context *recovered(const char *in)
{
	char file[128], log[160], pattern[160];
	bool had_log;
	struct store_verdict v;
	struct tdb_context *t = NULL;
	glob_t g;

	(void)snprintf(file, sizeof(file), "%s/p.tdb.0", in);
	(void)snprintf(log, sizeof(log), "%s" WAL_SUFFIX, file);
	(void)snprintf(pattern, sizeof(pattern), "%s.*[^p]", file); /* all but .tmp */
	had_log = access(log, F_OK) == 0;
	why = "the log cannot be recovered";
	if (wal_recover(file) != 0)
		return NULL;
	why = "a copy is kept";
	if (glob(pattern, 0, NULL, &g) == GLOB_NOMATCH) {
		why = "libtdb cannot open the file";
		t = tdb_open(file, 0, TDB_DISALLOW_NESTING, O_RDWR, 0);
	}
	globfree(&g);
	/* Without a log, space may be left that the engine cannot explain (doc/design/transactions.md) */
	if (t != NULL &&
	    (store_judge_file(tdb_fd(t), &v, NULL) != 0 || (had_log && v.odd_bytes > 0))) {
		why = v.why != NULL ? v.why : "the file has space that no list names";
		(void)tdb_close(t);
		t = NULL;
	}
	return t;
}

static void power_fails(void)
{
	for (int i = 0; i < LOSSES; i++, losses++) {
		struct tdb_context *t;

		lossy_disk_fail(left);
		t = recovered(left);
		if (t == NULL || !(file_has(t, &answered) || file_has(t, &coming))) {
			print_message("loss %u, after commit %u: %s\n", losses,
				      (unsigned int)answered.name.seq,
				      t == NULL ? why : "the content is wrong");
			wrong++;
		}
		if (t != NULL)
			(void)tdb_close(t);
	}
}

/* ---- what the worker and the engine do ---- */

static void record_add(struct writer *w, struct slice key, const uint8_t *value, size_t len)
{
	ctdb_rec_data_encode(w,
			     &(struct ctdb_rec_data){ .key = key, .data = slice_of(value, len) });
}

/* Of so many records, and `coming` is what it makes; none: it only notes a generation */
static struct core_change change_make(uint32_t n, bool is_whole)
{
	static uint8_t buf[(CHANGED_MAX + 1) * (VALUE_MAX + 100)];
	uint8_t value[RECORD_HEADER_SIZE + VALUE_MAX];
	struct writer w = writer_of(buf, sizeof(buf));

	if (n == 0 || coming.name.generation == 0 || random() % 8 == 0) {
		coming.name.generation++;
		coming.name.tag = (uint32_t)random();
	}
	if (is_whole)
		memset(coming.version, 0, sizeof(coming.version));
	if (n > 0)
		ctdb_rec_buffer_encode(&w, &(struct ctdb_rec_buffer){ 1, n + 1 });
	for (uint32_t i = 0; i < n; i++) {
		uint32_t key = (uint32_t)random() % KEYS;

		coming.version[key] = random() % 4 == 0 ? 0 : (uint32_t)random() | 1;
		record_add(&w, slice_of(&key, sizeof(key)), value,
			   value_make(coming.version[key], value));
	}
	if (n > 0) {
		coming.name.seq++;
		memcpy(value + RECORD_HEADER_SIZE, &coming.name.seq, sizeof(coming.name.seq));
		record_add(&w, records_sequence_key(), value,
			   RECORD_HEADER_SIZE + sizeof(coming.name.seq));
	}
	assert_false(w.failed);
	return (struct core_change){ coming.name.generation, coming.name.tag, slice_of(buf, w.len),
				     is_whole, true };
}

static int stored(const struct core_change *change)
{
	struct stat st;

	assert_int_equal(stat(path, &st), 0);
	return worker_apply(tdb, change,
			    &(struct worker_apply){ .log_at = &log_at,
						    .map = &map,
						    .file_bytes = (uint64_t)st.st_size });
}

static void apply(const struct core_change *change)
{
	assert_int_equal(stored(change), 0);
	lossy_disk_scan();
	answered = coming;
	assert_true(file_has(tdb, &answered));
}

static void commit(uint32_t n)
{
	struct core_change change = change_make(n, false);

	apply(&change);
}

/* The worker is killed when the commit is in the log, and the next one is given the same */
static void commit_twice(void)
{
	struct core_change change = change_make(2, false);

	if (log_at == 0)
		assert_int_equal(wal_begin(tdb, &log_at), 0);
	assert_int_equal(wal_append(tdb, false, &change, &log_at), 0);
	log_at = 0;
	apply(&change);
}

/* All that follows happens to what a loss of power has left, the recovery first */
static void go_on_after_loss(void)
{
	lossy_disk_fail(left);
	lossy_disk_end();
	inplace_unmap(&map);
	(void)tdb_close(tdb);
	assert_int_equal(renameat2(AT_FDCWD, left, AT_FDCWD, directory, RENAME_EXCHANGE), 0);
	lossy_disk_begin(&disk);
	tdb = recovered(directory);
	assert_non_null(tdb);
	assert_int_equal(mend_file(tdb, 0), 0);
	assert_true(file_has(tdb, &answered));
	log_at = 0;
}

static void step(void)
{
	long what = random() % 40;
	struct core_change whole;

	if (what == 0) {
		whole = change_make(3, true);
		apply(&whole);
	} else if (what == 1) {
		assert_int_equal(wal_close(tdb), 0);
		log_at = 0;
	} else if (what == 2) {
		commit_twice();
	} else if (what <= 4) {
		go_on_after_loss();
	} else {
		commit((uint32_t)random() % CHANGED_MAX);
	}
}

static void begin(unsigned int seed, const char *lying, void (*changed)(void))
{
	srandom(seed);
	(void)snprintf(top, sizeof(top), "/tmp/cotdb-test-wal-XXXXXX");
	assert_non_null(mkdtemp(top));
	(void)snprintf(directory, sizeof(directory), "%s/disk", top);
	(void)snprintf(left, sizeof(left), "%s/left", top);
	(void)snprintf(path, sizeof(path), "%s/p.tdb.0", directory);
	assert_int_equal(mkdir(directory, 0700) | mkdir(left, 0700), 0);
	tdb = tdb_open(path, 31, TDB_DISALLOW_NESTING, O_RDWR | O_CREAT, 0600);
	assert_non_null(tdb);
	answered = coming = (struct content){ 0 };
	log_at = losses = wrong = 0;
	disk = (struct lossy_disk){
		.directory = directory, .torn = WAL_SUFFIX, .lying = lying, .changed = changed
	};
	lossy_disk_begin(&disk);
	commit(1);
}

static void end(void)
{
	char command[128];

	lossy_disk_end();
	inplace_unmap(&map);
	(void)tdb_close(tdb);
	(void)snprintf(command, sizeof(command), "rm -r %s", top);
	assert_int_equal(system(command), 0);
}

/* ---- the tests ---- */

static void every_loss_leaves_what_was_answered(void **state)
{
	unsigned int failed = 0;

	(void)state;
	for (unsigned int seed = first_seed; seed <= last_seed; seed++) {
		begin(seed, NULL, power_fails);
		for (int i = 0; i < STEPS; i++)
			step();
		end();
		print_message("seed %u: %u losses of power\n", seed, losses);
		assert_true(losses > STEPS * LOSSES);
		failed += wrong;
	}
	assert_int_equal(failed, 0);
}

static void a_disk_that_lies_is_found_out(void **state)
{
	static const char *const lying[] = { WAL_SUFFIX, WAL_CHECKPOINT_SUFFIX };

	(void)state;
	for (size_t k = 0; k < 2; k++) {
		begin(1, lying[k], power_fails);
		for (int i = 0; i < STEPS && wrong == 0; i++)
			commit(2);
		end();
		assert_int_not_equal(wrong, 0);
	}
}

static void nothing(void)
{
}

/* But for the one that finds the log full */
static void a_commit_waits_for_the_disk_once(void **state)
{
	unsigned int checkpoints = 0;

	(void)state;
	begin(1, NULL, nothing);
	commit(1); /* begins the log */
	for (int i = 0; i < 3 * (int)(WAL_BYTES / 4096); i++) {
		uint64_t before = log_at;

		disk.syncs = 0;
		commit(1);
		if (log_at > before)
			assert_int_equal(disk.syncs, 1);
		else
			checkpoints++;
	}
	end();
	assert_int_equal(checkpoints, 3);
}

/* The next one would succeed, whatever the first has lost */
static void the_log_stays_when_a_sync_of_the_file_fails(void **state)
{
	struct core_change change;

	(void)state;
	begin(1, NULL, nothing);
	commit(1);
	log_at = 0; /* the worker is killed */
	disk.errors = 1;
	change = change_make(1, false);
	worker_log_begin(tdb, change.records, &log_at);
	assert_int_equal(stored(&change), -EIO);
	go_on_after_loss();
	end();
}

static void only_handles_are_written_in_place(void **state)
{
	(void)state;
	begin(1, NULL, nothing);
	inplace_unmap(&map);
	for (int is_of_handles = 0; is_of_handles <= 1; is_of_handles++) {
		struct core_change change = change_make(0, false);

		change.deletes = is_of_handles;
		apply(&change);
		assert_true(log_at != 0);
		assert_int_equal(map.p != NULL, is_of_handles);
	}
	end();
}

int main(int argc, char **argv)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_loss_leaves_what_was_answered),
		cmocka_unit_test(a_disk_that_lies_is_found_out),
		cmocka_unit_test(a_commit_waits_for_the_disk_once),
		cmocka_unit_test(only_handles_are_written_in_place),
		cmocka_unit_test(the_log_stays_when_a_sync_of_the_file_fails),
	};

	if (argc == 3) {
		first_seed = (unsigned int)strtoul(argv[1], NULL, 10);
		last_seed = (unsigned int)strtoul(argv[2], NULL, 10);
	}
	log_level_set(LOG_ERR);
	return cmocka_run_group_tests(tests, NULL, NULL);
}
