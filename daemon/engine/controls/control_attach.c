/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_attach.c: DB_ATTACH and its kin, and what a database becomes later (SET_DB_READONLY).
 *
 * Attaching is agreed on by all nodes, so the answer takes a round over CPG; before
 * the first view there are no others to agree with, and the request waits: Samba's without a limit,
 * others for DeferredAttachTO. When the answer goes out the file is there, and held open by the store.
 *
 * Without quorum there is no first view, and no end of a recovery. Persistent databases can be read
 * then as they are on this node's disk, so after some seconds they are attached without the others.
 * (Not at once: a node that starts is without quorum for a moment, and may have an old content.)
 * Samba attaches g_lock.tdb with each of them, so volatile ones are made, too; what clients want in
 * them waits.
 */
#include "control_handlers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/common/log.h"
#include "daemon/engine/clients/retry.h"
#include "lib/jenkins.h"
#include "daemon/engine/store/store.h"

struct attach_wait {
	LIST_ENTRY(attach_wait) link;
	uint64_t client, since_ms, deadline_ms;
	uint32_t reqid, db_id, db_flags;
	bool has_begun;	  /* it was given to the core */
	bool is_tried;	  /* without quorum */
	bool is_property; /* of one that is attached: its answer has no data */
	char name[CORE_NAME_SIZE];
};

static const char *attach_error(int rc)
{
	switch (rc) {
	case -EEXIST:
		return "another database has the same id";
	case -EINVAL:
		return "the database is attached as another type";
	case -EUCLEAN:
		return "no online node has a good replica of the database; see cotdb status";
	case -ENOSPC:
		return "too many databases, or no space left";
	default:
		return "cannot attach the database";
	}
}

static void attach_answer(struct clients *s, const struct attach_wait *wait, int rc)
{
	uint8_t data[4];
	struct writer w = writer_of(data, sizeof(data));
	struct client *cl = client_find(s, wait->client);

	if (rc != 0) {
		control_fail_later(s, wait->client, wait->reqid,
				   rc == -EUCLEAN ? ANSWER_ATTACH_LOST : ANSWER_ATTACH_IMPOSSIBLE,
				   -1, attach_error(rc));
		return;
	}
	if (!wait->is_property) {
		writer_u32(&w, wait->db_id);
		store_db_attached(s->engine, wait->db_id);
		if (cl != NULL)
			client_attached(cl, wait->db_id);
	}
	control_answer_later(s, wait->client, wait->reqid, 0, slice_of(data, w.len), "");
}

/* Names become files: NAME.PNN in one folder */
static bool is_good_name(const char *name)
{
	size_t len = strlen(name);

	if (len == 0 || len > CORE_NAME_SIZE - 16 || name[0] == '.')
		return false;
	for (size_t i = 0; i < len; i++)
		if (name[i] == '/' || (unsigned char)name[i] < ' ')
			return false;
	return true;
}

/* False: it was answered already, and is gone */
static bool wait_remove(struct clients *s, struct attach_wait *wait)
{
	LIST_EACH (one, &s->attaching, link) {
		if (one != wait)
			continue;
		LIST_REMOVE(one, link);
		free(one);
		return true;
	}
	return false;
}

/* Hands it to the core. It may be answered, and gone, on return. */
static void wait_begin(struct clients *s, struct attach_wait *wait)
{
	/* the core may report the end before it returns, which frees the wait */
	struct attach_wait copy = *wait;

	wait->has_begun = true;
	/* A node that cannot open what all have agreed on has to leave: so it is not even
	 * proposed */
	int rc = store_has_room(s->engine, wait->db_id, wait->db_flags)
		     ? core_attach(s->engine->core, wait->name, wait->db_flags)
		     : -ENOSPC;
	if (rc != -EINPROGRESS && wait_remove(s, wait))
		attach_answer(s, &copy, rc);
}

