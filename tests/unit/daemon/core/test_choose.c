/* SPDX-License-Identifier: GPL-3.0-or-later */
/* test_choose.c: which version of a persistent database counts when members meet */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <cmocka.h>
#include "core_world.h"
#include "daemon/core/history_note.h"
#include "tests/unit/host_order.h"

#define DB 5

struct has {
	struct core_content content;
	struct core_history past;
	uint32_t active_generation;
	bool is_behind;
	struct core_content awaited; /* the first member's is the floor */
	struct core_checksum checksum;
	bool is_out;
};

static const struct core_ops no_ops;

/* Members with these contents, as their STATE tells them */
static void members_set(struct core *c, const struct has *has, size_t n)
{
	c->ops = &no_ops;
	membership_init(c, &(struct core_past){ 0 });
	c->view->member = core_alloc(n * sizeof(*c->view->member));
	c->view->n = n;
	for (size_t i = 0; i < n; i++) {
		struct member *m = &c->view->member[i];

		*m = (struct member){ .pnn = { (uint32_t)i },
				      .is_planned = !has[i].is_out,
				      .is_compatible = true,
				      .active_generation = has[i].active_generation };
		m->dbs = core_alloc(sizeof(*m->dbs));
		m->dbs_n = 1;
		m->dbs[0] = (struct db_told){ .db_id = DB,
					      .content = has[i].content,
					      .checksum = has[i].checksum,
					      .past = &has[i].past,
					      .is_behind = has[i].is_behind };
	}
}

/* As the first member sees it */
static struct choice choice_for(const struct has *has, size_t n)
{
	struct core *c = core_alloc(sizeof(*c));
	const struct db db = { .db_id = DB };
	struct choice x = { .source = { UINT32_MAX } };

	members_set(c, has, n);
	if (!choose(c, &db, &has[0].awaited, &x))
		x.source = pnn_of(UINT32_MAX);
	membership_free(c);
	free(c);
	return x;
}

/* Whose content counts; UINT32_MAX: nobody's */
static uint32_t chosen_of(const struct has *has, size_t n)
{
	return choice_for(has, n).source.v;
}

#define CHOSEN(has) chosen_of(has, sizeof(has) / sizeof((has)[0]))

static void test_empty_gives_way(void **state)
{
	const struct has served[] = {
		{ .active_generation = 5 },
		{ .active_generation = 5 },
		{ .content = { .generation = 3, .tag = 7, .seq = 8 } },
	};
	const struct has foreign[] = {
		{ .active_generation = 5 },
		{ .content = { .tag = 77, .seq = 0 } },
	};

	(void)state;
	assert_int_equal(CHOSEN(served), 2);
	assert_int_equal(CHOSEN(foreign), 1);
}

static void test_history_decides(void **state)
{
	/* the one that was started first has less, and has committed nothing since */
	const struct has older_served[] = {
		{ .content = { .generation = 2, .tag = 1, .seq = 4 }, .active_generation = 9 },
		{ .content = { .generation = 3, .tag = 2, .seq = 7 },
		  .past = { { { 2, 1, 5 } }, 1 } },
	};
	/* it has: neither has the other's; clients go on with this one */
	const struct has apart[] = {
		{ .content = { .generation = 10, .tag = 3, .seq = 5 },
		  .past = { { { 2, 1, 4 } }, 1 },
		  .active_generation = 10 },
		{ .content = { .generation = 3, .tag = 2, .seq = 7 },
		  .past = { { { 2, 1, 5 } }, 1 } },
	};
	/* a higher generation of another history is no reason */
	const struct has reinstalled[] = {
		{ .content = { .generation = 2, .tag = 8, .seq = 90 } },
		{ .content = { .generation = 3, .tag = 2, .seq = 7 },
		  .past = { { { 2, 8, 90 } }, 1 } },
		{ .content = { .generation = 2, .tag = 8, .seq = 89 } },
	};

	(void)state;
	assert_int_equal(CHOSEN(older_served), 1);
	assert_int_equal(CHOSEN(apart), 0);
	assert_int_equal(CHOSEN(reinstalled), 1);
}

