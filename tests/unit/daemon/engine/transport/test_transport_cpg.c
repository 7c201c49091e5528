/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_transport_cpg.c: the transport "cpg". corosync is a queue for each handle here, which can be
 * told to take nothing, and to lose a message.
 */
#include "transport_world.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include "daemon/engine/transport/transport_pair.h"

enum { HANDLES = 8, RING_BYTES = 1 << 20 };

struct event {
	struct event *next;
	uint32_t nodeid; /* who joined, left or sent */
	enum { EVENT_JOINED, EVENT_LEFT, EVENT_MESSAGE } type;
	struct cpg_address members[HANDLES];
	size_t members_n, len;
	uint8_t data[];
};

static struct group_handle {
	void *context;
	cpg_model_v1_data_t model;
	char group[CPG_MAX_NAME_LENGTH]; /* "": not joined */
	uint32_t nodeid;
	int fd;
	struct event *first, **last;
	size_t bytes, most_bytes; /* unread */
} handles[HANDLES];

static struct {
	bool is_busy, is_join_refused, is_losing, has_no_nodelist;
	bool is_stopped[3]; /* by nodeid: it reads nothing */
	size_t multicasts;
} corosync;

/* ---- the rest of the engine ------------------------------------------------------------------ */

void engine_stop(struct engine *e, enum reason why, const char *text)
{
	(void)e, (void)why;
	fail_msg("the engine ends: %s", text);
}

size_t cluster_nodes(const struct engine *e, const struct cluster_node **nodes)
{
	*nodes = e->cluster->nodes;
	return corosync.has_no_nodelist ? 0 : e->cluster->nodes_n;
}

const struct cluster_settings *cluster_settings(const struct engine *e)
{
	return &e->cluster->settings;
}

/* ---- libcpg ---------------------------------------------------------------------------------- */

static struct group_handle *handle_get(cpg_handle_t handle)
{
	assert_true(handle >= 1 && handle <= HANDLES);
	return &handles[handle - 1];
}

static void send_to_group(const char *group, uint32_t nodeid, int type, const struct iovec *iov,
			  unsigned int iov_len)
{
	size_t len = 0;

	for (unsigned int i = 0; i < iov_len; i++)
		len += iov[i].iov_len;
	for (size_t i = 0; i < HANDLES; i++) {
		struct group_handle *h = &handles[i];
		struct event *e;

		if (strcmp(h->group, group) != 0)
			continue;
		e = calloc(1, sizeof(*e) + len);
		e->nodeid = nodeid;
		e->type = type;
		for (size_t k = 0; k < HANDLES; k++)
			if (strcmp(handles[k].group, group) == 0)
				e->members[e->members_n++].nodeid = handles[k].nodeid;
		for (unsigned int k = 0; k < iov_len; k++) {
			memcpy(e->data + e->len, iov[k].iov_base, iov[k].iov_len);
			e->len += iov[k].iov_len;
		}
		*h->last = e;
		h->last = &e->next;
		h->bytes += e->len + PAIR_COST;
		if (h->bytes > h->most_bytes)
			h->most_bytes = h->bytes;
		assert_int_equal(eventfd_write(h->fd, 1), 0);
	}
}

cs_error_t cpg_model_initialize(cpg_handle_t *handle, cpg_model_t model, cpg_model_data_t *data,
				void *context)
{
	assert_int_equal(model, CPG_MODEL_V1);
	for (*handle = 1; handles[*handle - 1].context != NULL; ++*handle)
		assert_true(*handle < HANDLES);
	handles[*handle - 1] = (struct group_handle){
		.context = context,
		.model = *(const cpg_model_v1_data_t *)data,
		.nodeid = ((const struct pair *)context)->engine->pnn + 1,
		.fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC),
	};
	handles[*handle - 1].last = &handles[*handle - 1].first;
	return CS_OK;
}

cs_error_t cpg_fd_get(cpg_handle_t handle, int *fd)
{
	*fd = handle_get(handle)->fd;
	return CS_OK;
}

