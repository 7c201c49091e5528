/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_cpg.c: the transport "cpg": packets go over corosync's CPG to peers that have it too,
 * and over TCP to all others. So nodes can be changed one by one.
 *
 * Each pair of nodes has a group of its own, joined when the engine starts: whether the peer is in
 * it decides how it is reached. In one group for all, every engine would be woken for all packets,
 * and one that is slow or stopped would have those of all others in its corosync's memory, which is
 * locked. A group is joined before this engine sends its STATE, so a peer that has received the
 * STATE has received the join, too.
 *
 * Only corosync encrypts what goes through it. While it does not, a node that was given encrypt=true has no groups. By
 * default a node keeps them and warns, because its network may let nothing but corosync's packets pass.
 *
 * cpg_join() waits while corosync synchronises, so it is not called when a peer comes, and a group
 * is not left when one goes. A pair that cannot have its group has TCP.
 */
#include <poll.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "transport_link.h"
#include "transport_pair.h"

#define PAIR_GROUP "cotdb-data-%u-%u" /* nodeids, the lower one first */
enum { PAIR_JOIN_MS = 100, PAIR_JOIN_FAILED_MS = 10000 };

static struct pair *pair_of(const struct engine *e, uint32_t pnn)
{
	LIST_EACH (p, &e->pairs, entry)
		if (p->pnn == pnn)
			return p;
	return NULL;
}

void pair_wake(struct pair *p)
{
	p->is_woken = true;
	p->engine->has_output = true;
}

/* ---- the group ---- */

static struct pair *pair_of_cpg(cpg_handle_t handle)
{
	void *context = NULL;

	if (cpg_context_get(handle, &context) != CS_OK || context == NULL)
		return NULL;
	return ((struct pair *)context)->engine->is_stopping ? NULL : context;
}

static void group_delivered(cpg_handle_t handle, const struct cpg_name *group, uint32_t nodeid,
			    uint32_t pid, void *message, size_t len)
{
	struct pair *p = pair_of_cpg(handle);

	(void)group, (void)pid;
	if (p != NULL)
		pair_delivered(p, nodeid, slice_of(message, len));
}

static void group_find_peer(struct pair *p)
{
	const struct cpg_members *m = &p->members;

	p->is_there = false;
	for (size_t i = 0; i < m->n; i++)
		p->is_there |= !m->is_ghost[i] && m->address[i].nodeid == p->pnn + 1;
	pair_wake(p);
}

static void group_changed(cpg_handle_t handle, const struct cpg_name *group,
			  const struct cpg_address *members, size_t members_n,
			  const struct cpg_address *left, size_t left_n,
			  const struct cpg_address *joined, size_t joined_n)
{
	struct pair *p = pair_of_cpg(handle);

	(void)group;
	if (p == NULL)
		return;
	cpg_members_change(&p->members, members, members_n, joined, joined_n);
	for (size_t i = 0; i < left_n; i++) {
		if (left[i].nodeid != p->pnn + 1)
			continue;
		p->hello.version = 0;
		pair_end(p);
	}
	group_find_peer(p);
}

static void group_ring_changed(cpg_handle_t handle, struct cpg_ring_id ring, uint32_t members_n,
			       const uint32_t *members)
{
	struct pair *p = pair_of_cpg(handle);

	(void)ring;
	if (p != NULL && cpg_members_ring(&p->members, members, members_n))
		group_find_peer(p);
}

static bool group_dispatch(struct pair *p)
{
	cs_error_t err = cpg_dispatch(p->cpg, CS_DISPATCH_ALL);

	if (err != CS_OK && err != CS_ERR_TRY_AGAIN)
		cluster_lost(p->engine->cluster, "receiving packets", err);
	return !p->engine->is_stopping;
}

static int32_t group_readable(int32_t fd, int32_t revents, void *data)
{
	struct pair *p = data;
	struct engine *e = p->engine;

	(void)fd;
	if (e->is_stopping)
		return -1;
	if ((revents & (POLLHUP | POLLERR)) != 0)
		cluster_lost(e->cluster, "receiving packets", CS_ERR_LIBRARY);
	else if (group_dispatch(p))
		engine_after_event(e);
	return e->is_stopping ? -1 : 0;
}

