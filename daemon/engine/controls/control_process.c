/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_process.c: does a process exist? Samba asks that about a process that has a file open or
 * holds a lock, and takes any status but 0 for "it is dead" (ctdbd_process_exists() in its
 * ctdbd_conn.c): then it grants what that process has to another one. So no error may stand for
 * "I do not know".
 *
 * Here: a process that has ended while a commit of it is under way exists until the commit ends: before that, it is not
 * certain what the next process will find in the database (core/replicas/commit.c). One that this daemon has
 * disconnected exists until it has noticed that (client_shut()).
 *
 * On another node: that node answers. One that is gone may still serve its clients, cut off as it
 * is, until it is known to have ended (core_may_live()). Its fencing takes seconds as a rule, and
 * the truth is worth that much: a client that opens a file of a dead node is let in, instead of
 * being refused. But Samba asks with its client waiting, and often with a record locked. So after
 * PROCESS_WAIT_MS without an answer (or ControlTimeout, if that is less), counted for the node
 * and not for each question, the answer is that the process exists; and at once on a node without
 * quorum, which has to get at all records to freeze them.
 */
#include "control_handlers.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdlib.h>
#include "daemon/common/log.h"

#define PROCESS_WAIT_MS 10000U

struct client_orphan {
	LIST_ENTRY(client_orphan) link;
	uint64_t id;
	pid_t pid;
};

/* Forgets the orphans whose commit has ended */
static void orphans_forget(struct clients *s)
{
	LIST_EACH (one, &s->orphans, link) {
		if (core_is_committing(s->engine->core, one->id))
			continue;
		LIST_REMOVE(one, link);
		free(one);
	}
}

void control_orphan_add(struct clients *s, const struct client *cl)
{
	struct client_orphan *one;

	orphans_forget(s);
	if (!core_is_committing(s->engine->core, cl->id))
		return;
	one = malloc(sizeof(*one));
	if (one == NULL) {
		log_error("out of memory: a client that has exited is reported as dead while its "
			  "commit is still in progress | pid=%d",
			  (int)cl->pid);
		return;
	}
	*one = (struct client_orphan){ .id = cl->id, .pid = cl->pid };
	LIST_INSERT_HEAD(&s->orphans, one, link);
}

void control_orphans_free(struct clients *s)
{
	LIST_EACH (one, &s->orphans, link) {
		LIST_REMOVE(one, link);
		free(one);
	}
}

/* A NULL srvid matches any client */
static bool has_srvid(struct clients *s, uint64_t client, const uint64_t *srvid)
{
	return srvid == NULL || core_is_registered(s->engine->core, client, *srvid);
}

static bool is_committing(struct clients *s, int32_t pid, const uint64_t *srvid)
{
	orphans_forget(s);
	LIST_EACH (one, &s->orphans, link)
		if (one->pid == pid && has_srvid(s, one->id, srvid))
			return true;
	/* client_at() would skip a client that disconnects in this turn of the loop, and is not an orphan yet */
	for (size_t i = 0; i < s->slots; i++) {
		const struct client *cl = s->slot[i];

		if (cl != NULL && cl->pid == pid && core_is_committing(s->engine->core, cl->id) &&
		    has_srvid(s, cl->id, srvid))
			return true;
	}
	return false;
}

/* Whether the process has a connection. One that is closed but not yet cleaned up does not count. */
static bool is_connected(struct clients *s, int32_t pid, const uint64_t *srvid)
{
	for (size_t i = 0; i < s->slots; i++) {
		struct client *cl = client_at(s, i);
		if (cl && cl->pid == pid && !cl->is_eof && has_srvid(s, cl->id, srvid))
			return true;
	}
	return false;
}

/* A killed process may be gone before its connection is. */
bool control_process_lives(struct clients *s, int32_t pid, const uint64_t *srvid)
{
	return is_committing(s, pid, srvid) ||
	       (is_connected(s, pid, srvid) && (kill(pid, 0) == 0 || errno != ESRCH));
}

