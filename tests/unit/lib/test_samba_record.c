/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_samba_record.c: records of locking.tdb, and what only looks like one. samba/top has those of a real smbd. */
#include <errno.h>
#include <stdio.h>
#include <time.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <cmocka.h>
#include "lib/protocol.h"
#include "lib/samba_notify.h"
#include "lib/samba_open.h"

static uint8_t buffer[1024];

static void process_write(struct writer *w, uint32_t pid)
{
	writer_le64(w, pid);
	writer_le32(w, 0);
	writer_le32(w, pid % 10);
	writer_le64(w, pid * 1000ULL);
}

static void string_write(struct writer *w, const char *text)
{
	writer_zero(w, (4 - w->len % 4) % 4);
	writer_le32(w, (uint32_t)strlen(text) + 1);
	writer_le32(w, 0);
	writer_le32(w, (uint32_t)strlen(text) + 1);
	writer_bytes(w, text, strlen(text) + 1);
}

/* One waiter, one exclusive and one shared holder. fixed_bytes: of share_mode_data, which differ between versions */
static struct slice record_of(size_t fixed_bytes, const char *directory)
{
	uint8_t ndr[512];
	struct writer w = writer_of(buffer, sizeof(buffer)), data = writer_of(ndr, sizeof(ndr));

	writer_zero(&data, fixed_bytes);
	string_write(&data, directory);
	string_write(&data, "a/b.txt");
	writer_le32(&w, 1);
	process_write(&w, 301);
	writer_le64(&w, 7);
	process_write(&w, 402);
	writer_le64(&w, 8);
	writer_le64(&w, 9);
	writer_le32(&w, 1);
	process_write(&w, 503);
	writer_le32(&w, (uint32_t)data.len);
	writer_bytes(&w, ndr, data.len);
	return slice_of(buffer, w.len);
}

static int file_of(struct slice record, struct samba_file *file)
{
	struct samba_lock lock;
	int rc = samba_lock_parse(0, record, &lock);

	return rc != 0 ? rc : samba_file_parse(lock.data, file);
}

static void test_lock(void **state)
{
	struct samba_process p;
	struct samba_lock lock;

	(void)state;
	assert_int_equal(samba_lock_parse(0, record_of(40, "/fs"), &lock), 0);
	assert_int_equal(lock.exclusive.pid, 402);
	assert_int_equal(lock.exclusive.pnn, 2);
	assert_int_equal(lock.exclusive.unique_id, 402000);
	assert_true(samba_waiter_next(&lock.waiters, &p) && p.pid == 301 && p.instance == 7);
	assert_false(samba_waiter_next(&lock.waiters, &p));
	assert_true(samba_holder_next(&lock.shared, &p) && p.pid == 503);
	assert_false(samba_holder_next(&lock.shared, &p));
	memset(buffer, 0xFF, 4); /* the number of waiters */
	assert_int_equal(samba_lock_parse(0, slice_of(buffer, sizeof(buffer)), &lock), -EBADMSG);
}

static void test_file(void **state)
{
	struct samba_file file = { 0 };

	(void)state;
	for (size_t fixed_bytes = 24; fixed_bytes < 128; fixed_bytes += 4) {
		assert_int_equal(file_of(record_of(fixed_bytes, "/fs/x"), &file), 0);
		assert_string_equal(file.directory, "/fs/x");
		assert_string_equal(file.path, "a/b.txt");
	}
}

static void test_no_file(void **state)
{
	struct slice record = record_of(40, "/fs");
	struct samba_file file;

	(void)state;
	for (size_t len = 0; len < record.len; len++)
		assert_int_equal(file_of(slice_of(record.p, len), &file), -EBADMSG);
	buffer[record.len - 1] = 'x'; /* the path's NUL */
	assert_int_equal(file_of(record, &file), -EBADMSG);
	assert_int_equal(file_of(record_of(40, "relative"), &file), -EBADMSG);
}

static void test_persistent_store_in_progress(void **state)
{
	struct slice record = record_of(40, "/fs");
	uint8_t marked[sizeof(buffer)];
	struct writer w = writer_of(marked, sizeof(marked));
	struct samba_lock lock;
	struct samba_file file;

	(void)state;
	process_write(&w, 604);
	memcpy(marked + w.len, record.p, record.len);
	assert_int_equal(samba_lock_parse(CTDB_RECORD_PERSISTENT_PROGRESS,
					  slice_of(marked, w.len + record.len), &lock),
			 0);
	assert_int_equal(lock.exclusive.pid, 402);
	assert_int_equal(samba_file_parse(lock.data, &file), 0);
	assert_string_equal(file.path, "a/b.txt");
	assert_int_equal(
	    samba_lock_parse(CTDB_RECORD_PERSISTENT_PROGRESS, slice_of(marked, w.len - 1), &lock),
	    -EBADMSG);
}

