/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * commit.c: clients that commit to the persistent database, and invariant I6. They do what Samba's
 * do: take the lock (in some runs now and then without), read the sequence number in their own
 * file, commit with the next one, and when that fails look into the file again: done, or to be
 * tried again, or given up. A client that is gone was told nothing; its lock is taken by another
 * one when its node says that it is gone, and not before its commit has ended.
 *
 * I6, checked whenever a client is told, and when a node's file is found good in a generation:
 *   - what a client was told of is in the file of every node of the generation, and in the file of
 *     each node that is active later;
 *   - what a client found missing when it was told of a failure is in none of these, ever;
 *   - what could be read on any node is in the file of each engine that outlives that generation;
 *   - no member holds a commit that has a conflict, or that its client was refused;
 *   - in the end all files are equal;
 *   - who has the lock does not find the sequence number that it has asked for with the commit of
 *     another client, which it would take for its own.
 * So this is I9 too. What was told is forgotten only as doc/limits.md says: when an admin accepts a loss (floors.c),
 * and for some disks that are lost or put back (disk.c).
 * Nor does it count from when a fenced engine goes on without a witness (floors.c, admin.c) until all nodes have met.
 */
#include <stdlib.h>
#include <string.h>
#include "daemon/core/replicas/replica.h"
#include "lib/payload.h"
#include "sim.h"

bool vpfile_has(const struct vpfile *f, uint32_t commit, uint32_t n)
{
	return n <= f->n && f->commit[n % SIM_COMMITS] == commit;
}

static void check_told(struct sim *s, const struct vpfile *f, uint32_t pnn, struct vtold *t)
{
	t->holders |= 1U << pnn;
	if (vpfile_has(f, t->commit, t->n) == t->is_done)
		return;
	sim_fail(
	    s, t->is_done ? "I6 (lost commit)" : "I6 (commit out of nothing)",
	    "node %u %s commit %u, sequence number %u, of which a client was told in generation "
	    "%u that it %s; its file is at %u.%u",
	    pnn, t->is_done ? "does not have" : "has", t->commit, t->n, t->generation,
	    t->is_done ? "is done" : "is not", f->generation, f->n);
}

/* Its clients have the file open: it does not fetch what was committed in the last generation in which it served them */
static void check_kept_up(struct sim *s, const struct vengine *e)
{
	const struct replica *r = db_get(e->core, e->replica.db_id)->replica;

	if (!r->is_lost && e->replica.checked_generation != 0 &&
	    e->replica.checked_generation == e->core->active.before_generation &&
	    r->coming.generation == e->core->active.before_generation &&
	    r->coming.tag == e->core->active.before_tag)
		sim_fail(s, "I6 (missed decision)",
			 "node %u lacks commit %u.%llu, which it has prepared", e->node->pnn,
			 r->coming.generation, (unsigned long long)r->coming.seq);
}

static void check_readable(struct sim *s, const struct vengine *e)
{
	const uint32_t commit = e->replica.readable.commit;

	/* It was unfenced while it was cut off, and cannot know that the others have finished its commit (transactions.md) */
	if (e->is_taken_over && s->coordinator[commit % SIM_COMMITS] == e &&
	    !s->was_told[commit % SIM_COMMITS])
		return;
	if (commit != 0 && e->replica.checked_generation > e->replica.readable.generation &&
	    !s->has_histories && !s->is_forked && !s->has_rolled_back &&
	    !vpfile_has(&e->node->pfile, commit, e->replica.readable.n))
		sim_fail(
		    s, "I6 (undone)",
		    "node %u has outlived generation %u without commit %u, which could be read",
		    e->node->pnn, e->replica.readable.generation, commit);
}

/* Survivors store what they all hold, so only a commit that may be stored is ever held */
static void check_held(struct sim *s, const struct vengine *e)
{
	const uint32_t commit = vreplica_held(e);

	if (commit != 0 && s->is_conflicting[commit % SIM_COMMITS])
		sim_fail(s, "I6 (held)", "node %u holds commit %u, which has a conflict",
			 e->node->pnn, commit);
}

