/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * waits_find.c: finds the waits: locks that the engine wants for calls and for other nodes,
 * calls whose record another node has, clients that wait inside libtdb without a request to the
 * daemon, the daemon's own workers, attaches, commits and pushes.
 *
 * Checking a client costs some ten microseconds. So with very many, only some are checked each second, and more when
 * something waits already.
 */
#include "waits.h"

#include <stdio.h>
#include <stdlib.h>
#include "daemon/engine/clients/retry.h"

enum { CHECKS_IDLE = 64, CHECKS_BUSY = 512, REPORTS_SENT_MAX = 256 };

struct finding {
	struct clients *s;
	struct waits *w;
	uint64_t now_ms;
	size_t reports_sent;
};

static void waits_report_to_all(struct finding *f, uint32_t db_id, struct slice key,
				const struct core_waiters *who, const struct waits_holder *h)
{
	for (size_t i = 0; i < who->node_n && f->reports_sent < REPORTS_SENT_MAX;
	     i++, f->reports_sent++)
		waits_report_send(f->s, who->node[i].v, db_id, key, h);
}

/* If the daemon itself is the holder, the database is frozen; its other locks are brief */
static struct wait *wait_of_holder(struct finding *f, uint32_t db_id, const struct store_holder *h,
				   uint64_t since_ms)
{
	bool is_frozen = h->is_daemon && !f->s->is_active;
	struct wait *x =
	    is_frozen ? waits_get(f->w, WAIT_VIEW, db_id, CORE_UNKNOWN_PNN, 0, since_ms)
		      : waits_get(f->w, WAIT_LOCK, db_id, f->s->engine->pnn, h->pid, since_ms);

	if (x != NULL && !is_frozen)
		x->holder = *h;
	return x;
}

/* ---- locks that the engine waits for ---- */

static void find_lock(void *arg, uint32_t db_id, struct slice key, uint64_t since_ms)
{
	struct finding *f = arg;
	struct waits_holder h = { .pnn = f->s->engine->pnn };
	struct core_waiters who;
	struct wait *x;

	core_waiters(f->s->engine->core, db_id, key, &who);
	if (who.calls == 0 && who.node_n == 0)
		return; /* only a deletion waits, which nobody misses */
	store_key_holder(f->s->engine, db_id, key, &h.process);
	if (h.process.pid == 0)
		return; /* released just now */
	if (!h.process.is_daemon)
		waits_report_to_all(f, db_id, key, &who, &h);
	if (since_ms + WAITS_REPORT_AFTER_MS > f->now_ms)
		return;
	x = wait_of_holder(f, db_id, &h.process, since_ms);
	if (x == NULL)
		return;
	x->calls += who.calls;
	for (size_t i = 0; i < who.node_n; i++)
		wait_add_node(x, who.node[i].v);
}

/* ---- records that others have ---- */

static void find_reported(void *arg, uint32_t db_id, struct slice key, const struct waits_holder *h)
{
	struct finding *f = arg;
	struct core_waiters who;
	struct wait *x;

	core_waiters(f->s->engine->core, db_id, key, &who);
	waits_report_to_all(f, db_id, key, &who, h);
	if (who.calls == 0 || who.oldest_ms + WAITS_REPORT_AFTER_MS > f->now_ms)
		return;
	x = waits_get(f->w, WAIT_LOCK, db_id, h->pnn, h->process.pid, who.oldest_ms);
	if (x == NULL)
		return;
	x->holder = h->process;
	x->calls += who.calls;
}

static void find_call(void *arg, uint32_t db_id, struct slice key, const struct core_waiters *who)
{
	struct finding *f = arg;
	struct wait *x;

	if (who->is_locked || waits_reported_holder(f->w, db_id, key) != NULL)
		return; /* listed by the functions above */
	x = waits_get(f->w, f->s->is_active ? WAIT_RECORD : WAIT_VIEW, db_id, CORE_UNKNOWN_PNN, 0,
		      who->oldest_ms);
	if (x != NULL)
		x->calls += who->calls;
}