static cs_error_t group_open(struct pair *p)
{
	cpg_model_v1_data_t model = {
		.model = CPG_MODEL_V1,
		.cpg_deliver_fn = group_delivered,
		.cpg_confchg_fn = group_changed,
		.cpg_totem_confchg_fn = group_ring_changed,
		.flags = CPG_MODEL_V1_DELIVER_INITIAL_TOTEM_CONF,
	};
	cs_error_t err;

	err = cpg_model_initialize(&p->cpg, CPG_MODEL_V1, (cpg_model_data_t *)&model, p);
	if (err != CS_OK) {
		p->cpg = 0;
		return err;
	}
	err = cpg_fd_get(p->cpg, &p->fd);
	if (err == CS_OK && loop_add(p->engine->loop, p->fd, POLLIN, p, group_readable) != 0)
		err = CS_ERR_LIBRARY;
	if (err != CS_OK) {
		cpg_finalize(p->cpg);
		p->cpg = 0;
	}
	return err;
}

static void group_join(struct pair *p)
{
	uint32_t own = p->engine->pnn + 1, other = p->pnn + 1;
	struct cpg_name name = { 0 };
	cs_error_t err = p->cpg != 0 ? CS_OK : group_open(p);

	name.length = (uint32_t)snprintf(name.value, sizeof(name.value), PAIR_GROUP,
					 own < other ? own : other, own < other ? other : own);
	if (err == CS_OK)
		err = cpg_join(p->cpg, &name);
	p->is_joined = err == CS_OK;
	if (err == CS_ERR_TRY_AGAIN) {
		pair_retry_later(p, PAIR_JOIN_MS);
	} else if (err != CS_OK) {
		log_warning(
		    "cannot join the CPG group for a node: using TCP instead | node=%s error=%s",
		    engine_node(p->engine, p->pnn).text, cs_strerror(err));
		pair_retry_later(p, PAIR_JOIN_FAILED_MS);
	}
}

static void pair_retry(void *data)
{
	struct pair *p = data;

	p->is_retry_armed = false;
	if (p->engine->is_stopping)
		return;
	if (!p->is_joined)
		group_join(p);
	else if (p->state != PAIR_UP && p->is_there && p->known.inc.boot_id != 0)
		pair_begin(p, true);
	pair_wake(p);
	engine_after_event(p->engine);
}

void pair_retry_later(struct pair *p, uint32_t ms)
{
	if (p->is_retry_armed)
		loop_timer_del(p->engine->loop, p->retry_timer);
	if (loop_timer_add(p->engine->loop, ms, p, pair_retry, &p->retry_timer) != 0)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for the CPG retry timer");
	p->is_retry_armed = true;
}

void pair_retry_cancel(struct pair *p)
{
	if (!p->is_retry_armed || !p->is_joined)
		return;
	loop_timer_del(p->engine->loop, p->retry_timer);
	p->is_retry_armed = false;
}

static void pairs_close(struct engine *e)
{
	LIST_EACH (p, &e->pairs, entry) {
		LIST_REMOVE(p, entry);
		if (p->is_retry_armed)
			loop_timer_del(e->loop, p->retry_timer);
		if (p->cpg != 0) {
			loop_del(e->loop, p->fd);
			cpg_finalize(p->cpg);
		}
		free(p->buf);
		sodium_memzero(&p->known, sizeof(p->known));
		free(p);
	}
}

/* Falls back to TCP, because corosync no longer encrypts */
static void pairs_give_up(struct engine *e)
{
	LIST_EACH (p, &e->pairs, entry) {
		pair_end(p);
		if (p->known.inc.boot_id != 0 && !p->is_tcp)
			transport_tcp.peer_set(e, p->pnn, &p->known);
	}
	pairs_close(e);
}

static const char *cpg_exposure(const struct engine *e)
{
	if (e->options->is_set[OPTION_encrypt] || cluster_settings(e)->is_encrypted)
		return nullptr;
	return "records are sent in clear text, including password hashes: transport=cpg, and "
	       "corosync "
	       "does not encrypt; cotdb check says how to turn encryption on";
}

/* Adds a pair for each node of the nodelist */
static int pairs_add(struct engine *e)
{
	const struct cluster_node *node;
	size_t n = cluster_nodes(e, &node);
	const char *exposure = cpg_exposure(e);

	if (exposure != NULL)
		log_warning("%s", exposure);
	if (options_require_encryption(e->options) && !cluster_settings(e)->is_encrypted) {
		pairs_give_up(e);
		return 0;
	}
	for (size_t i = 0; i < n; i++) {
		const struct peer *by_tcp = transport_peer(e->transport, node[i].pnn);
		struct pair *p;

		if (node[i].pnn == e->pnn || node[i].pnn >= CORE_MAX_NODES ||
		    pair_of(e, node[i].pnn) != NULL)
			continue;
		p = calloc(1, sizeof(*p));
		if (p == NULL)
			return -ENOMEM;
		p->engine = e;
		p->pnn = node[i].pnn;
		LIST_INSERT_HEAD(&e->pairs, p, entry);
		if (by_tcp != NULL) { /* the nodelist is late */
			p->known = by_tcp->known;
			p->is_tcp = true;
		}
		group_join(p);
	}
	return 0;
}

