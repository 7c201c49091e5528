/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engine_ops.c: what the core asks of its world (struct core_ops), turned into events of the virtual
 * one. The table at the end says which file does what.
 */
#include <string.h>
#include "daemon/core/membership/membership.h" /* what an ACTIVATE looks like */
#include "sim.h"

static uint64_t op_now_ms(void *world)
{
	return ((struct vengine *)world)->sim->now_us / 1000;
}

static void op_log(void *world, enum core_log level, const char *text)
{
	struct vengine *e = world;

	(void)level;
	sim_trace(e->sim, "node %u: %s", e->node->pnn, text);
}

static bool op_is_logged(void *world, enum core_log level)
{
	const struct vengine *e = world;

	(void)level;
	return e->sim->options.trace != NULL;
}

static void op_multicast(void *world, const void *msg, size_t len)
{
	struct vengine *e = world;

	sim_trace(e->sim, "node %u: multicasts %zu bytes of type %u", e->node->pnn, len,
		  len > 0 ? *(const uint8_t *)msg : 0);
	e->sim->restarts += len > 0 && *(const uint8_t *)msg == MCAST_RESTART;
	check_multicast(e->sim, e, len > 0 && *(const uint8_t *)msg == MCAST_ACTIVATE);
	if (len > 0 &&
	    (*(const uint8_t *)msg == MCAST_BEGIN || *(const uint8_t *)msg == MCAST_LOSS))
		vloss_accepted(e->sim, e, *(const uint8_t *)msg == MCAST_BEGIN);
	vengine_join(e); /* nothing is sent before */
	corosync_send(e->sim, e->node, VENTRY_MESSAGE, VGROUP_ENGINES, e->pid, msg, len);
}

static void op_peer_set(void *world, struct pnn pnn, const struct core_peer *peer)
{
	struct vengine *e = world;
	struct vpeer *p;

	if (pnn.v >= e->sim->n || pnn.v == e->node->pnn) {
		sim_fail(e->sim, "link", "node %u wants a link to node %u", e->node->pnn, pnn.v);
		return;
	}
	p = &e->peer[pnn.v];
	if (p->is_wanted && (peer == NULL || p->boot_id != peer->inc.boot_id)) {
		p->is_wanted = false;
		vlink_unwant(e->sim, e, pnn.v);
	}
	if (peer == NULL || p->is_wanted)
		return;
	p->is_wanted = true;
	p->boot_id = peer->inc.boot_id;
	vlink_want(e->sim, e, pnn.v);
}

static void op_peer_wake(void *world, struct pnn pnn)
{
	vlink_wake(((struct vengine *)world)->sim, world, pnn.v);
}

static void op_peer_resume(void *world, struct pnn pnn)
{
	vlink_resume(((struct vengine *)world)->sim, world, pnn.v);
}

static void op_forwarded(void *world, struct pnn from_pnn, struct slice data)
{
	(void)from_pnn;
	(void)data;
	((struct vengine *)world)->forwards_in++;
}

static void op_call_reply(void *world, uint64_t client, uint32_t reqid, struct slice data)
{
	(void)data;
	vclient_replied(((struct vengine *)world)->sim, world, client, reqid, false);
}

static void op_call_error(void *world, uint64_t client, uint32_t reqid,
			  const struct core_call *again, const char *text)
{
	struct vengine *e = world;

	(void)again;
	sim_trace(e->sim, "node %u: call fails: %s", e->node->pnn, text);
	vclient_replied(e->sim, e, client, reqid, true);
}

static void op_message(void *world, uint64_t client, uint64_t srvid, struct slice data)
{
	if (!vtraverse_message(world, client, srvid, data))
		((struct vengine *)world)->messages_in++;
}

