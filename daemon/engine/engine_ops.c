/* SPDX-License-Identifier: GPL-3.0-or-later */
/* engine_ops.c: the core's view of the world, each op handed on to the part that does it */
#include "engine_ops.h"

#include <stdio.h>
#include "daemon/engine/clients/client.h"
#include "daemon/engine/cluster/cluster.h"
#include "daemon/engine/deletions/deletions.h"
#include "daemon/common/log.h"
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/store/store.h"
#include "daemon/engine/transport/transport.h"

static uint64_t op_now_ms(void *world)
{
	(void)world;
	return monotonic_ms();
}

/* The levels' numbers are syslog's */
static void op_log(void *world, enum core_log level, const char *text)
{
	(void)world;
	log_at((int)level, "%s", text);
}

static bool op_is_logged(void *world, enum core_log level)
{
	(void)world;
	return (int)level <= log_threshold();
}

static void op_multicast(void *world, const void *msg, size_t len)
{
	cluster_multicast(world, msg, len);
}

static void op_peer_set(void *world, struct pnn pnn, const struct core_peer *peer)
{
	struct engine *e = world;

	e->transport_ops->peer_set(e, pnn.v, peer);
}

static void op_peer_wake(void *world, struct pnn pnn)
{
	struct engine *e = world;

	e->has_output = true;
	e->transport_ops->peer_wake(e, pnn.v);
}

static void op_peer_resume(void *world, struct pnn pnn)
{
	struct engine *e = world;

	e->transport_ops->peer_resume(e, pnn.v);
}

static void op_forwarded(void *world, struct pnn from_pnn, struct slice data)
{
	clients_forwarded(world, from_pnn.v, data);
}

static void op_call_reply(void *world, uint64_t client, uint32_t reqid, struct slice data)
{
	clients_call_reply(world, client, reqid, data);
}

static void op_call_error(void *world, uint64_t client, uint32_t reqid,
			  const struct core_call *again, const char *text)
{
	clients_call_error(world, client, reqid, again, text);
}

static void op_message(void *world, uint64_t client, uint64_t srvid, struct slice data)
{
	clients_message(world, client, srvid, data);
}

static bool op_client_is_full(void *world, uint64_t client)
{
	return clients_is_full(world, client);
}

static void op_traverse_failed(void *world, uint64_t client, uint32_t db_id, const char *why)
{
	clients_traverse_failed(world, client, db_id, why);
}

static void op_attached(void *world, uint32_t db_id, int status)
{
	clients_attached(world, db_id, status);
}

static int op_db_open(void *world, uint32_t db_id, const char *name, uint32_t db_flags)
{
	return store_db_open(world, db_id, name, db_flags);
}

static void op_db_close(void *world, uint32_t db_id)
{
	store_db_close(world, db_id);
}

static bool op_db_is_free(void *world, uint32_t db_id, char *why, size_t size)
{
	return clients_db_is_free(world, db_id, why, size);
}

static void op_detached(void *world, uint32_t db_id, int status, struct pnn pnn, const char *why)
{
	clients_detached(world, db_id, status, pnn.v, why);
}

static void op_db_freeze(void *world, uint32_t db_id)
{
	store_db_freeze(world, db_id);
}

static int op_db_wipe(void *world, uint32_t db_id)
{
	return store_db_wipe(world, db_id);
}

static void op_db_thaw(void *world, uint32_t db_id)
{
	store_db_thaw(world, db_id);
}

static void op_wiped(void *world, uint32_t db_id, int status, struct pnn pnn, const char *why)
{
	clients_wiped(world, db_id, status, pnn.v, why);
}

static int op_chain_lock(void *world, uint32_t db_id, struct slice key)
{
	return store_lock(world, db_id, key);
}

static int op_chain_trylock(void *world, uint32_t db_id, struct slice key)
{
	return store_trylock(world, db_id, key);
}

static void op_chain_unlock(void *world, uint32_t db_id, struct slice key)
{
	store_unlock(world, db_id, key);
}

static bool op_hold_record(void *world, uint32_t db_id, struct slice key)
{
	return clients_hold_record(world, db_id, key);
}

static int op_get(void *world, uint32_t db_id, struct slice key, struct record_header *h,
		  struct slice *body)
{
	return store_get(world, db_id, key, h, body);
}

static int op_put(void *world, uint32_t db_id, struct slice key, const struct record_header *h,
		  struct slice body)
{
	return store_put(world, db_id, key, h, deletions_filter(world, db_id, key, h, body));
}

static int op_del(void *world, uint32_t db_id, struct slice key)
{
	return store_del(world, db_id, key);
}

static void op_db_content(void *world, uint32_t db_id, struct core_content *content)
{
	store_db_content(world, db_id, content);
}

static bool op_commit_fits(void *world, uint32_t db_id, size_t records_bytes)
{
	return store_commit_fits(world, db_id, records_bytes);
}

static bool op_commit_passes(void *world, uint32_t db_id, struct slice records)
{
	return store_commit_passes(world, db_id, records);
}

static void op_commit_check(void *world, uint32_t db_id, uint64_t ticket, struct slice records,
			    bool is_lost)
{
	store_commit_check(world, db_id, ticket, records, is_lost);
}

static void op_commit_apply(void *world, uint32_t db_id, uint64_t ticket,
			    const struct core_change *change)
{
	store_commit_apply(world, db_id, ticket, change);
}

static void op_transfer_send(void *world, uint32_t db_id, struct pnn to_pnn, uint64_t cookie)
{
	store_transfer_send(world, db_id, to_pnn.v, cookie);
}