int32_t control_process_exists(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t pid;

	if (cursor_u32(&c, &pid) || (int32_t)pid <= 0)
		return control_refuse_as(a, ANSWER_PROCESS_GONE, "not a process id");
	return control_process_lives(r->clients, (int32_t)pid, NULL)
		   ? 0
		   : control_refuse_as(a, ANSWER_PROCESS_GONE, "no such process");
}

int32_t control_check_pid_srvid(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_pid_srvid p;

	if (ctdb_pid_srvid_decode(&c, &p) != 0)
		return control_refuse(a, "malformed process id and srvid");
	return control_process_lives(r->clients, p.pid, &p.srvid)
		   ? 0
		   : control_refuse_as(a, ANSWER_PROCESS_GONE, "no such process with this srvid");
}

/* ---- on another node ---- */

/* A node that owes an answer about its processes */
struct process_silence {
	uint64_t boot_id; /* of the run that was asked; 0: there was none to ask */
	uint64_t since_ms;
	bool is_logged;
};

bool control_is_about_process(uint32_t opcode)
{
	return opcode == CTDB_CONTROL_PROCESS_EXISTS || opcode == CTDB_CONTROL_CHECK_PID_SRVID;
}

static struct process_silence *silence_of(struct clients *s, uint32_t pnn)
{
	if (s->silences == NULL)
		s->silences = calloc(CORE_MAX_NODES, sizeof(*s->silences));
	return s->silences != NULL && pnn < CORE_MAX_NODES ? &s->silences[pnn] : NULL;
}

void control_process_answered(struct clients *s, uint32_t pnn)
{
	if (s->silences != NULL && pnn < CORE_MAX_NODES)
		s->silences[pnn].since_ms = 0;
}

void control_process_close(struct clients *s)
{
	free(s->silences);
	s->silences = NULL;
}

static uint64_t wait_ms(const struct clients *s)
{
	uint64_t control_ms = tunable_get(&s->tunables, TUNABLE_ControlTimeout) * 1000ULL;

	return control_ms < PROCESS_WAIT_MS ? control_ms : PROCESS_WAIT_MS;
}

/* Whether to keep waiting for the node; now_ms 0: the time is not known */
static bool silence_goes_on(struct clients *s, uint32_t pnn, uint64_t boot_id, uint64_t now_ms)
{
	struct process_silence *silence = silence_of(s, pnn);

	if (silence == NULL)
		return false;
	if (silence->since_ms == 0 || silence->boot_id != boot_id)
		*silence = (struct process_silence){ boot_id, monotonic_ms(), false };
	if (now_ms < silence->since_ms + wait_ms(s))
		return true;
	if (!silence->is_logged)
		log_warning(
		    "no answer from a node that is not known to be down: its processes count as "
		    "alive, and keep their open files and locks | node=%s waited_ms=%" PRIu64,
		    engine_node(s->engine, pnn).text, now_ms - silence->since_ms);
	silence->is_logged = true;
	return false;
}

enum process_life control_process_judge(struct clients *s, uint32_t pnn, uint64_t asked_boot_id,
					uint64_t boot_id, uint64_t now_ms)
{
	struct core *core = s->engine->core;
	struct core_status status;

	if (boot_id != 0 && boot_id != asked_boot_id) /* back: as another, or to be asked again */
		return asked_boot_id != 0 ? PROCESS_IS_GONE : PROCESS_MAY_LIVE;
	if (boot_id == 0) {
		if (!core_may_live(core, pnn_of(pnn))) {
			control_process_answered(s, pnn);
			return PROCESS_IS_GONE;
		}
		core_status(core, &status);
		if (status.is_frozen)
			return PROCESS_MAY_LIVE;
	}
	return silence_goes_on(s, pnn, boot_id, now_ms) ? PROCESS_IS_ASKED : PROCESS_MAY_LIVE;
}