/* ---- processes that wait by themselves ---- */

/* Returns whether the process is blocked. since_ms restarts unless it is the same wait as at the last check. */
static bool blocked_update(struct finding *f, struct client_blocked *b, bool is_known)
{
	struct store_blocked now;

	if (!store_is_blocked(f->s->engine, b->pid, &now))
		return false;
	if (!is_known || now.db_id != b->now.db_id || now.at != b->now.at ||
	    now.switches != b->now.switches)
		b->since_ms = f->now_ms;
	b->now = now;
	return true;
}

static void client_check_blocked(struct finding *f, struct client *cl)
{
	struct client_blocked fresh = { .pid = cl->pid };

	if (cl->blocked != NULL) {
		if (!blocked_update(f, cl->blocked, true)) {
			free(cl->blocked);
			cl->blocked = NULL;
		}
	} else if (blocked_update(f, &fresh, false)) {
		cl->blocked = malloc(sizeof(*cl->blocked));
		if (cl->blocked != NULL)
			*cl->blocked = fresh;
	}
}

static bool wait_has_process(const struct wait *x, pid_t pid)
{
	for (size_t i = 0; i < x->processes && i < WAIT_NAMED; i++)
		if (x->pid[i] == pid)
			return true;
	return false;
}

static void find_clients(struct finding *f)
{
	struct clients *s = f->s;
	size_t checks = f->w->n > 0 || !s->is_active ? CHECKS_BUSY : CHECKS_IDLE;

	for (size_t i = 0; i < s->slots && checks > 0; i++) {
		struct client *cl = client_at(s, f->w->next_client++ % s->slots);

		if (cl == NULL || cl->pid <= 0)
			continue;
		client_check_blocked(f, cl);
		checks--;
	}
	for (size_t i = 0; i < s->slots; i++) {
		struct client *cl = client_at(s, i);
		struct client_blocked *b = cl != NULL ? cl->blocked : NULL;
		struct wait *x;

		if (b == NULL || b->since_ms + WAITS_REPORT_AFTER_MS > f->now_ms ||
		    b->now.holder.pid == 0)
			continue;
		x = wait_of_holder(f, b->now.db_id, &b->now.holder, b->since_ms);
		if (x == NULL || wait_has_process(x, b->pid))
			continue;
		if (x->processes < WAIT_NAMED)
			x->pid[x->processes] = b->pid;
		x->processes++;
	}
}

static void find_worker(void *arg, enum store_work work, pid_t pid)
{
	struct finding *f = arg;
	struct waits *w = f->w;
	struct client_blocked fresh = { .pid = pid, .work = work }, *b = w->worker;
	struct wait *x;

	while (b < w->worker + w->worker_n && (b->pid != pid || b->work != work))
		b++;
	if (b == w->worker + w->worker_n) {
		fresh.is_seen = true;
		if (w->worker_n < WAITS_WORKERS && pid > 0 && blocked_update(f, &fresh, false))
			w->worker[w->worker_n++] = fresh;
		return;
	}
	b->is_seen = blocked_update(f, b, true);
	if (!b->is_seen)
		return;
	if (b->since_ms + WAITS_REPORT_AFTER_MS > f->now_ms || b->now.holder.pid == 0 ||
	    b->now.holder.is_daemon)
		return;
	x = wait_of_holder(f, b->now.db_id, &b->now.holder, b->since_ms);
	if (x != NULL)
		x->work |= 1U << work;
}

static void find_workers(struct finding *f)
{
	struct waits *w = f->w;

	for (size_t i = 0; i < w->worker_n; i++)
		w->worker[i].is_seen = false;
	store_each_worker(f->s->engine, find_worker, f);
	for (size_t i = 0; i < w->worker_n;) {
		if (w->worker[i].is_seen)
			i++;
		else
			w->worker[i] = w->worker[--w->worker_n]; /* its job is done */
	}
}

/* ---- what nodes have to agree on ---- */