/* For the same reason, no member of its generation holds a commit that is refused */
static void check_refused(struct sim *s, const struct vengine *e, uint32_t commit)
{
	for (uint32_t i = 0; i < s->n; i++) {
		const struct vengine *other = s->node[i].engine;

		if (other != NULL && other->core != NULL && other->is_running &&
		    (e->nodes & 1U << i) != 0 &&
		    core_generation(other->core) == core_generation(e->core) &&
		    vreplica_held(other) == commit)
			sim_fail(s, "I6 (held)", "commit %u is refused while node %u holds it",
				 commit, i);
	}
}

void check_replica(struct sim *s, struct vengine *e)
{
	struct core_db_info info;

	if (e->core == NULL || e->is_quitting || !e->is_running)
		return;
	check_commit_waits(s, e);
	check_readable(s, e);
	check_held(s, e);
	if (core_generation(e->core) == e->replica.checked_generation ||
	    !core_node_is_active(e->core, pnn_of(e->node->pnn)) || !vreplica_info(e, &info))
		return;
	if (info.is_lost)
		check_database_waits(s, e);
	if (info.is_behind) {
		check_kept_up(s, e);
		return;
	}
	e->replica.checked_generation = core_generation(e->core);
	if ((!e->node->pfile.is_foreign && info.content.generation != e->node->pfile.generation) ||
	    info.content.seq != e->node->pfile.n)
		sim_fail(s, "I6 (content)", "node %u takes its file for %u.%llu, it is %u.%u",
			 e->node->pnn, info.content.generation,
			 (unsigned long long)info.content.seq, e->node->pfile.generation,
			 e->node->pfile.n);
	for (size_t i = 0; i < s->told_n; i++)
		if (s->told[i].at <= e->activated_at)
			check_told(s, &e->node->pfile, e->node->pnn, &s->told[i]);
}

void check_replica_generation(struct sim *s, const struct incarnation *active, size_t n)
{
	uint32_t nodes = 0;

	for (size_t i = 0; i < n; i++)
		nodes |= 1U << active[i].pnn.v;
	s->is_forked &= n < s->n;
	for (size_t i = 0; i < n; i++)
		s->is_forked |= vfloors_have_forked(s, sim_engine_of(s, active[i]), nodes);
}

void check_replicas_equal(struct sim *s)
{
	const struct vpfile *a = &s->node[0].pfile;

	for (uint32_t i = 0; i < s->n && !s->has_failed; i++) {
		const struct vpfile *f = &s->node[i].pfile;

		if (f->n != a->n || f->is_altered != a->is_altered ||
		    memcmp(f->commit, a->commit, (a->n + 1) * sizeof(a->commit[0])) != 0)
			sim_fail(s, "I6 (equal)", "nodes 0 and %u hold different files: %u and %u",
				 i, a->n, f->n);
		for (size_t k = 0; k < s->told_n; k++)
			check_told(s, f, i, &s->told[k]);
	}
}

/* ---- clients -------------------------------------------------------------------------------- */

#define FIRST_CLIENT_ID (1ULL << 40) /* nobody else's */

static void vcommitter_turn_later(struct sim *s, struct vcommitter *c, uint64_t delay_us);

static void vcommitter_idle(struct sim *s, struct vcommitter *c)
{
	c->state = VCOMMITTER_IDLE;
	if (s->commit_lock == c && c->dead_id == 0)
		s->commit_lock = NULL;
	vcommitter_turn_later(s, c, 1000 + sim_delay(s, 5 * s->think_us));
}