cs_error_t cpg_context_get(cpg_handle_t handle, void **context)
{
	*context = handle_get(handle)->context;
	return CS_OK;
}

cs_error_t cpg_join(cpg_handle_t handle, const struct cpg_name *group)
{
	struct group_handle *h = handle_get(handle);

	if (corosync.is_join_refused)
		return CS_ERR_TRY_AGAIN;
	snprintf(h->group, sizeof(h->group), "%.*s", (int)group->length, group->value);
	send_to_group(h->group, h->nodeid, EVENT_JOINED, NULL, 0);
	return CS_OK;
}

cs_error_t cpg_mcast_joined(cpg_handle_t handle, cpg_guarantee_t guarantee, const struct iovec *iov,
			    unsigned int iov_len)
{
	const struct group_handle *h = handle_get(handle);

	assert_int_equal(guarantee, CPG_TYPE_AGREED);
	if (corosync.is_busy)
		return CS_ERR_TRY_AGAIN;
	corosync.multicasts++;
	if (!corosync.is_losing)
		send_to_group(h->group, h->nodeid, EVENT_MESSAGE, iov, iov_len);
	corosync.is_losing = false;
	return CS_OK;
}

static void event_deliver(cpg_handle_t handle, const struct group_handle *h, struct event *e)
{
	const struct cpg_address who = { .nodeid = e->nodeid };

	if (e->type == EVENT_MESSAGE)
		h->model.cpg_deliver_fn(handle, NULL, e->nodeid, 0, e->data, e->len);
	else
		h->model.cpg_confchg_fn(handle, NULL, e->members, e->members_n, &who,
					e->type == EVENT_LEFT, &who, e->type == EVENT_JOINED);
}

cs_error_t cpg_dispatch(cpg_handle_t handle, cs_dispatch_flags_t flags)
{
	struct group_handle *h = handle_get(handle);
	eventfd_t count;

	assert_int_equal(flags, CS_DISPATCH_ALL);
	if (corosync.is_stopped[h->nodeid])
		return CS_OK;
	eventfd_read(h->fd, &count);
	while (h->first != NULL) {
		struct event *e = h->first;

		h->first = e->next;
		if (h->first == NULL)
			h->last = &h->first;
		h->bytes -= e->len + PAIR_COST;
		event_deliver(handle, h, e);
		free(e);
	}
	return CS_OK;
}

cs_error_t cpg_finalize(cpg_handle_t handle)
{
	struct group_handle *h = handle_get(handle);
	char group[CPG_MAX_NAME_LENGTH];
	uint32_t nodeid = h->nodeid;

	memcpy(group, h->group, sizeof(group));
	while (h->first != NULL) {
		struct event *e = h->first;

		h->first = e->next;
		free(e);
	}
	close(h->fd);
	memset(h, 0, sizeof(*h));
	if (group[0] != '\0')
		send_to_group(group, nodeid, EVENT_LEFT, NULL, 0);
	return CS_OK;
}

/* ---- helpers --------------------------------------------------------------------------------- */

static int setup(void **state)
{
	memset(&corosync, 0, sizeof(corosync));
	return world_open(state, &transport_cpg, (const bool[]){ false, false });
}

static int setup_encrypted(void **state)
{
	memset(&corosync, 0, sizeof(corosync));
	return world_open(state, &transport_cpg, (const bool[]){ true, false });
}

static int setup_join_refused(void **state)
{
	memset(&corosync, 0, sizeof(corosync));
	corosync.is_join_refused = true;
	return world_open(state, &transport_cpg, (const bool[]){ false, false });
}

static int setup_no_nodelist(void **state)
{
	memset(&corosync, 0, sizeof(corosync));
	corosync.has_no_nodelist = true;
	return world_open(state, &transport_cpg, (const bool[]){ false, false });
}

static void expect_by(struct world *w, const char *name)
{
	for (uint32_t i = 0; i < 2; i++)
		assert_string_equal(transport_cpg.name_for(&w->node[i].engine, 1 - i), name);
}

