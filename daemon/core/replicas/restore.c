/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * restore.c: `ctdb wipedb` and `ctdb restoredb`. The command tells every active node by itself what to
 * do, as if it were CTDB's recovery:
 *
 *   DB_FREEZE, DB_TRANSACTION_START, WIPE_DATABASE,
 *   (restoredb:) DB_PUSH_START, the records as messages, DB_PUSH_CONFIRM,
 *   DB_SET_HEALTHY, DB_TRANSACTION_COMMIT, DB_THAW
 *
 * If nodes obeyed each step, an interruption would leave them with different records. Instead the command's own node
 * collects the records, and DB_TRANSACTION_COMMIT turns them into one commit that replaces the database on all nodes,
 * or on none (core_replace). The other nodes check the steps, and count the records, because the command compares the
 * numbers.
 *
 * A database has one restore at a time, from one connection. It is given up when the connection ends,
 * and after IDLE_MS of silence, except while the command waits for all nodes to wipe.
 *
 * A volatile database can be wiped, not restored: all nodes agree on that among themselves
 * (databases/wipe.c), and the command's own node asks for it. Nothing waits between the steps then.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/core/core_restore.h"
#include "daemon/core/invariant.h"

#define IDLE_MS 60000U

static const struct fsm_state restore_states[] = {
	[CORE_RESTORE_NONE] = { "none", FSM_TO(CORE_RESTORE_FROZEN) },
	[CORE_RESTORE_FROZEN] = { "frozen",
				  FSM_TO(CORE_RESTORE_BEGUN) | FSM_TO(CORE_RESTORE_NONE) },
	[CORE_RESTORE_BEGUN] = { "begun", FSM_TO(CORE_RESTORE_WIPED) | FSM_TO(CORE_RESTORE_NONE) },
	[CORE_RESTORE_WIPED] = { "wiped", FSM_TO(CORE_RESTORE_PUSHING) |
					      FSM_TO(CORE_RESTORE_WAITING) |
					      FSM_TO(CORE_RESTORE_NONE) },
	[CORE_RESTORE_PUSHING] = { "pushing",
				   FSM_TO(CORE_RESTORE_WIPED) | FSM_TO(CORE_RESTORE_NONE) },
	[CORE_RESTORE_WAITING] = { "waiting",
				   FSM_TO(CORE_RESTORE_WIPED) | FSM_TO(CORE_RESTORE_NONE) },
};

static void restore_invariant(const void *owner, const struct fsm *f)
{
	const struct core_restore *x = owner;

	ASSERT(restore, x->len <= x->size && (x->client != 0 || x->len == 0));
	ASSERT(restore, f->state != CORE_RESTORE_PUSHING || !x->is_volatile);
	ASSERT(restore, f->state != CORE_RESTORE_WAITING || (x->is_volatile && x->client != 0));
}

static const struct fsm_type restore_fsm = { "wipedb or restoredb", restore_states, CORE_LOG_INFO,
					     restore_invariant };

static void restore_move(struct core_restore *x, enum core_restore_state to, const char *cause)
{
	fsm_move(&restore_fsm, &x->fsm, to, x->log, x, "%s | db=0x%08x", cause, x->db_id);
}

static struct core_restore *restore_find(struct core_restores *all, uint32_t db_id)
{
	for (struct core_restore *x = all->restore; x < all->restore + CORE_RESTORES_MAX; x++)
		if (x->fsm.state != CORE_RESTORE_NONE && x->db_id == db_id)
			return x;
	return NULL;
}

bool core_restore_is_running(struct core_restores *all, uint32_t db_id)
{
	return restore_find(all, db_id) != NULL;
}

/* ---- steps ---- */

enum core_restore_verdict core_restore_freeze(struct core_restores *all,
					      const struct core_restore_step *step,
					      bool is_volatile)
{
	struct core_restore *x = all->restore;

	if (restore_find(all, step->db_id) != NULL)
		return CORE_RESTORE_EXISTS;
	while (x < all->restore + CORE_RESTORES_MAX && x->fsm.state != CORE_RESTORE_NONE)
		x++;
	if (x == all->restore + CORE_RESTORES_MAX)
		return CORE_RESTORE_TOO_MANY;
	x->log = step->log;
	x->db_id = step->db_id;
	x->from_pnn = step->from_pnn;
	x->client = step->client;
	x->is_volatile = is_volatile;
	restore_move(x, CORE_RESTORE_FROZEN, "DB_FREEZE received");
	x->deadline_ms = step->now_ms + IDLE_MS;
	return CORE_RESTORE_GRANTED;
}

enum core_restore_verdict core_restore_of(struct core_restores *all,
					  const struct core_restore_step *step,
					  struct core_restore **found)
{
	struct core_restore *x = restore_find(all, step->db_id);

	if (x == NULL || !pnn_equal(x->from_pnn, step->from_pnn) || x->client != step->client)
		return CORE_RESTORE_NOT_FROZEN;
	x->deadline_ms = step->now_ms + IDLE_MS;
	*found = x;
	return CORE_RESTORE_GRANTED;
}

void core_restore_begin(struct core_restore *x)
{
	if (x->fsm.state == CORE_RESTORE_FROZEN)
		restore_move(x, CORE_RESTORE_BEGUN, "DB_TRANSACTION_START received");
}