static void op_retire(void *world, enum reason why, const char *text)
{
	struct vengine *e = world;

	if (e->is_quitting)
		return;
	if ((why == REASON_ENGINE_RESTARTING || why == REASON_NO_SPACE) && !e->file.is_bad)
		sim_fail(e->sim, "file", "node %u: %s", e->node->pnn, text);
	sim_trace(e->sim, "node %u: engine quits: %s (%s)", e->node->pnn, reason_row(why)->name,
		  text);
	if (why == REASON_EVICTED && strstr(text, LINK_EVICTED_TEXT) != NULL)
		check_evicted(e->sim, e);
	if (why == REASON_EVICTED && strstr(text, "recovery lock") != NULL &&
	    !e->node->is_local_lock)
		sim_fail(e->sim, "eviction", "node %u makes way, and has the shared lock file",
			 e->node->pnn);
	e->sim->overtaken_n += e->is_overtaken && strstr(text, "the witness shows") != NULL;
	vengine_quit(e, why);
}

static void op_reclock_try(void *world)
{
	vlock_ask(world, VLOCK_TRY);
}

static void op_reclock_probe(void *world)
{
	vlock_ask(world, VLOCK_PROBE);
}

static void op_reclock_check(void *world)
{
	vlock_ask(world, VLOCK_CHECK);
}

static void op_reclock_release(void *world)
{
	vlock_ask(world, VLOCK_RELEASE);
}

static void op_fence_watch(void *world, struct incarnation inc)
{
	vfencer_watch(world, inc);
}

static void op_fence_request(void *world, struct incarnation inc)
{
	vfencer_request(world, inc);
}

static void op_persist(void *world, const struct core_past *past)
{
	struct vengine *e = world;

	vsupervisor_persist(e->sim, e->node, past);
	e->plan_generation = past->generation;
	e->plan_n = past->n < SIM_NODES ? past->n : SIM_NODES;
	memcpy(e->plan, past->active, e->plan_n * sizeof(*past->active));
	if (past->generation > e->generation && !past->is_outside)
		vadmin_planned(e->sim, e);
}

static void op_status_changed(void *world)
{
	(void)world;
}

const struct core_ops vengine_ops = {
	.now_ms = op_now_ms,
	.log = op_log,
	.is_logged = op_is_logged,
	.multicast = op_multicast,
	.peer_set = op_peer_set,
	.peer_wake = op_peer_wake,
	.peer_resume = op_peer_resume,
	.forwarded = op_forwarded,
	.call_reply = op_call_reply,
	.call_error = op_call_error,
	.message = op_message,
	.client_is_full = vtraverse_is_full,
	.traverse_failed = vtraverse_failed,
	.attached = vengine_attached,
	.db_open = vstore_db_open,
	.db_close = vstore_db_close,
	.db_is_free = vdetach_is_free,
	.detached = vdetach_ended,
	.db_freeze = vstore_db_freeze,
	.db_wipe = vstore_db_wipe,
	.db_thaw = vstore_db_thaw,
	.wiped = vwipe_ended,
	.chain_lock = vstore_chain_lock,
	.hold_record = vstore_hold_record,
	.chain_trylock = vstore_chain_trylock,
	.chain_unlock = vstore_chain_unlock,
	.get = vstore_get,
	.put = vstore_put,
	.del = vstore_del,
	.sweep_start = vstore_sweep_start,
	.traverse_read = vtraverse_read,
	.traverse_cancel = vtraverse_cancel,
	.db_content = vreplica_db_content,
	.commit_fits = vreplica_fits,
	.commit_passes = vreplica_passes,
	.commit_check = vreplica_check,
	.commit_apply = vreplica_apply,
	.transfer_send = vreplica_send,
	.transfer_taken = vreplica_taken,
	.transfer_prepare = vreplica_prepare,
	.transfer_receive = vreplica_receive,
	.db_history = vreplica_history,
	.history_note = vreplica_note,
	.transfer_keeps = vreplica_keeps,
	.db_checksum = vreplica_checksum,
	.floors_save = vfloors_save,
	.witness_read = vwitness_read,
	.witness_write = vwitness_write,
	.committed = vcommit_ended,
	.pushed = vpush_answered,
	.freeze = vstore_freeze,
	.unfreeze = vstore_unfreeze,
	.retire = op_retire,
	.reclock_try = op_reclock_try,
	.reclock_probe = op_reclock_probe,
	.reclock_check = op_reclock_check,
	.reclock_release = op_reclock_release,
	.fence_watch = op_fence_watch,
	.fence_request = op_fence_request,
	.persist = op_persist,
	.drained = vdrain_ended,
	.status_changed = op_status_changed,
};