/* ---- ops ---- */

static int cpg_open(struct engine *e, const struct core_config *self)
{
	int rc = transport_tcp.open(e, self);

	return rc != 0 ? rc : pairs_add(e);
}

static void cpg_close(struct engine *e)
{
	pairs_close(e);
	transport_tcp.close(e);
}

/* The next flush decides how the peer is reached */
static void cpg_peer_set(struct engine *e, uint32_t pnn, const struct core_peer *known)
{
	struct pair *p = pair_of(e, pnn);
	uint64_t boot_id = known == NULL ? 0 : known->inc.boot_id;

	if (p == NULL || p->is_tcp)
		transport_tcp.peer_set(e, pnn, known);
	if (p == NULL)
		return;
	if (p->known.inc.boot_id != boot_id) {
		p->state = PAIR_DOWN;
		pair_retry_cancel(p);
	}
	if (known == NULL) {
		sodium_memzero(&p->known, sizeof(p->known));
		p->is_tcp = false;
	} else {
		p->known = *known;
	}
	pair_wake(p);
}

/* The core's ops for a peer that has the group go to its pair */
static struct pair *pair_with_group(const struct engine *e, uint32_t pnn)
{
	struct pair *p = pair_of(e, pnn);

	return p == NULL || p->is_tcp ? NULL : p;
}

static void cpg_peer_wake(struct engine *e, uint32_t pnn)
{
	struct pair *p = pair_with_group(e, pnn);

	if (p == NULL)
		transport_tcp.peer_wake(e, pnn);
	else
		pair_wake(p);
}

static void cpg_peer_resume(struct engine *e, uint32_t pnn)
{
	struct pair *p = pair_with_group(e, pnn);

	if (p == NULL) {
		transport_tcp.peer_resume(e, pnn);
		return;
	}
	p->is_resumed = true;
	pair_wake(p);
}

static void cpg_links_changed(struct engine *e)
{
	transport_tcp.links_changed(e);
	if (pairs_add(e) != 0)
		log_warning("out of memory for a new node's CPG group: using TCP instead");
}

void pair_leave_tcp(struct pair *p)
{
	if (!p->is_tcp)
		return;
	transport_tcp.peer_set(p->engine, p->pnn, NULL);
	p->is_tcp = false;
	core_peer_down(p->engine->core, pnn_of(p->pnn));
}

/* Chooses CPG or TCP for a peer */
static void pair_settle(struct pair *p)
{
	if (p->known.inc.boot_id == 0)
		return;
	/* Read the group's pending events first, or a new peer would use TCP for a moment */
	if (!p->is_there && !p->is_tcp && p->is_joined && !group_dispatch(p))
		return;
	if (p->is_there && p->state == PAIR_DOWN && !p->is_retry_armed)
		pair_begin(p, false);
	if (!p->is_there && !p->is_tcp) {
		p->is_tcp = true;
		transport_tcp.peer_set(p->engine, p->pnn, &p->known);
	}
}

static void cpg_flush(struct engine *e)
{
	LIST_EACH (p, &e->pairs, entry) {
		bool is_resumed = p->is_resumed;

		if (e->is_stopping)
			break;
		if (!p->is_woken)
			continue;
		p->is_woken = p->is_resumed = false;
		pair_settle(p);
		if (is_resumed)
			pair_resume(p);
		pair_output(p);
	}
	transport_tcp.flush(e);
}

static const char *cpg_name_for(const struct engine *e, uint32_t pnn)
{
	return pair_with_group(e, pnn) == NULL ? transport_tcp.name : transport_cpg.name;
}

const struct transport_ops transport_cpg = {
	.name = "cpg",
	.open = cpg_open,
	.close = cpg_close,
	.peer_set = cpg_peer_set,
	.peer_wake = cpg_peer_wake,
	.peer_resume = cpg_peer_resume,
	.links_changed = cpg_links_changed,
	.flush = cpg_flush,
	.name_for = cpg_name_for,
	.exposure = cpg_exposure,
};