enum core_restore_verdict core_restore_wipe(struct core_restore *x)
{
	if (x->fsm.state == CORE_RESTORE_FROZEN)
		return CORE_RESTORE_NOT_BEGUN;
	if (x->fsm.state == CORE_RESTORE_BEGUN)
		restore_move(x, CORE_RESTORE_WIPED, "WIPE_DATABASE received");
	x->count = 0;
	x->len = 0;
	return CORE_RESTORE_GRANTED;
}

enum core_restore_verdict core_restore_push(struct core_restores *all, struct core_restore *x,
					    uint64_t srvid)
{
	if (x->is_volatile)
		return CORE_RESTORE_ONLY_WIPED;
	if (x->fsm.state != CORE_RESTORE_WIPED)
		return CORE_RESTORE_NOT_WIPED;
	if (core_restore_pushing(all, srvid) != NULL)
		return CORE_RESTORE_OTHER_PUSHES;
	restore_move(x, CORE_RESTORE_PUSHING, "DB_PUSH_START received");
	x->srvid = srvid;
	return CORE_RESTORE_GRANTED;
}

enum core_restore_verdict core_restore_confirm(struct core_restore *x)
{
	if (x->fsm.state != CORE_RESTORE_PUSHING)
		return CORE_RESTORE_NOT_PUSHING;
	restore_move(x, CORE_RESTORE_WIPED, "DB_PUSH_CONFIRM received");
	return CORE_RESTORE_GRANTED;
}

enum core_restore_verdict core_restore_commit(struct core_restore *x, uint32_t reqid,
					      enum core_restore_duty *duty)
{
	if (x->fsm.state != CORE_RESTORE_WIPED && x->fsm.state != CORE_RESTORE_WAITING)
		return CORE_RESTORE_NOT_WHOLE;
	if (x->fsm.state == CORE_RESTORE_WAITING)
		return CORE_RESTORE_IS_BUSY;
	*duty = x->client == 0	 ? CORE_RESTORE_COUNTS
		: x->is_volatile ? CORE_RESTORE_WIPES
				 : CORE_RESTORE_REPLACES;
	if (*duty == CORE_RESTORE_WIPES) {
		restore_move(x, CORE_RESTORE_WAITING, "DB_TRANSACTION_COMMIT received");
		x->reqid = reqid;
	}
	return CORE_RESTORE_GRANTED;
}

bool core_restore_may_end(const struct core_restore *x)
{
	return x->fsm.state != CORE_RESTORE_WAITING;
}

/* ---- what happens meanwhile ---- */

struct core_restore *core_restore_pushing(struct core_restores *all, uint64_t srvid)
{
	for (struct core_restore *x = all->restore; x < all->restore + CORE_RESTORES_MAX; x++)
		if (x->fsm.state == CORE_RESTORE_PUSHING && x->srvid == srvid)
			return x;
	return NULL;
}

static int restore_keep(struct core_restore *x, struct slice records)
{
	if (records.len > CORE_MAX_COMMIT - x->len)
		return -EFBIG;
	if (x->size - x->len < records.len) {
		size_t size = (x->len + records.len) * 2;
		uint8_t *p = realloc(x->records, size);

		if (p == NULL)
			return -ENOMEM;
		x->records = p;
		x->size = size;
	}
	if (records.len > 0)
		memcpy(x->records + x->len, records.p, records.len);
	x->len += records.len;
	return 0;
}

int core_restore_add(struct core_restore *x, struct slice records, uint32_t count, uint64_t now_ms)
{
	int rc = x->client != 0 ? restore_keep(x, records) : 0;

	if (rc != 0)
		return rc;
	x->count += count;
	x->deadline_ms = now_ms + IDLE_MS;
	return 0;
}

struct core_restore *core_restore_wiped(struct core_restores *all, uint32_t db_id, uint64_t now_ms)
{
	struct core_restore *x = restore_find(all, db_id);

	if (x == NULL || x->fsm.state != CORE_RESTORE_WAITING)
		return NULL;
	restore_move(x, CORE_RESTORE_WIPED, "the nodes have answered");
	x->deadline_ms = now_ms + IDLE_MS;
	return x;
}

/* ---- the end ---- */

struct core_restore *core_restore_abandoned(struct core_restores *all, uint64_t client)
{
	for (struct core_restore *x = all->restore; x < all->restore + CORE_RESTORES_MAX; x++)
		if (x->fsm.state != CORE_RESTORE_NONE && x->client != 0 && x->client == client)
			return x;
	return NULL;
}

struct core_restore *core_restore_overdue(struct core_restores *all, uint64_t now_ms)
{
	for (struct core_restore *x = all->restore; x < all->restore + CORE_RESTORES_MAX; x++)
		if (x->fsm.state != CORE_RESTORE_NONE && x->fsm.state != CORE_RESTORE_WAITING &&
		    x->deadline_ms <= now_ms)
			return x;
	return NULL;
}

void core_restore_end(struct core_restore *x)
{
	restore_move(x, CORE_RESTORE_NONE, "the command is finished or abandoned");
	free(x->records);
	*x = (struct core_restore){ 0 };
}