static void test_name_behind_a_shorter_record(void **state)
{
	struct slice record = record_of(40, "/fs");
	struct samba_file file;

	(void)state;
	memset(buffer, 0, 48);
	assert_int_equal(samba_file_search(record, 256, &file), 0);
	assert_string_equal(file.path, "a/b.txt");
	assert_int_equal(samba_file_search(record, 100, &file), -EBADMSG);
}

static void test_transaction_key(void **state)
{
	uint32_t id = 0;

	(void)state;
	assert_true(samba_transaction_key(slice_of("transaction_db_0x3ef19640", 26), &id));
	assert_int_equal(id, 0x3ef19640);
	assert_false(samba_transaction_key(slice_of("transaction_db_0x3ef19640", 25), &id));
	assert_false(samba_transaction_key(slice_of("cleanupd", 9), &id));
}

/* A share_mode_entry of Samba 4.minor, member by member */
static void open_write(struct writer *w, unsigned int minor, uint32_t pid)
{
	process_write(w, pid);
	writer_le64(w, 5);
	writer_le32(w, 0x100);
	writer_zero(w, (minor >= 25 ? 32 : 16) + 4 + 16); /* GUIDs, padding, lease key */
	writer_zero(w, minor <= 22 ? 16 : 8);		  /* access, sharing, private options */
	writer_le64(w, 1700000000);
	writer_le32(w, 999999);
	writer_le64(w, 77);
	writer_le32(w, 1000);
	writer_le32(w, minor >= 25 ? 0x10 : 0);
	writer_le32(w, 0xABCDEF01);
	writer_zero(w, minor <= 24 ? 12 : 0); /* these write the time twice */
}

static void test_opens_of_each_release(void **state)
{
	static uint8_t data[8192];
	struct samba_entries opens;
	struct samba_open open;

	(void)state;
	for (unsigned int minor = 22; minor <= 25; minor++) {
		struct writer w = writer_of(data, sizeof(data));

		writer_le32(&w, 0);
		for (uint32_t n = 1; n <= 40; n++) {
			open_write(&w, minor, n);
			assert_int_equal(samba_opens_parse(slice_of(data, w.len - 1), &opens),
					 -EBADMSG);
			assert_int_equal(samba_opens_parse(slice_of(data, w.len), &opens), 0);
			for (uint32_t pid = 1; pid <= n; pid++) {
				assert_true(samba_open_next(&opens, &open) && open.may_cache);
				assert_int_equal(open.process.pid, pid);
				assert_int_equal(open.uid, 1000);
				assert_int_equal(open.is_persistent, minor == 25);
			}
			assert_false(samba_open_next(&opens, &open));
		}
	}
}

/* As before Samba 4.12, which had the opens inside the file's data */
static void test_opens_in_another_place(void **state)
{
	const struct slice record = record_of(200, "/fs");
	struct samba_entries opens;
	struct samba_lock lock;

	(void)state;
	/* its holder is closing the last one */
	assert_int_equal(samba_share_modes_parse(0, record, &lock, &opens), 0);
	memset(buffer + 4 + SAMBA_WAITER_BYTES, 0, 8); /* the holder's pid */
	assert_int_equal(samba_share_modes_parse(0, record, &lock, &opens), -EBADMSG);
	/* without the data, nobody has the file open */
	assert_int_equal(
	    samba_share_modes_parse(0, slice_of(buffer, record.len - lock.data.len), &lock, &opens),
	    0);
}

static void test_sessions(void **state)
{
	(void)state;
	for (size_t gap = 16; gap <= 24; gap += 8) {
		struct writer w = writer_of(buffer, sizeof(buffer));

		writer_le32(&w, 1);
		process_write(&w, 402);
		writer_le64(&w, 7);
		assert_int_equal(samba_session_check(slice_of(buffer, w.len)), 0);
		writer_zero(&w, 100);
		process_write(&w, 301);
		writer_zero(&w, gap);
		string_write(&w, "ipv4:192.0.2.1:445");
		string_write(&w, "ipv4:192.0.2.9:50000");
		assert_int_equal(samba_session_check(slice_of(buffer, w.len)),
				 gap == 16 ? 0 : -EBADMSG);
	}
}