/* What a lost member has beyond what any client was told of does not come back */
static void test_unacknowledged_commit(void **state)
{
	const struct has survivor[] = {
		{ .content = { .generation = 4, .tag = 1, .seq = 50, .has_all = true },
		  .active_generation = 5 },
		{ .content = { .generation = 4, .tag = 1, .seq = 51 } },
	};
	const struct has cold[] = {
		{ .content = { .generation = 4, .tag = 1, .seq = 50 } },
		{ .content = { .generation = 4, .tag = 1, .seq = 51 } },
	};

	(void)state;
	assert_int_equal(CHOSEN(survivor), 0);
	assert_int_equal(CHOSEN(cold), 1);
}

static void test_damaged(void **state)
{
	const struct has one[] = {
		{ .content = { .is_damaged = true }, .active_generation = 5 },
		{ .content = { .generation = 4, .tag = 1, .seq = 51 }, .is_behind = true },
	};
	const struct has all[] = {
		{ .content = { .is_damaged = true } },
		{ .content = { .is_damaged = true } },
	};

	(void)state;
	assert_int_equal(CHOSEN(one), 1);
	assert_int_equal(CHOSEN(all), UINT32_MAX);
}

/* Members were fetching a content when its source was lost */
static void test_awaited(void **state)
{
	const struct core_content lost = { .generation = 4, .tag = 1, .seq = 9 };
	const struct has left[] = {
		{ .active_generation = 5, .is_behind = true, .awaited = lost },
		{ .active_generation = 5, .is_behind = true, .awaited = lost },
	};
	const struct has back[] = {
		{ .active_generation = 5, .is_behind = true, .awaited = lost },
		{ .content = lost },
	};
	const struct has others_serve[] = {
		{ .content = { .generation = 6, .tag = 2, .seq = 3 }, .active_generation = 6 },
		{ .awaited = lost },
	};

	(void)state;
	assert_int_equal(CHOSEN(left), UINT32_MAX);
	assert_int_equal(CHOSEN(back), 1);
	assert_int_equal(CHOSEN(others_serve), 0);
}

/* Records that differ under one version: the most members count, then those that serve */
/* A lost write can take the stored checksum along. And a replica that loses a mere tie may be the good one. */
static void test_checksums_of_two(void **state)
{
	const struct core_content same = { .generation = 3, .tag = 1, .seq = 9 };
	struct has has[] = {
		{ .content = same, .checksum = { 7, false }, .active_generation = 4 },
		{ .content = same, .checksum = { 8, true }, .active_generation = 4 },
	};
	struct choice x = choice_for(has, 2);

	(void)state;
	assert_true(x.source.v == 1 && x.differs && x.is_outvoted);
	has[0].checksum.is_stored = true;
	has[0].active_generation = 0;
	x = choice_for(has, 2);
	assert_true(x.source.v == 1 && x.differs && !x.is_outvoted);
}

static void test_checksums(void **state)
{
	const struct core_content same = { .generation = 3, .tag = 1, .seq = 9 };
	struct has has[] = {
		{ .content = same, .checksum.sum = 7, .active_generation = 4 },
		{ .content = same, .checksum.sum = 8 },
		{ .content = same, .checksum.sum = 8 },
	};

	(void)state;
	assert_int_equal(CHOSEN(has), 1);
	has[1].checksum.sum = 0; /* not known */
	assert_int_equal(CHOSEN(has), 0);
	has[0].active_generation = 0;
	has[2].active_generation = 4;
	assert_int_equal(CHOSEN(has), 2);
}

