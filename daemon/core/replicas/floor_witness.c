/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor_witness.c: the leader maintains the witness. It writes each change of the table there, and the table again
 * whenever it takes the recovery lock, or finds that the witness no longer has what it wrote.
 *
 * Tables in the witness are numbered, and the highest counts. A leader asks for the number after the one that it has
 * last read or written. So a write that hangs in the filesystem until another node leads cannot lower a floor.
 */
#include <stdlib.h>
#include "floor.h"

#define POLL_MS	      3000
#define FULL_RETRY_MS 30000 /* each attempt also writes this node's file */

static const char unwritten[] = "cannot write the floors to the recovery lock's file";

/* The lock's helper is asked one thing at a time */
static const struct fsm_state witness_states[] = {
	[WITNESS_IDLE] = { "idle", FSM_TO(WITNESS_IDLE) | FSM_TO(WITNESS_READING) |
				       FSM_TO(WITNESS_CHECKING) | FSM_TO(WITNESS_WRITING) |
				       FSM_TO(WITNESS_POLLING) },
	[WITNESS_READING] = { "reading", FSM_TO(WITNESS_IDLE) },
	[WITNESS_CHECKING] = { "checking", FSM_TO(WITNESS_IDLE) },
	[WITNESS_WRITING] = { "writing", FSM_TO(WITNESS_IDLE) },
	[WITNESS_POLLING] = { "polling", FSM_TO(WITNESS_IDLE) },
};

static void witness_invariant(const void *owner, const struct fsm *f)
{
	const struct core *c = owner;
	const struct floors *all = c->floors;

	/* What is read while another gate is closed may lack a floor that rises later */
	if (f->state == WITNESS_READING)
		ASSERT(I9, view_is_leading(c) && all->gate.read_attempt == all->gate.attempt);
	/* Only an active generation writes, and never over a table that it has not seen */
	if (f->state == WITNESS_CHECKING || f->state == WITNESS_WRITING)
		ASSERT(I9, view_is_led_here(c) &&
			       all->witness.must_read == (f->state == WITNESS_CHECKING));
	/* A poll compares with the last write, so no other may be due */
	if (f->state == WITNESS_POLLING)
		ASSERT(I9, view_is_led_here(c) && all->writes.witnessed == all->writes.change);
}

static const struct fsm_type witness_fsm = { "access to the witness", witness_states,
					     CORE_LOG_DEBUG, witness_invariant };

static void witness_move(struct core *c, enum witness_access to, const char *cause)
{
	CORE_MOVE(c, &witness_fsm, &c->floors->witness.fsm, to, "%s", cause);
}

/* ---- whether it is current, for the status of all members ---- */

static void others_send(struct core *c, const struct packet *p)
{
	for (size_t i = 0; i < c->active.n; i++) {
		const struct pnn to = c->active.inc[i].pnn;

		if (!node_is_self(c, to))
			packet_send(c, to, p);
	}
}

static void state_send(struct core *c)
{
	const bool is_current = c->floors->witness.status == CORE_WITNESS_CURRENT;

	others_send(c, &(struct packet){ .type = PACKET_WITNESSED, .is_new = is_current });
}

static void state_set(struct core *c, enum core_witness_state state)
{
	if (c->floors->witness.status == state)
		return;
	c->floors->witness.status = state;
	if (view_is_led_here(c))
		state_send(c);
	c->ops->status_changed(c->world);
}

void witness_packet(struct core *c, struct pnn from, const struct packet *p)
{
	if (pnn_equal(from, c->active.leader))
		state_set(c, p->is_new != 0 ? CORE_WITNESS_CURRENT : CORE_WITNESS_NONE);
}

void witness_activate(struct core *c)
{
	if (view_is_led_here(c) && c->floors->witness.status != CORE_WITNESS_UNKNOWN)
		state_send(c);
	floor_write(c);
}

bool core_floor_is_unwitnessed(const struct core *c, const struct core_floor *f)
{
	const struct floors *all = c->floors;
	const struct core_floor *known =
	    all->witness.last_seen != NULL ? floor_find(all->witness.last_seen, f->db_id) : NULL;

	return view_is_led_here(c) && all->table->has_witness &&
	       all->witness.status == CORE_WITNESS_NONE && content_is_set(&f->floor.version) &&
	       (known == NULL || !content_is_same(&known->floor.version, &f->floor.version));
}

/* ---- questions ---- */

