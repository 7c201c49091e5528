/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_smbd_claim.c: a record of Debian 12's smbd is read; what is cut or of another format is refused */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include "lib/smbd/claim.h"
#include "lib/exit_reason.h"

#define HOLDERS_AT 48U
#define VERSION_AT 120U

/* Of three nodes; nobody waits */
static const char record[] = "\x00\x00\x00\x00"
			     "\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"
			     "\x00\x00\x00\x00\x00\x00\x00"
			     "\xfd\x7a\xf6\xe1\xc8\x92\xd8\xd6\x18\xc8\x3e\x39\xcd\x62\x76\x60"
			     "\x03\x00\x00\x00"
			     "\xda\x04\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x02\x00\x00\x00\x26"
			     "\xc1\xd1\xef\xc0\x09\x62\x41"
			     "\xe0\x04\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x01\x00\x00\x00\x2e"
			     "\xc7\x4b\xc5\xa6\x45\xc4\x2d"
			     "\xe8\x04\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x4d"
			     "\x01\xd8\x1b\x2b\x60\xd1\x67"
			     "4.17.12-Debian";

static void test_read(void **state)
{
	static const struct smbd_holder should[] = { { 1242, 2, 0x416209c0efd1c126 },
						     { 1248, 1, 0x2dc445a6c54bc72e },
						     { 1256, 0, 0x67d1602b1bd8014d } };
	struct smbd_holder h;
	struct smbd_claim c;
	struct cursor in;

	(void)state;
	assert_int_equal(smbd_claim_parse(slice_of(record, sizeof(record)), &c), 0);
	assert_string_equal(c.version, "4.17.12-Debian");
	in = cursor_of(c.holders.p, c.holders.len);
	for (size_t i = 0; i < 3; i++) {
		assert_true(smbd_claim_next(&in, &h));
		assert_int_equal(h.pid, should[i].pid);
		assert_int_equal(h.pnn, should[i].pnn);
		assert_true(h.unique_id == should[i].unique_id);
	}
	assert_false(smbd_claim_next(&in, &h));
}

static void test_nothing_claimed(void **state)
{
	struct smbd_claim c;

	(void)state;
	assert_int_equal(smbd_claim_parse(slice_of(record, 0), &c), 0);
	assert_string_equal(c.version, "");
	/* the first smbd has the lock, and has not written its version yet */
	assert_int_equal(smbd_claim_parse(slice_of(record, VERSION_AT), &c), 0);
	assert_string_equal(c.version, "");
}

/* As Samba's record, without its epochs and holders */
static void test_written(void **state)
{
	uint8_t data[128], should[HOLDERS_AT + sizeof(record) - VERSION_AT] = { 0 };
	struct writer w = writer_of(data, sizeof(data));

	(void)state;
	memcpy(should + HOLDERS_AT, record + VERSION_AT, sizeof(record) - VERSION_AT);
	smbd_claim_write(&w, "4.17.12-Debian");
	assert_int_equal(w.len, sizeof(should));
	assert_memory_equal(data, should, sizeof(should));
	assert_true(smbd_claim_is_known("4.17.12-Debian") && smbd_claim_is_known("4.25.4"));
	assert_false(smbd_claim_is_known("4.16.4") || smbd_claim_is_known("4.26.0") ||
		     smbd_claim_is_known("5.20.0") || smbd_claim_is_known(""));
}

static void test_refused(void **state)
{
	uint8_t other[sizeof(record)];
	struct smbd_claim c;

	(void)state;
	for (size_t len = 1; len < sizeof(record); len++) {
		if (len != VERSION_AT)
			assert_int_equal(smbd_claim_parse(slice_of(record, len), &c), -EBADMSG);
	}
	/* one holder less than are there */
	memcpy(other, record, sizeof(other));
	other[HOLDERS_AT - 4]--;
	assert_int_equal(smbd_claim_parse(slice_of(other, sizeof(other)), &c), -EBADMSG);
	/* more than there can be */
	memset(other + HOLDERS_AT - 4, 0xff, 4);
	assert_int_equal(smbd_claim_parse(slice_of(other, sizeof(other)), &c), -EBADMSG);
	/* without epochs, as before 4.13 */
	memcpy(other, record, 28);
	memcpy(other + 28, record + 44, sizeof(record) - 44);
	assert_int_equal(smbd_claim_parse(slice_of(other, sizeof(other) - 16), &c), -EBADMSG);
}

/* Both versions are whole in what Pacemaker keeps of the reason */
static void test_brief(void **state)
{
	char text[512], whole[512];

	(void)state;
	assert_string_equal(smbd_claim_brief("4.17.12-Debian"), "4.17.12-Debian");
	assert_string_equal(smbd_claim_brief("4.22.11"), "4.22.11");
	assert_string_equal(smbd_claim_brief("4.22.11-Debian-4.22.11+dfsg-0+deb13u1"),
			    "4.22.11+dfsg-0+deb13u1");
	(void)snprintf(text, sizeof(text),
		       "another version of smbd runs: %s on fs11 and 1 more, %s here; upgrade all "
		       "nodes together",
		       smbd_claim_brief("4.22.11-Debian-4.22.11+dfsg-0+deb13u1"),
		       smbd_claim_brief("9.22.11-Debian-9.22.11+dfsg-0+deb13u1"));
	(void)snprintf(whole, sizeof(whole), "%s", text);
	exit_reason_fit(text, EXIT_REASON_MAX);
	assert_string_equal(text, whole);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_read),	cmocka_unit_test(test_nothing_claimed),
		cmocka_unit_test(test_written), cmocka_unit_test(test_refused),
		cmocka_unit_test(test_brief),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