static void vcommitter_on_send(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vcommitter *c = object;
	struct vengine *e = c->e;
	uint8_t body[RECORD_HEADER_SIZE + 8], buf[256];
	struct writer w = writer_of(buf, sizeof(buf));
	struct ctdb_rec_data r = { .key = slice_of("key", 3) };

	(void)data;
	if (c->turn != number || c->state != VCOMMITTER_SENDING || !e->is_running)
		return;
	if (!vengine_can_run(e)) {
		event_after(s, 5000, vcommitter_on_send, c, NULL, number);
		return;
	}
	memset(body, 0, sizeof(body));
	memcpy(body + RECORD_HEADER_SIZE, &(uint64_t){ c->commit }, sizeof(uint64_t));
	ctdb_rec_buffer_encode(&w,
			       &(struct ctdb_rec_buffer){ e->replica.db_id, c->is_whole ? 1 : 2 });
	r.data = slice_of(body, sizeof(body));
	ctdb_rec_data_encode(&w, &r);
	memcpy(body + RECORD_HEADER_SIZE, &(uint64_t){ c->n }, sizeof(uint64_t));
	r.key = slice_of(SEQUENCE_KEY, sizeof(SEQUENCE_KEY));
	if (!c->is_whole)
		ctdb_rec_data_encode(&w, &r);
	c->state = VCOMMITTER_WAITING;
	c->reqid++;
	sim_trace(s, "node %u: client asks for commit %u, sequence number %u", e->node->pnn,
		  c->commit, c->n);
	memcpy(c->pushed, e->pushed, sizeof(c->pushed));
	if (c->is_whole)
		core_replace(e->core, c->id, c->reqid, e->replica.db_id, slice_of(w.p, w.len));
	else
		core_commit(e->core, c->id, c->reqid, e->replica.db_id, slice_of(w.p, w.len));
	vengine_after(e);
}

static void vcommitter_send(struct sim *s, struct vcommitter *c)
{
	c->state = VCOMMITTER_SENDING;
	c->turn++;
	event_after(s, sim_delay(s, s->store_us), vcommitter_on_send, c, NULL, c->turn);
}

/* Its holder, or its holder's node, is gone */
static bool is_commit_lock_free(const struct sim *s)
{
	const struct vcommitter *c = s->commit_lock;

	return c == NULL || !c->e->is_running ||
	       (c->dead_id != 0 && !core_is_committing(c->e->core, c->dead_id));
}

/* Samba's would have it attached: this one may read a file that is not served yet */
static bool vreplica_is_served(struct vengine *e)
{
	struct core_db_info info;

	return core_node_is_active(e->core, pnn_of(e->node->pnn)) && vreplica_info(e, &info) &&
	       !info.is_behind;
}

bool vreplica_is_lost(const struct vengine *e)
{
	struct core_db_info info;

	return vreplica_info(e, &info) && info.is_lost;
}

/* All nodes are here, and none has what is awaited: its disk was replaced. An admin restores a
 * backup, or accepts the loss (floors.c). */
static bool vreplica_is_given_up(const struct sim *s, const struct vengine *e)
{
	struct core_db_info info;

	for (uint32_t i = 0; i < s->n; i++)
		if (!core_node_is_active(e->core, pnn_of(i)))
			return false;
	return s->is_healing && vloss_is_excused(s) && vreplica_info(e, &info) && info.is_lost &&
	       (s->seed % 2 == 0 || info.content.is_damaged);
}

static void vcommitter_begin(struct sim *s, struct vcommitter *c)
{
	c->has_lock = is_commit_lock_free(s) && vreplica_is_served(c->e);
	if (c->has_lock)
		check_awaited(s, c->e);
	if (is_commit_lock_free(s)) {
		s->commit_lock = c;
		c->dead_id = 0;
	} else if (!s->is_commit_lock_loose || !sim_chance(s, 20)) {
		vcommitter_turn_later(s, c, 1000 + sim_delay(s, s->think_us));
		return;
	}
	c->commit = ++s->next_commit;
	s->coordinator[c->commit % SIM_COMMITS] = c->e;
	c->is_whole = (random_next(&s->restores) % 10 == 0 && vreplica_is_served(c->e)) ||
		      vreplica_is_given_up(s, c->e);
	s->is_conflicting[c->commit % SIM_COMMITS] =
	    !s->is_healing && !c->is_whole && c->commit % 16 == 0;
	c->n = c->e->node->pfile.n + 1 + c->is_whole;
	c->since_us = s->now_us;
	c->tries = 0;
	vcommitter_send(s, c);
}