static void find_attach(void *arg, uint32_t db_id, const char *name, uint64_t since_ms)
{
	struct finding *f = arg;
	struct core_db_info info;
	struct wait *x;

	if (since_ms + WAITS_REPORT_AFTER_MS > f->now_ms)
		return;
	x = waits_get(f->w, WAIT_ATTACH, db_id, CORE_UNKNOWN_PNN, 0, since_ms);
	if (x == NULL)
		return;
	x->calls++;
	snprintf(x->name, sizeof(x->name), "%s", name);
	if (core_db_by_id(f->s->engine->core, db_id, &info) && info.is_behind && !info.is_lost)
		x->pnn_from = info.source.v;
}

/* A request that waits for the answers of other nodes */
static void find_answers(struct finding *f, enum wait_kind kind, uint32_t db_id, uint64_t since_ms,
			 const struct core_waiters *who)
{
	struct wait *x = waits_get(f->w, kind, db_id, CORE_UNKNOWN_PNN, 0, since_ms);

	if (x == NULL)
		return;
	x->calls++;
	for (size_t k = 0; k < who->node_n; k++)
		wait_add_node(x, who->node[k].v);
}

static void find_commits(struct finding *f)
{
	for (size_t i = 0; i < f->s->slots; i++) {
		const struct client *cl = client_at(f->s, i);
		struct core_waiters who;

		if (cl != NULL && cl->commit_ms != 0 &&
		    cl->commit_ms + WAITS_REPORT_AFTER_MS <= f->now_ms) {
			core_commit_waits(f->s->engine->core, cl->id, &who);
			find_answers(f, WAIT_COMMIT, cl->commit_db, cl->commit_ms, &who);
		}
		if (cl != NULL && cl->push_ms != 0 &&
		    cl->push_ms + WAITS_REPORT_AFTER_MS <= f->now_ms) {
			core_push_waits(f->s->engine->core, cl->id, &who);
			find_answers(f, WAIT_PUSH, cl->push_db, cl->push_ms, &who);
		}
	}
}

static void find_traverse(void *arg, uint32_t db_id, const struct core_waiters *who)
{
	find_answers(arg, WAIT_TRAVERSE, db_id, who->oldest_ms, who);
}

/* ---- requests of Samba that are tried again ---- */

static void find_retry(struct finding *f, const struct retry *one)
{
	struct wait *x;

	if (!one->has_failed || one->since_ms + WAITS_REPORT_AFTER_MS > f->now_ms)
		return;
	x = waits_get(f->w, WAIT_RETRY, one->db_id, CORE_UNKNOWN_PNN, 0, one->since_ms);
	if (x == NULL)
		return;
	x->calls++;
	if (x->since_ms != one->since_ms)
		return;
	x->cause = one->cause;
	snprintf(x->text, sizeof(x->text), "%s", one->text);
	snprintf(x->name, sizeof(x->name), "%s", one->name != NULL ? one->name : "");
}

static void find_retries(struct finding *f)
{
	for (size_t i = 0; i < f->s->slots; i++) {
		const struct client *cl = client_at(f->s, i);

		if (cl == NULL || cl->is_shut)
			continue;
		LIST_EACH (one, &cl->retries, link)
			find_retry(f, one);
	}
}

void waits_find(struct clients *s, uint64_t now_ms)
{
	struct finding f = { .s = s, .w = s->waits, .now_ms = now_ms };

	store_each_wait(s->engine, WAITS_REPORT_AFTER_MS / 2, find_lock, &f);
	waits_reports_each(s, now_ms, find_reported, &f);
	core_waiting_each(s->engine->core, now_ms - WAITS_REPORT_AFTER_MS - 1000, find_call, &f);
	find_clients(&f);
	find_workers(&f);
	control_attach_each(s, find_attach, &f);
	find_commits(&f);
	core_traverse_waits(s->engine->core, now_ms - WAITS_REPORT_AFTER_MS, find_traverse, &f);
	find_retries(&f);
	waits_samba_find(s, now_ms);
}