static bool by_cpg(struct world *w)
{
	for (int i = 0; i < 2; i++)
		if (LIST_EMPTY(&w->node[i].engine.pairs) ||
		    LIST_FIRST(&w->node[i].engine.pairs)->is_tcp)
			return false;
	return both_up(w);
}

static bool second_holds(struct world *w)
{
	return w->node[1].core.holds > 0;
}

static bool second_received_all(struct world *w)
{
	return w->node[1].core.packets == PACKETS;
}

static bool twice_up(struct world *w)
{
	return both_up(w) && w->node[0].core.ups == 2 && w->node[1].core.ups == 2;
}

/* ---- tests ----------------------------------------------------------------------------------- */

static void test_packets(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	assert_int_equal(w->node[0].core.peer_received, 1001);
	assert_int_equal(w->node[1].core.peer_received, 1000);
	expect_by(w, "cpg");
	core_fill(&w->node[0].core, PACKETS);
	core_fill(&w->node[1].core, PACKETS);
	assert_true(run_for(w, all_received, WAIT_MS));
	assert_int_equal(w->node[0].core.ups + w->node[1].core.ups, 2);
	/* Small ones share a message */
	assert_true(corosync.multicasts < PACKETS / 4);
	for (size_t i = 0; i < HANDLES; i++)
		assert_true(handles[i].most_bytes < RING_BYTES);
}

/* Whoever greets first */
static void test_late_introduction(void **state)
{
	struct world *w = *state;

	for (int first = 0; first < 2; first++) {
		tell(w, first, &w->node[1 - first].self);
		assert_false(run_for(w, both_up, 50));
		tell(w, 1 - first, &w->node[first].self);
		assert_true(run_for(w, both_up, WAIT_MS));
		for (int i = 0; i < 2; i++) {
			core_peer_down(&w->node[i].core, pnn_of((uint32_t)(1 - i)));
			tell(w, i, NULL);
		}
	}
}

/* One of the two loses the other, who hears nothing of it */
static void test_lost_on_one_side(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	for (int i = 0; i < 2; i++) {
		core_peer_down(&w->node[i].core, pnn_of((uint32_t)(1 - i)));
		tell(w, i, NULL);
		tell(w, i, &w->node[1 - i].self);
		assert_true(run_for(w, both_up, WAIT_MS));
	}
}

static void test_hold(void **state)
{
	struct world *w = *state;

	w->node[1].core.is_holding = true;
	introduce(w);
	core_fill(&w->node[0].core, PACKETS);
	assert_true(run_for(w, second_holds, WAIT_MS));
	assert_false(run_for(w, never, 50));
	assert_int_equal(w->node[1].core.holds, 1);
	assert_true(w->node[0].core.out_sent <= PAIR_WINDOW);
	w->node[1].core.is_holding = false;
	transport_cpg.peer_resume(&w->node[1].engine, 0);
	engine_after_event(&w->node[1].engine);
	assert_true(run_for(w, second_received_all, WAIT_MS));
}

/* What an engine does not read, its own messages included, is no more than corosync has room for */
static void test_stopped(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	core_fill(&w->node[0].core, PACKETS);
	core_fill(&w->node[1].core, PACKETS);
	corosync.is_stopped[2] = true;
	assert_false(run_for(w, all_received, 100));
	for (size_t i = 0; i < HANDLES; i++)
		assert_true(handles[i].most_bytes < RING_BYTES);
	corosync.is_stopped[2] = false;
	assert_true(run_for(w, all_received, WAIT_MS));
}

static void test_busy(void **state)
{
	struct world *w = *state;

	corosync.is_busy = true;
	introduce(w);
	assert_false(run_for(w, both_up, 50));
	corosync.is_busy = false;
	assert_true(run_for(w, both_up, WAIT_MS));
	corosync.is_busy = true;
	core_fill(&w->node[0].core, PACKETS);
	assert_false(run_for(w, never, 50));
	corosync.is_busy = false;
	assert_true(run_for(w, second_received_all, WAIT_MS));
	assert_int_equal(w->node[0].core.ups, 1);
}