static void test_subkeys(void **state)
{
	static const char list[] = "\2\0\0\0One\0Two\0";

	(void)state;
	for (size_t len = 0; len <= sizeof(list); len++)
		assert_int_equal(samba_subkeys_are_valid(slice_of(list, len)),
				 len == sizeof(list) - 1);
	assert_true(samba_subkeys_are_valid(slice_of("\0\0\0", 4)));
}

static struct samba_channel only_channel(const char *server, const char *client)
{
	struct writer w = writer_of(buffer, sizeof(buffer));
	struct samba_channel channel, next;
	struct cursor record;

	writer_zero(&w, 100);
	process_write(&w, 301);
	writer_zero(&w, 16);
	string_write(&w, server);
	string_write(&w, client);
	record = cursor_of(buffer, w.len);
	assert_true(samba_channel_next(&record, &channel) && channel.process.pid == 301);
	assert_false(samba_channel_next(&record, &next));
	return channel;
}

static void test_ipv6_channel(void **state)
{
	const struct samba_channel channel =
	    only_channel("ipv6:fd77:0::201:445", "ipv6:fd77::9:50000");

	(void)state;
	assert_string_equal(channel.server, "fd77::201");
	assert_string_equal(channel.client, "fd77::9");
}

static void test_channel_of_a_probe(void **state)
{
	(void)state;
	assert_true(only_channel("ipv4:127.0.0.1:445", "ipv4:127.0.0.1:65280").is_probe);
	assert_true(only_channel("ipv4:192.0.2.1:445", "ipv4:127.0.0.1:65535").is_probe);
	assert_true(only_channel("ipv4:192.0.2.1:445", "ipv4:192.0.2.1:65280").is_probe);
	assert_true(only_channel("ipv6:fd77::1:445", "ipv6:::1:65280").is_probe);
	assert_false(only_channel("ipv4:127.0.0.1:445", "ipv4:127.0.0.1:65279").is_probe);
	/* Windows and macOS use ports up to 65535 */
	assert_false(only_channel("ipv4:192.0.2.1:445", "ipv4:192.0.2.9:65280").is_probe);
	assert_false(only_channel("ipv6:fd77::1:445", "ipv6:fd77::9:65535").is_probe);
}

static void watch_note(void *seen, struct slice path, const struct samba_process *p,
		       uint64_t uptime_us)
{
	if (p->unique_id == 0xabcdef0123456789 && uptime_us == 9000007)
		(void)snprintf((char *)seen + strlen(seen), 40, "%.*s:%d ", (int)path.len,
			       (const char *)path.p, (int)p->pid);
}

static void watcher_write(struct writer *w, uint64_t pid, uint32_t pnn, size_t rest_bytes)
{
	writer_u64(w, pid);
	writer_u32(w, 0);
	writer_u32(w, pnn);
	writer_u64(w, 0xabcdef0123456789);
	writer_bytes(w, &(struct timespec){ 9, 7000 }, sizeof(struct timespec));
	writer_zero(w, rest_bytes - sizeof(struct timespec));
}

/* Samba 4.17 has larger instances, and 4.25 a header before them */
static void test_watches(void **state)
{
	static const size_t layouts[][2] = { { 0, 48 }, { 24, 32 } };

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		struct writer w = writer_of(buffer, sizeof(buffer));
		char seen[200] = "";

		writer_le64(&w, 7);
		writer_le64(&w, 4);
		writer_bytes(&w, "/a/b", 4);
		writer_le64(&w, layouts[i][0] + 3 * (24 + layouts[i][1]));
		writer_zero(&w, layouts[i][0]);
		watcher_write(&w, 300, 2, layouts[i][1]);
		watcher_write(&w, 301, 1, layouts[i][1]);
		watcher_write(&w, 300, 2, layouts[i][1]);
		assert_int_equal(
		    samba_watches_parse(slice_of(buffer, w.len - 1), 2, watch_note, seen),
		    -EBADMSG);
		assert_int_equal(samba_watches_parse(slice_of(buffer, w.len), 2, watch_note, seen),
				 0);
		assert_string_equal(seen, "/a/b:300 /a/b:300 ");
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_lock),
		cmocka_unit_test(test_file),
		cmocka_unit_test(test_no_file),
		cmocka_unit_test(test_persistent_store_in_progress),
		cmocka_unit_test(test_name_behind_a_shorter_record),
		cmocka_unit_test(test_transaction_key),
		cmocka_unit_test(test_opens_of_each_release),
		cmocka_unit_test(test_opens_in_another_place),
		cmocka_unit_test(test_sessions),
		cmocka_unit_test(test_subkeys),
		cmocka_unit_test(test_ipv6_channel),
		cmocka_unit_test(test_channel_of_a_probe),
		cmocka_unit_test(test_watches),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