/* A real engine spaces out the commits that are declined. Here they would congest a slow link until it counts as cut. */
static bool vcommitter_must_wait(const struct sim *s, const struct vengine *e)
{
	return (!e->replica.is_attached || (s->is_healing && vreplica_is_lost(e))) &&
	       !vreplica_is_given_up(s, e);
}

static void vcommitter_on_turn(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vcommitter *c = object;
	uint32_t reserve;

	(void)data;
	if (c->turn != number || c->state != VCOMMITTER_IDLE || !c->e->is_running || s->is_quiet)
		return;
	/* Commits that were declined must leave some numbers for a restore */
	reserve = vreplica_is_given_up(s, c->e) ? 35 : 50;
	/* One of the whole takes two numbers, and so does one that was overtaken */
	if (vcommitter_must_wait(s, c->e) || s->next_commit + reserve >= SIM_COMMITS ||
	    c->e->node->pfile.n >= SIM_COMMITS - 50)
		vcommitter_turn_later(s, c, 10000 + sim_delay(s, s->think_us));
	else
		vcommitter_begin(s, c);
}

static void vcommitter_turn_later(struct sim *s, struct vcommitter *c, uint64_t delay_us)
{
	event_after(s, delay_us, vcommitter_on_turn, c, NULL, ++c->turn);
}

bool vcommit_has_orphan(const struct vengine *e)
{
	for (uint64_t id = FIRST_CLIENT_ID; e->core != NULL && id < e->committer.id; id++)
		if (core_is_committing(e->core, id))
			return true;
	return false;
}

void vcommit_now(struct sim *s, struct vengine *e)
{
	e->committer.has_done = false;
	if (e->committer.state == VCOMMITTER_NONE)
		return;
	s->commit_lock = NULL;
	e->committer.dead_id = 0;
	vcommitter_begin(s, &e->committer);
}

/* Only what holds for all members' files, one of which may have been put back a moment ago */
static void told_add(struct sim *s, const struct vengine *e, struct vtold t)
{
	for (uint32_t i = 0; i < s->n; i++)
		if ((e->nodes & 1U << i) != 0 && t.is_done &&
		    !vpfile_has(&s->node[i].pfile, t.commit, t.n))
			return;
	if (s->told_n < 2 * SIM_COMMITS && !s->has_histories && !s->is_forked)
		s->told[s->told_n++] = t;
}

void vcommit_stored(struct sim *s, const struct vengine *e, uint32_t commit, uint32_t n)
{
	told_add(s, e, (struct vtold){ commit, n, e->generation, e->activated_at, true, 0 });
	for (uint32_t i = 0; i < s->n; i++) {
		struct vengine *other = s->node[i].engine;

		if ((e->nodes & 1U << i) == 0 || other == NULL || other->first_generation == 0 ||
		    other->first_generation > e->generation)
			continue;
		other->replica.readable.commit = commit;
		other->replica.readable.n = n;
		other->replica.readable.generation = e->generation;
	}
}

/* What was told concerns every node of the generation in which it was told */
static void vcommitter_told(struct sim *s, struct vcommitter *c, bool is_done)
{
	struct vengine *e = c->e;
	struct vtold t = { c->commit, c->n, core_generation(e->core), e->activated_at, is_done, 0 };

	if (is_done)
		vdisk_told(s, c->commit);
	for (uint32_t i = 0; i < s->n; i++) {
		if ((e->nodes & 1U << i) != 0 && !s->has_changed_disks)
			check_told(s, &s->node[i].pfile, i, &t);
	}
	told_add(s, e, t);
}

/* One of the whole content has the number that it was given, 2 above what was there then */
static uint32_t vcommitter_number(const struct vcommitter *c)
{
	const struct vpfile *f = &c->e->node->pfile;

	for (uint32_t n = f->n; c->is_whole && n > 0 && n + 50 > f->n; n--)
		if (f->commit[n % SIM_COMMITS] == c->commit)
			return n;
	return c->n;
}