static struct attach_wait *wait_add(struct control_request *r, const char *name)
{
	struct clients *s = r->clients;
	struct attach_wait *wait = calloc(1, sizeof(*wait));

	if (wait == NULL)
		return NULL;
	snprintf(wait->name, sizeof(wait->name), "%s", name);
	wait->client = r->client->id;
	wait->reqid = r->reqid;
	wait->db_id = jenkins_db_id(name);
	wait->since_ms = monotonic_ms();
	wait->deadline_ms =
	    wait->since_ms + tunable_get(&s->tunables, TUNABLE_DeferredAttachTO) * 1000ULL;
	LIST_INSERT_HEAD(&s->attaching, wait, link);
	return wait;
}

static void attaches_without_quorum(struct clients *s);

int32_t control_attach(struct control_request *r, struct control_answer *a)
{
	struct clients *s = r->clients;
	const char *name = ctdb_text_decode(r->data);

	if (r->client == NULL)
		return control_refuse(a, "a client can attach databases only on its own node");
	if (r->flags & CTDB_CONTROL_ATTACH_RECOVERY)
		return control_refuse(a, "this kind of attach is only for CTDB's own recovery");
	if (name == NULL || !is_good_name(name))
		return control_refuse_as(a, ANSWER_ATTACH_IMPOSSIBLE, "invalid database name");
	retry_keep_control(r, jenkins_db_id(name), name);
	if (tunable_get(&s->tunables, TUNABLE_AllowClientDBAttach) == 0)
		return control_refuse_as(a, ANSWER_ATTACH_OFF,
					 "attaching is disabled (AllowClientDBAttach)");
	struct attach_wait *wait = wait_add(r, name);
	if (wait == NULL)
		return control_refuse(a, "out of memory");
	wait->db_flags = r->opcode == CTDB_CONTROL_DB_ATTACH_PERSISTENT	  ? DB_PERSISTENT
			 : r->opcode == CTDB_CONTROL_DB_ATTACH_REPLICATED ? DB_REPLICATED
									  : 0;
	if (s->was_active)
		wait_begin(s, wait);
	attaches_without_quorum(s);
	return CONTROL_LATER;
}

/* If it comes from another node, or no client waits for an answer, it is under way with this
 * call */
int32_t control_attach_property(struct control_request *r, struct control_answer *a,
				const struct core_db_info *info, uint32_t property)
{
	struct attach_wait *wait;

	if (r->client == NULL || (r->flags & CTDB_CONTROL_NOREPLY) != 0) {
		int rc = core_attach(r->engine->core, info->name, info->flags | property);

		return rc == 0 || rc == -EINPROGRESS ? 0
						     : control_refuse(a, "%s", attach_error(rc));
	}
	retry_keep_control(r, info->db_id, NULL);
	wait = wait_add(r, info->name);
	if (wait == NULL)
		return control_refuse(a, "out of memory");
	wait->db_flags = info->flags | property;
	wait->is_property = true;
	wait_begin(r->clients, wait);
	return CONTROL_LATER;
}

/* ---- without quorum ---- */

#define WITHOUT_QUORUM_MS 3000U

static bool attach_lacks_quorum(const struct clients *s)
{
	struct core_status status;
	const struct core_gate_status *gate = &status.gate[CORE_GATE_QUORUM];

	if (s->is_active)
		return false;
	core_status(s->engine->core, &status);
	return !gate->is_open && gate->since_ms != 0 && status.view != CORE_VIEW_OUT &&
	       gate->since_ms + WITHOUT_QUORUM_MS <= monotonic_ms();
}