static struct slice last_sent(const struct floors *all)
{
	return slice_of(all->witness.last_sent.p, all->witness.last_sent.len);
}

void witness_ask(struct core *c, enum witness_access question)
{
	struct floors *all = c->floors;

	witness_move(c, question, "the helper is asked");
	all->witness.asked_ms = core_now(c);
	if (question != WITNESS_WRITING) {
		c->ops->witness_read(c->world, question == WITNESS_POLLING);
		return;
	}
	free(all->witness.last_sent.p);
	all->witness.last_sent = floor_table_encode(all->table);
	all->writes.witnessing = all->writes.change;
	c->ops->witness_write(c->world, all->witness.number + 1, last_sent(all));
}

static bool witness_is_maintained_here(const struct core *c)
{
	return c->config.has_witness && c->floors->table->has_witness && view_is_led_here(c) &&
	       !c->is_frozen;
}

void witness_rewrite(struct core *c)
{
	if (!witness_is_maintained_here(c))
		return;
	c->floors->witness.must_read = true;
	c->floors->writes.change++;
	floor_write(c);
}

/* A filesystem may stand still until a lost node is fenced, so the time before this generation does not count */
static bool witness_hangs(struct core *c)
{
	return c->floors->witness.fsm.state != WITNESS_IDLE &&
	       core_now(c) >= c->floors->witness.asked_ms + c->config.lock_timeout_ms &&
	       core_now(c) >= c->membership->reclock.active_ms + c->config.lock_timeout_ms;
}

/* This needs no timer of its own: the leader wakes up every second to check its lock */
void witness_tick(struct core *c)
{
	struct floors *all = c->floors;

	if (!witness_is_maintained_here(c))
		return;
	if (witness_hangs(c)) {
		if (all->writes.witnessed < all->writes.change && all->writes.error[0] == '\0')
			floor_write_error(c, unwritten, "no answer within lock_timeout");
		state_set(c, CORE_WITNESS_NONE);
		floor_write(c); /* the absent node may have been removed meanwhile */
	}
	if (all->witness.fsm.state != WITNESS_IDLE || all->writes.witnessed < all->writes.change)
		return;
	if (!all->witness.is_full && core_now(c) >= all->witness.asked_ms + POLL_MS)
		witness_ask(c, WITNESS_POLLING);
	else if (core_now(c) >= all->witness.asked_ms + FULL_RETRY_MS)
		witness_rewrite(c);
}

void witness_forget(struct core *c)
{
	if (c->floors->witness.fsm.state == WITNESS_READING)
		c->floors->gate.read_attempt = 0;
	witness_move(c, WITNESS_IDLE, "the helper has ended");
	floor_write(c);
}

/* ---- answers ---- */

/* Absent nodes would believe an old table, but not an empty witness */
static void witness_compare(struct core *c, const struct floor_table *before,
			    const struct floor_table *now)
{
	for (size_t i = 0; i < before->n && now->generation != 0; i++) {
		const struct core_floor *f = floor_find(now, before->db[i].db_id);
		struct db *db = db_get(c, before->db[i].db_id);

		if (db == NULL || (f != NULL && !content_is_higher(&before->db[i].floor.version,
								   &f->floor.version)))
			continue;
		others_send(c, &(struct packet){ .type = PACKET_LOWERED, .db_id = db->db_id });
		floor_lowered(c, db);
	}
}

static void witness_seen(struct core *c, enum witness_access asked,
			 const struct core_witness_answer *a)
{
	struct floors *all = c->floors;
	const bool is_written = asked == WITNESS_WRITING && a->result == CORE_WITNESS_DONE;
	struct floor_table *now = floor_table_decode(is_written ? last_sent(all) : a->table);

	if (!is_written && now != NULL && all->witness.last_seen != NULL &&
	    witness_is_maintained_here(c))
		witness_compare(c, all->witness.last_seen, now);
	if (asked != WITNESS_POLLING)
		all->witness.number = a->number;
	free(all->witness.last_seen);
	all->witness.last_seen = now;
}

/* Another member may be able to write the witness. That costs a recovery, which is only worth it for a commit that
 * waits. */
static void witness_failed(struct core *c, const char *what, const char *error)
{
	floor_write_failed(c, what, error);
	if (view_is_led_here(c))
		state_set(c, CORE_WITNESS_NONE);
	if (floor_is_awaited(c))
		step_down_for(c, REASON_LOCK_ERROR);
}