void vcommit_ended(void *world, uint64_t client, uint32_t reqid, int status, const char *text)
{
	struct vengine *e = world;
	struct sim *s = e->sim;
	struct vcommitter *c = &e->committer;
	struct core_status now;
	bool is_done;

	if (client != c->id)
		return; /* of one that has died */
	c->n = vcommitter_number(c);
	is_done = vpfile_has(&e->node->pfile, c->commit, c->n);
	if (c->state != VCOMMITTER_WAITING || c->reqid != reqid) {
		sim_fail(s, "commit", "a client of node %u is answered twice", e->node->pnn);
		return;
	}
	sim_trace(s, "node %u: commit %u ends with %d (%s), and is %s", e->node->pnn, c->commit,
		  status, status != 0 ? text : "", is_done ? "there" : "not there");
	s->commits += status == 0;
	if (status == 0)
		check_pushed(s, e, c->pushed);
	if (status == 0 && !is_done)
		sim_fail(s, "I6 (lost commit)", "commit %u is not on node %u itself", c->commit,
			 e->node->pnn);
	if (status != 0 && !is_done && !s->is_commit_lock_loose && c->has_lock && !c->is_whole &&
	    e->node->pfile.n == c->n)
		sim_fail(s, "I6 (another's commit)",
			 "node %u has commit %u under the number of commit %u, whose client takes "
			 "it for its own",
			 e->node->pnn, e->node->pfile.commit[c->n % SIM_COMMITS], c->commit);
	c->has_done = is_done;
	/* As a client would: nothing has come between, so it is the same commit once more */
	core_status(e->core, &now);
	if (status != 0 && now.view == CORE_VIEW_ACTIVE)
		check_refused(s, e, c->commit);
	if (!is_done && e->node->pfile.n + 1 + c->is_whole == c->n &&
	    !s->is_conflicting[c->commit % SIM_COMMITS] && (s->is_quiet || sim_chance(s, 60)) &&
	    (now.view != CORE_VIEW_ACTIVE || c->tries++ < 20)) {
		vcommitter_send(s, c);
		return;
	}
	vcommitter_told(s, c, is_done);
	vcommitter_idle(s, c);
}

/* ---- life and death ------------------------------------------------------------------------- */

static void vcommitter_on_accident(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vengine *e = object;
	struct vcommitter *c = &e->committer;

	(void)data;
	(void)number;
	if (!e->is_running || s->is_healing)
		return;
	event_after(s, sim_delay(s, 4 * s->fault_us), vcommitter_on_accident, e, NULL, 0);
	if (!vengine_can_run(e) || c->state != VCOMMITTER_WAITING)
		return;
	sim_trace(s, "node %u: the client of commit %u dies", e->node->pnn, c->commit);
	c->dead_id = s->commit_lock == c ? c->id : 0;
	core_client_gone(e->core, c->id++);
	vcommitter_idle(s, c);
	vengine_after(e);
}

void vcommit_start(struct sim *s, struct vengine *e)
{
	struct vcommitter *c = &e->committer;

	c->e = e;
	c->id = FIRST_CLIENT_ID;
	c->state = VCOMMITTER_IDLE;
	vcommitter_turn_later(s, c, sim_delay(s, 5 * s->think_us));
	event_after(s, sim_delay(s, 4 * s->fault_us), vcommitter_on_accident, e, NULL, 0);
}

void vcommit_engine_leaves(struct sim *s, struct vengine *e)
{
	core_client_gone(e->core, e->committer.id);
	vcommit_engine_gone(s, e);
}

void vcommit_engine_gone(struct sim *s, struct vengine *e)
{
	e->committer.state = VCOMMITTER_NONE;
	e->committer.turn++;
	e->committer.dead_id = 0;
	if (s->commit_lock == &e->committer)
		s->commit_lock = NULL;
}