/* It may be answered, and gone, on return */
static void attach_without_quorum(struct clients *s, struct attach_wait *wait)
{
	bool is_persistent = (wait->db_flags & DB_PERSISTENT) != 0;
	struct attach_wait copy = *wait;
	struct core_db_info info;

	if (is_persistent && core_db_by_id(s->engine->core, wait->db_id, &info)) {
		if (!info.content.is_damaged && (info.flags & DB_PERSISTENT) != 0 &&
		    wait_remove(s, wait))
			attach_answer(s, &copy, 0);
		return;
	}
	if (wait->has_begun)
		return;
	if (!is_persistent) {
		wait_begin(s, wait);
	} else if (wait_remove(s, wait)) {
		control_fail_later(
		    s, copy.client, copy.reqid, ANSWER_ATTACH_NOT_ACTIVE, -1,
		    "the partition has no quorum, and this node has no such database");
	}
}

static void attaches_without_quorum(struct clients *s)
{
	if (LIST_EMPTY(&s->attaching) || !attach_lacks_quorum(s))
		return;
	for (;;) { /* oldest first; others may be answered with it */
		struct attach_wait *oldest = NULL;
		LIST_EACH (wait, &s->attaching, link)
			if (!wait->is_tried)
				oldest = wait;
		if (oldest == NULL)
			return;
		oldest->is_tried = true;
		attach_without_quorum(s, oldest);
	}
}

/* ---- what becomes of them ---- */

void control_attach_active(struct clients *s)
{
	/* oldest first, so that all nodes attach in the order in which clients asked */
	for (;;) {
		struct attach_wait *oldest = NULL;
		LIST_EACH (wait, &s->attaching, link)
			if (!wait->has_begun)
				oldest = wait;
		if (oldest == NULL)
			return;
		wait_begin(s, oldest);
	}
}

/* What was delivered may be another client's attach. It may have had another type; or it lacks the property that is
 * asked for here, which comes with this node's own message: -EINPROGRESS. */
static int attach_check_type(struct engine *e, const struct attach_wait *wait)
{
	struct core_db_info info;
	uint32_t missing;

	if (!core_db_by_id(e->core, wait->db_id, &info))
		return -ENOENT;
	missing = wait->db_flags & ~info.flags;
	if (missing == 0)
		return 0;
	return ((missing | info.flags) & ~DB_PROPERTIES) == 0 ? -EINPROGRESS : -EINVAL;
}

void clients_attached(struct engine *e, uint32_t db_id, int status)
{
	struct clients *s = e->clients;

	if (s == NULL)
		return;
	LIST_EACH (wait, &s->attaching, link) {
		int rc = -EINPROGRESS;

		if (wait->has_begun && wait->db_id == db_id)
			rc = status == 0 ? attach_check_type(e, wait) : status;
		if (rc == -EINPROGRESS)
			continue;
		LIST_REMOVE(wait, link);
		attach_answer(s, wait, rc);
		free(wait);
	}
}

/* Drops those of a client (0: of none) and those that have waited too long */
static void waits_drop(struct clients *s, uint64_t client, uint64_t now_ms)
{
	LIST_EACH (wait, &s->attaching, link) {
		if (wait->client != client && wait->deadline_ms > now_ms)
			continue;
		LIST_REMOVE(wait, link);
		control_fail_later(s, wait->client, wait->reqid, ANSWER_ATTACH_NOT_ACTIVE, -1,
				   "this node did not become active in time (DeferredAttachTO)");
		free(wait);
	}
}

void control_attach_second(struct clients *s, uint64_t now_ms)
{
	attaches_without_quorum(s);
	waits_drop(s, 0, now_ms);
}

void control_attach_client_gone(struct clients *s, uint64_t client)
{
	waits_drop(s, client, 0);
}

size_t control_attaching(const struct clients *s)
{
	size_t n = 0;

	LIST_EACH (wait, &s->attaching, link)
		n++;
	return n;
}

void control_attach_each(const struct clients *s,
			 void (*f)(void *arg, uint32_t db_id, const char *name, uint64_t since_ms),
			 void *arg)
{
	LIST_EACH (wait, &s->attaching, link)
		f(arg, wait->db_id, wait->name, wait->since_ms);
}

void control_attach_close(struct clients *s)
{
	waits_drop(s, 0, UINT64_MAX);
}
