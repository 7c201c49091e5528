/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cursor: nothing is read behind the end, nothing is written behind the size, and both stay failed
 */
#include <stdarg.h>
#include <setjmp.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
#include "lib/cursor.h"
#include "tests/unit/host_order.h"

static void numbers_come_back(void **state)
{
	uint8_t buf[64];
	struct writer w = writer_of(buf, sizeof(buf));
	struct cursor c;
	struct slice s = { 0 };
	uint8_t u8 = 0;
	uint16_t u16 = 0;
	uint32_t u32 = 0;
	uint64_t u64 = 0;
	char text[8];

	(void)state;
	writer_u8(&w, 0xA1);
	writer_u16(&w, 0xA2B2);
	writer_u32(&w, 0xA3B3C3D3U);
	writer_u64(&w, 0xA4B4C4D4E4F40414U);
	writer_text(&w, "record");
	writer_block(&w, "\0\1", 2);
	writer_zero(&w, 3);
	assert_false(w.failed);
	assert_memory_equal(buf + 1, BY_ORDER("\xB2\xA2", "\xA2\xB2"), 2);

	c = cursor_of(buf, w.len);
	assert_false(cursor_u8(&c, &u8) || cursor_u16(&c, &u16) || cursor_u32(&c, &u32) ||
		     cursor_u64(&c, &u64) || cursor_text(&c, text, sizeof(text)) ||
		     cursor_block(&c, 2, &s) || cursor_skip(&c, 3));
	assert_int_equal(u8, 0xA1);
	assert_int_equal(u16, 0xA2B2);
	assert_int_equal(u32, 0xA3B3C3D3U);
	assert_true(u64 == 0xA4B4C4D4E4F40414U);
	assert_string_equal(text, "record");
	assert_true(slice_equal(s, slice_of("\0\1", 2)));
	assert_false(cursor_end(&c));
}

static void little_endian_is_so_on_any_host(void **state)
{
	uint8_t buf[14];
	struct writer w = writer_of(buf, sizeof(buf));
	struct cursor c = cursor_of(buf, sizeof(buf));
	uint16_t u16 = 0;
	uint32_t u32 = 0;
	uint64_t u64 = 0;

	(void)state;
	writer_le16(&w, 0x0201);
	writer_le32(&w, 0x06050403);
	writer_le64(&w, 0x0E0D0C0B0A090807U);
	assert_memory_equal(buf, "\1\2\3\4\5\6\7\10\11\12\13\14\15\16", sizeof(buf));
	assert_false(cursor_le16(&c, &u16) || cursor_le32(&c, &u32) || cursor_le64(&c, &u64));
	assert_true(u16 == 0x0201 && u32 == 0x06050403 && u64 == 0x0E0D0C0B0A090807U);
	assert_true(cursor_le16(&c, &u16) && cursor_le32(&c, &u32) && cursor_le64(&c, &u64));
}

static void cursor_stays_failed(void **state)
{
	struct cursor c = cursor_of("\1\2\3", 3);
	uint32_t u32 = 7;
	uint8_t u8 = 7;

	(void)state;
	assert_true(cursor_u32(&c, &u32));
	assert_int_equal(u32, 0);
	assert_true(cursor_u8(&c, &u8)); /* three bytes are there, but it has failed */
	assert_true(cursor_end(&c));
}

static void block_is_bounded(void **state)
{
	const uint8_t long_block[] = HOST_U32("\5") "\1\2\3\4\5";
	const uint8_t lying[] = { 0xFF, 0xFF, 0xFF, 0xFF, 1 };
	struct cursor c = cursor_of(long_block, sizeof(long_block) - 1);
	struct slice s;

	(void)state;
	assert_true(cursor_block(&c, 4, &s));
	c = cursor_of(long_block, sizeof(long_block) - 1);
	assert_false(cursor_block(&c, 5, &s));
	c = cursor_of(lying, sizeof(lying));
	assert_true(cursor_block(&c, SIZE_MAX, &s));
	assert_int_equal(s.len, 0);
}

static void text_has_no_nul_and_fits(void **state)
{
	const uint8_t with_nul[] = HOST_U32("\3") "a\0b";
	const uint8_t four[] = HOST_U32("\4") "abcd";
	struct cursor c = cursor_of(with_nul, sizeof(with_nul) - 1);
	char text[4];

	(void)state;
	assert_true(cursor_text(&c, text, sizeof(text)));
	assert_string_equal(text, "");
	c = cursor_of(four, sizeof(four) - 1);
	assert_true(cursor_text(&c, text, sizeof(text)));
	c = cursor_of(four, sizeof(four) - 1);
	assert_true(cursor_text(&c, text, 0));
}

static void writer_drops_whole(void **state)
{
	uint8_t buf[6] = { 0 };
	struct writer w = writer_of(buf, sizeof(buf));

	(void)state;
	writer_block(&w, "abc", 3); /* needs 7 */
	assert_true(w.failed);
	assert_int_equal(w.len, 0);
	writer_u8(&w, 1);
	assert_int_equal(w.len, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(numbers_come_back),
		cmocka_unit_test(little_endian_is_so_on_any_host),
		cmocka_unit_test(cursor_stays_failed),
		cmocka_unit_test(block_is_bounded),
		cmocka_unit_test(text_has_no_nul_and_fits),
		cmocka_unit_test(writer_drops_whole),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