/* The floor was stored beside a member of release 0.1, which has no fingerprints */
static void test_unnamed_floor(void **state)
{
	struct has has[] = { { .content = { .tag = 77, .seq = 8 }, .awaited = { .seq = 8 } } };

	(void)state;
	assert_int_equal(CHOSEN(has), 0);
	has[0].content.seq--;
	assert_int_equal(CHOSEN(has), UINT32_MAX);
}

static void test_past(void **state)
{
	struct core_history past = { .n = 0 }, read;
	struct core_content now = { 0 };
	const struct core_content of_backup = { .generation = 2, .tag = 2, .seq = 3 },
				  unnamed = { .seq = 3 };
	uint8_t buf[4096];
	struct writer w = writer_of(buf, sizeof(buf));
	struct cursor c;

	(void)state;
	for (uint32_t i = 0; i < CORE_HISTORY_MAX + 2; i++) {
		history_next(&past, &now);
		now = (struct core_content){ .generation = i + 2, .tag = i + 2, .seq = i + 2 };
	}
	assert_int_equal(past.n, CORE_HISTORY_MAX);
	assert_int_equal(past.epoch[0].generation, 3); /* the first one was forgotten */
	assert_false(content_covers(&now, &past, &of_backup));
	assert_true(content_covers(&now, &past, &(struct core_content){ 3, 3, 3, false, false }));
	assert_false(content_covers(&now, &past, &(struct core_content){ 3, 3, 4, false, false }));
	assert_false(content_covers(&now, &past, &(struct core_content){ 3, 4, 3, false, false }));
	assert_false(content_covers(&unnamed, &past, &unnamed)); /* two may be different */
	assert_true(content_covers(&unnamed, &past, &(struct core_content){ 0 }));

	history_write(&w, &past);
	c = cursor_of(buf, w.len);
	assert_int_equal(history_read(&c, &read), 0);
	assert_int_equal(read.n, past.n);
	assert_memory_equal(read.epoch, past.epoch, sizeof(past.epoch));
	c = cursor_of(buf, w.len - 1);
	assert_int_not_equal(history_read(&c, &read), 0);
	buf[LOW_U32] = CORE_HISTORY_MAX + 1;
	c = cursor_of(buf, sizeof(buf));
	assert_int_not_equal(history_read(&c, &read), 0);
}

/* The database's first commit was settled as not stored, and a node that has it returns */
static void test_empty_floor(void **state)
{
	struct has has[] = { { .content = { .generation = 4, .tag = 4, .seq = 1 },
			       .awaited = { .generation = 5, .tag = 5 } } };

	(void)state;
	assert_int_equal(CHOSEN(has), UINT32_MAX);
	has[0].content = (struct core_content){ .generation = 6, .tag = 6, .seq = 1 };
	assert_int_equal(CHOSEN(has), 0);
}

/* A past learns that it has more of an epoch, never less, and its note is written again then */
static void test_past_grows(void **state)
{
	struct history_of of = { 9, 9, { .epoch = { { 3, 3, 5 } }, .n = 1 } };
	struct history_note note = { .content = { of }, .n = 1 };

	(void)state;
	history_add(&of.past, (struct core_epoch){ 3, 3, 4 });
	assert_false(history_advance(&note, 9, 9, &of));
	history_add(&of.past, (struct core_epoch){ 3, 3, 6 });
	assert_true(history_advance(&note, 9, 9, &of));
	assert_int_equal(history_find(&note, 9, 9)->n, 1);
	assert_int_equal(history_find(&note, 9, 9)->epoch[0].seq, 6);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_empty_gives_way),
		cmocka_unit_test(test_history_decides),
		cmocka_unit_test(test_unacknowledged_commit),
		cmocka_unit_test(test_damaged),
		cmocka_unit_test(test_awaited),
		cmocka_unit_test(test_checksums),
		cmocka_unit_test(test_checksums_of_two),
		cmocka_unit_test(test_unnamed_floor),
		cmocka_unit_test(test_past),
		cmocka_unit_test(test_empty_floor),
		cmocka_unit_test(test_past_grows),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
