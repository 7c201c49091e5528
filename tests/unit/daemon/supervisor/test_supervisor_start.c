/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_supervisor_start.c: how long a start waits for corosync. The test is corosync and the clock:
 * a real one is busy for that long only when many nodes start together (tests/bench/growth nodes).
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>

#include <string.h>
#include "daemon/supervisor/supervisor.h"

enum { NODEID = 3, GROUP_FD = 99, AGENT_START_MS = 60000, NEVER_MS = 1000000 };

/* From when it listens, takes connections, and takes messages */
struct corosync {
	uint64_t listens_ms, connects_ms, joins_ms;
};

static struct corosync corosync;
static struct supervisor s;
static struct start_error error;
static uint64_t now_ms;

/* ---- the world ------------------------------------------------------------------------------- */

int clock_gettime(clockid_t clock, struct timespec *t)
{
	(void)clock;
	t->tv_sec = (time_t)(now_ms / 1000);
	t->tv_nsec = (long)(now_ms % 1000 * 1000000);
	return 0;
}

int nanosleep(const struct timespec *t, struct timespec *left)
{
	(void)left;
	now_ms += (uint64_t)(t->tv_sec * 1000 + t->tv_nsec / 1000000);
	return 0;
}

cs_error_t cmap_initialize(cmap_handle_t *map)
{
	*map = 1;
	if (now_ms < corosync.listens_ms)
		return CS_ERR_LIBRARY;
	return now_ms < corosync.connects_ms ? CS_ERR_TRY_AGAIN : CS_OK;
}

cs_error_t cmap_get_uint32(cmap_handle_t map, const char *key, uint32_t *value)
{
	(void)map;
	*value = strcmp(key, "nodelist.local_node_pos") == 0 ? 0 : NODEID;
	return CS_OK;
}

cs_error_t cmap_get_string(cmap_handle_t map, const char *key, char **value)
{
	(void)map, (void)key;
	*value = NULL;
	return CS_ERR_NOT_EXIST;
}

int shutdown_track(struct supervisor *sv, uint64_t begin_ms, struct start_error *e)
{
	(void)sv, (void)begin_ms, (void)e;
	return REASON_NONE;
}

cs_error_t cmap_finalize(cmap_handle_t map)
{
	(void)map;
	return CS_OK;
}

cs_error_t cpg_model_initialize(cpg_handle_t *handle, cpg_model_t model, cpg_model_data_t *data,
				void *context)
{
	(void)model, (void)data, (void)context;
	*handle = 1;
	return CS_OK;
}

cs_error_t cpg_join(cpg_handle_t handle, const struct cpg_name *group)
{
	(void)handle, (void)group;
	return now_ms < corosync.joins_ms ? CS_ERR_TRY_AGAIN : CS_OK;
}

cs_error_t cpg_fd_get(cpg_handle_t handle, int *fd)
{
	(void)handle;
	*fd = GROUP_FD;
	return CS_OK;
}

cs_error_t cpg_finalize(cpg_handle_t handle)
{
	(void)handle;
	return CS_OK;
}

void supervisor_roster_begin(struct supervisor *v, cmap_handle_t map)
{
	(void)v, (void)map;
}

void supervisor_roster_ring(struct supervisor *v, const uint32_t *nodeid, size_t n)
{
	(void)v, (void)nodeid, (void)n;
}

void supervisor_after_event(struct supervisor *v)
{
	(void)v;
}

void engine_tell_resolved(struct supervisor *v, struct resolved r)
{
	(void)v, (void)r;
}

static int start_with(struct corosync c)
{
	memset(&s, 0, sizeof(s));
	corosync = c;
	now_ms = 0;
	return start_corosync(&s, &error);
}

/* ---- tests ----------------------------------------------------------------------------------- */

static void goes_on_as_soon_as_corosync_does(void **state)
{
	static const struct corosync slow[] = {
		{ 0, 0, 0 },
		{ 4000, 4000, 4000 },
		{ 1000, 20000, 20000 },
		{ 4000, 4000, 4000 + GROUP_SYNC_MS },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(slow) / sizeof(slow[0]); i++) {
		assert_int_equal(start_with(slow[i]), REASON_NONE);
		assert_int_equal(s.pnn, NODEID - 1);
		assert_int_equal(s.group.fd, GROUP_FD);
		assert_in_range(now_ms, slow[i].joins_ms, slow[i].joins_ms + 500);
	}
}

static void without_corosync_it_ends_soon(void **state)
{
	(void)state;
	assert_int_equal(start_with((struct corosync){ .listens_ms = NEVER_MS }),
			 REASON_NO_COROSYNC);
	assert_in_range(now_ms, 4000, 6000);
}

static void all_waits_together_end_before_the_agents_timeout(void **state)
{
	(void)state;
	for (uint64_t connects_ms = 0; connects_ms <= AGENT_START_MS; connects_ms += 5000) {
		assert_int_equal(start_with((struct corosync){ 0, connects_ms, NEVER_MS }),
				 REASON_NO_COROSYNC);
		assert_non_null(strstr(error.text, "CS_ERR_TRY_AGAIN"));
		assert_in_range(now_ms, GROUP_SYNC_MS, AGENT_START_MS - 10000);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(goes_on_as_soon_as_corosync_does),
		cmocka_unit_test(without_corosync_it_ends_soon),
		cmocka_unit_test(all_waits_together_end_before_the_agents_timeout),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