static void test_lost_message(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	corosync.is_losing = true;
	core_fill(&w->node[0].core, PACKETS);
	assert_true(run_for(w, second_received_all, WAIT_MS));
	assert_true(twice_up(w));
}

/* Records go over TCP until both are in the group */
static void test_from_tcp(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	expect_by(w, "tcp");
	corosync.is_join_refused = false;
	assert_true(run_for(w, by_cpg, WAIT_MS));
	expect_by(w, "cpg");
	assert_true(twice_up(w));
}

/* A node is here before the nodelist tells of it */
static void test_new_node(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	expect_by(w, "tcp");
	corosync.has_no_nodelist = false;
	for (int i = 0; i < 2; i++)
		transport_cpg.links_changed(&w->node[i].engine);
	assert_true(run_for(w, by_cpg, WAIT_MS));
	for (int i = 0; i < 2; i++)
		core_fill(&w->node[i].core, PACKETS);
	assert_true(run_for(w, all_received, WAIT_MS));
}

static void test_encrypted(void **state)
{
	struct world *w = *state;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	expect_by(w, "tcp");
}

/* corosync's encryption is turned off and on while all run */
static void test_encryption_changes(void **state)
{
	struct world *w = *state;
	bool *is_on = &w->cluster.settings.is_encrypted;

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	for (int i = 0; i < 4; i++) {
		*is_on = !*is_on;
		for (int k = 0; k < 2; k++) {
			transport_cpg.links_changed(&w->node[k].engine);
			engine_after_event(&w->node[k].engine);
		}
		assert_true(run_for(w, *is_on ? by_cpg : both_up, WAIT_MS));
		expect_by(w, *is_on ? "cpg" : "tcp");
	}
	for (int i = 0; i < 2; i++)
		core_fill(&w->node[i].core, PACKETS);
	assert_true(run_for(w, all_received, WAIT_MS));
}

static void test_malformed(void **state)
{
	static const uint8_t text[PAIR_DATA_LEN + 64] = { 2 };
	struct world *w = *state;
	struct pair *p = LIST_FIRST(&w->node[1].engine.pairs);

	introduce(w);
	assert_true(run_for(w, both_up, WAIT_MS));
	for (uint32_t nodeid = 0; nodeid < 4; nodeid++)
		for (size_t len = 0; len <= sizeof(text); len++)
			for (uint8_t type = 0; type < 4; type++) {
				uint8_t message[sizeof(text)] = { type };

				pair_delivered(p, nodeid, slice_of(message, len));
			}
	assert_true(both_up(w));
	assert_int_equal(w->node[1].core.downs, 0);
	w->node[1].core.is_refusing = true;
	core_fill(&w->node[0].core, 1);
	assert_false(run_for(w, never, 20));
	assert_int_equal(w->node[1].core.downs, 1);
	w->node[1].core.is_refusing = false;
	assert_true(run_for(w, twice_up, WAIT_MS));
	assert_int_equal(w->node[1].core.packets, 1);
}

#define WORLD(f) cmocka_unit_test_setup_teardown(f, setup, world_close)

int main(void)
{
	const struct CMUnitTest tests[] = {
		WORLD(test_packets),
		WORLD(test_late_introduction),
		WORLD(test_lost_on_one_side),
		WORLD(test_hold),
		WORLD(test_stopped),
		WORLD(test_busy),
		WORLD(test_lost_message),
		WORLD(test_malformed),
		cmocka_unit_test_setup_teardown(test_from_tcp, setup_join_refused, world_close),
		cmocka_unit_test_setup_teardown(test_new_node, setup_no_nodelist, world_close),
		cmocka_unit_test_setup_teardown(test_encrypted, setup_encrypted, world_close),
		cmocka_unit_test_setup_teardown(test_encryption_changes, setup_encrypted,
						world_close),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