static void op_transfer_taken(void *world, uint32_t db_id, struct pnn to_pnn, uint64_t cookie,
			      uint64_t bytes)
{
	store_transfer_taken(world, db_id, to_pnn.v, cookie, bytes);
}

static bool op_transfer_prepare(void *world, uint32_t db_id, uint64_t cookie, struct slice part)
{
	return store_transfer_prepare(world, db_id, cookie, part);
}

static void op_transfer_receive(void *world, uint32_t db_id, uint64_t cookie, struct slice part,
				bool is_last)
{
	store_transfer_receive(world, db_id, cookie, part, is_last);
}

static void op_db_history(void *world, uint32_t db_id, struct core_history *h)
{
	store_db_history(world, db_id, h);
}

static void op_history_note(void *world, uint32_t db_id, uint32_t generation, uint32_t tag,
			    const struct core_history *h)
{
	store_history_note(world, db_id, generation, tag, h);
}

static void op_transfer_keeps(void *world, uint32_t db_id)
{
	store_transfer_keeps(world, db_id);
}

static void op_pushed(void *world, uint64_t client, uint32_t reqid)
{
	clients_pushed(world, client, reqid);
}

static void op_committed(void *world, uint64_t client, uint32_t reqid, int status, const char *text)
{
	clients_committed(world, client, reqid, status, text);
}

static void op_sweep_start(void *world, uint32_t db_id, uint64_t cookie)
{
	store_sweep_start(world, db_id, cookie);
}

static void op_traverse_read(void *world, const struct core_traverse_read *r)
{
	store_traverse_read(world, r);
}

static void op_traverse_cancel(void *world, uint64_t cookie)
{
	store_traverse_cancel(world, cookie);
}

static void op_freeze(void *world)
{
	store_freeze(world);
}

static void op_unfreeze(void *world)
{
	store_unfreeze(world);
}

static void op_retire(void *world, enum reason why, const char *text)
{
	engine_stop(world, why, text);
}

static void op_reclock_try(void *world)
{
	helpers_reclock_try(world);
}

static void op_reclock_probe(void *world)
{
	helpers_reclock_probe(world);
}

static void op_reclock_check(void *world)
{
	helpers_reclock_check(world);
}

static void op_reclock_release(void *world)
{
	helpers_reclock_release(world);
}

static struct core_checksum op_db_checksum(void *world, uint32_t db_id)
{
	return store_db_checksum(world, db_id);
}

static void op_floors_save(void *world, struct slice table, struct slice members)
{
	helpers_floors_save(world, table, members);
}

static void op_witness_read(void *world, bool is_poll)
{
	helpers_witness_read(world, is_poll);
}

static void op_witness_write(void *world, uint64_t number, struct slice table)
{
	helpers_witness_write(world, number, table);
}

static void op_fence_watch(void *world, struct incarnation inc)
{
	helpers_fence_watch(world, inc);
}

static void op_fence_request(void *world, struct incarnation inc)
{
	helpers_fence_request(world, inc);
}

static void op_persist(void *world, const struct core_past *past)
{
	helpers_persist(world, past);
}

/* The core has logged how it ended */
static void op_drained(void *world, enum core_drain_end how)
{
	struct engine *e = world;
	char text[sizeof(e->stop_text)];

	(void)how;
	snprintf(text, sizeof(text), "%s", e->stop_text);
	engine_stop(e, e->stop_reason, text);
}

/* Reported after the event: what is reported comes from core_status(), and we are inside the core
 * now */
static void op_status_changed(void *world)
{
	struct engine *e = world;

	e->has_status_changed = true;
}

const struct core_ops engine_ops = {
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
	.client_is_full = op_client_is_full,
	.traverse_failed = op_traverse_failed,
	.attached = op_attached,
	.db_open = op_db_open,
	.db_close = op_db_close,
	.db_is_free = op_db_is_free,
	.detached = op_detached,
	.db_freeze = op_db_freeze,
	.db_wipe = op_db_wipe,
	.db_thaw = op_db_thaw,
	.wiped = op_wiped,
	.chain_lock = op_chain_lock,
	.chain_trylock = op_chain_trylock,
	.chain_unlock = op_chain_unlock,
	.hold_record = op_hold_record,
	.get = op_get,
	.put = op_put,
	.del = op_del,
	.sweep_start = op_sweep_start,
	.traverse_read = op_traverse_read,
	.traverse_cancel = op_traverse_cancel,
	.db_content = op_db_content,
	.commit_fits = op_commit_fits,
	.commit_passes = op_commit_passes,
	.commit_check = op_commit_check,
	.commit_apply = op_commit_apply,
	.transfer_send = op_transfer_send,
	.transfer_taken = op_transfer_taken,
	.transfer_prepare = op_transfer_prepare,
	.transfer_receive = op_transfer_receive,
	.db_history = op_db_history,
	.history_note = op_history_note,
	.transfer_keeps = op_transfer_keeps,
	.db_checksum = op_db_checksum,
	.floors_save = op_floors_save,
	.witness_read = op_witness_read,
	.witness_write = op_witness_write,
	.committed = op_committed,
	.pushed = op_pushed,
	.freeze = op_freeze,
	.unfreeze = op_unfreeze,
	.retire = op_retire,
	.reclock_try = op_reclock_try,
	.reclock_probe = op_reclock_probe,
	.reclock_check = op_reclock_check,
	.reclock_release = op_reclock_release,
	.fence_watch = op_fence_watch,
	.fence_request = op_fence_request,
	.persist = op_persist,
	.drained = op_drained,
	.status_changed = op_status_changed,
};