/* This generation has written or emptied the witness. A floor that has already been saved lacks that fact. */
static void witness_reached(struct core *c)
{
	struct floors *all = c->floors;
	struct floor_table *t = all->table;

	if (t->least_witness != t->generation && floor_is_awaited(c))
		all->writes.must_try = all->writes.to_save = ++all->writes.change;
	t->least_witness = t->generation;
}

static void witness_written(struct core *c, const struct core_witness_answer *a)
{
	struct floors *all = c->floors;
	struct floor_table *t = all->table;

	all->witness.must_read |= a->result == CORE_WITNESS_OUTDATED;
	if (a->result == CORE_WITNESS_OUTDATED || all->writes.witnessing < all->writes.plan_change)
		return;
	all->witness.is_full = a->result == CORE_WITNESS_FULL;
	if (a->result == CORE_WITNESS_DONE || all->witness.is_full)
		witness_reached(c);
	/* Other nodes may be able to read the table that the witness still has */
	if (a->result == CORE_WITNESS_FAILED ||
	    (a->result == CORE_WITNESS_UNSUPPORTED && t->has_witness)) {
		witness_failed(c, unwritten, a->error);
	} else if (a->result != CORE_WITNESS_DONE) {
		if (all->witness.is_full)
			floor_write_error(c, unwritten, a->error);
		else if (all->writes.witnessed < all->writes.plan_change)
			core_log(c, CORE_LOG_WARNING,
				 "the recovery lock's file cannot keep the floors; a cold start "
				 "will wait for other nodes | error=%s",
				 a->error);
		floor_write_without_witness(all, all->writes.witnessing);
		state_set(c, CORE_WITNESS_NONE);
	} else {
		all->writes.witnessed = all->writes.witnessing;
		/* The first witness after an upgrade: the next plan informs all members */
		if (!t->has_witness) {
			all->writes.must_save = all->writes.to_save = ++all->writes.change;
			mcast_send_restart(c);
		}
		t->has_witness = true;
		state_set(c, CORE_WITNESS_CURRENT);
	}
}

/* Another node has written the witness, usually the previous leader. But after a fabric fencing, or with
 * allow_unfenced, this engine may have outlived a whole generation without it, whose floors it must not replace. */
static void witness_checked(struct core *c, const struct core_witness_answer *a)
{
	const struct floor_table *t = c->floors->witness.last_seen;
	struct floor_table *own = c->floors->table;

	if (a->result != CORE_WITNESS_DONE) {
		witness_failed(c, "cannot read the floors from the recovery lock's file", a->error);
		return;
	}
	c->floors->witness.must_read = false;
	if (t == NULL)
		return;
	if (t->generation > c->floors->witness.base_generation &&
	    !node_set_has(&t->members, c->self)) {
		c->is_retired = true;
		c->ops->retire(
		    c->world, REASON_EVICTED,
		    "the witness shows that the cluster has continued without this node");
	} else if (t->generation > own->least_witness && t->generation < own->generation) {
		own->least_witness = t->generation; /* its writer was lost before the next plan */
	}
}

static void witness_polled(struct core *c, const struct core_witness_answer *a)
{
	if (!witness_is_maintained_here(c))
		return;
	if (a->result == CORE_WITNESS_DONE && a->number == c->floors->witness.number &&
	    slice_equal(a->table, last_sent(c->floors))) {
		state_set(c, CORE_WITNESS_CURRENT);
		return;
	}
	core_log(c, CORE_LOG_WARNING,
		 "the data witness was removed or replaced, or cannot be read; writing it again | "
		 "number=%llu expected=%llu",
		 (unsigned long long)a->number, (unsigned long long)c->floors->witness.number);
	state_set(c, CORE_WITNESS_NONE);
	witness_rewrite(c);
}

void core_witness_answered(struct core *c, const struct core_witness_answer *a)
{
	struct floors *all = c->floors;
	const enum witness_access asked = all->witness.fsm.state;

	if (c->is_retired || asked == WITNESS_IDLE)
		return;
	witness_move(c, WITNESS_IDLE, "the helper has answered");
	if (a->result == CORE_WITNESS_DONE || a->result == CORE_WITNESS_FULL)
		witness_seen(c, asked, a);
	if (asked == WITNESS_READING)
		data_gate_witness_read(c, a);
	else if (asked == WITNESS_CHECKING)
		witness_checked(c, a);
	else if (asked == WITNESS_POLLING)
		witness_polled(c, a);
	else
		witness_written(c, a);
	floor_write(c);
	view_lead(c);
	core_run(c);
}
