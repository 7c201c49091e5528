/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_detach.c: DB_DETACH: the end of a volatile database, on all nodes (core/databases/detach.c).
 *
 * CTDB closes it under the processes that use it, which then work on with a file of their own. Here
 * each node is asked, and refuses while one of its connections has attached the database, while
 * another process has its file open (libtdb's ACTIVE lock shows that), or while clients may attach
 * (AllowClientDBAttach, which `ctdb detach` asks for, too).
 */
#include "control_handlers.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/engine/store/store.h"

struct detach_wait {
	LIST_ENTRY(detach_wait) link;
	uint64_t client;
	uint32_t reqid, db_id;
};

int32_t control_db_detach(struct control_request *r, struct control_answer *a)
{
	struct clients *s = r->clients;
	struct core_db_info info;
	int32_t status;

	if (r->client == NULL)
		return control_refuse(a, "a client can detach databases only through its own node");
	if (tunable_get(&s->tunables, TUNABLE_AllowClientDBAttach) != 0)
		return control_refuse(a, "clients can still attach databases; set "
					 "AllowClientDBAttach to 0 on all nodes");
	status = control_db_find(r, a, &info);
	if (status != 0)
		return status;
	LIST_EACH (other, &s->detaching, link)
		if (other->db_id == info.db_id)
			return control_refuse(a, "another client is detaching it");
	struct detach_wait *wait = malloc(sizeof(*wait));
	if (wait == NULL)
		return control_refuse(a, "out of memory");
	*wait =
	    (struct detach_wait){ .client = r->client->id, .reqid = r->reqid, .db_id = info.db_id };
	LIST_INSERT_HEAD(&s->detaching, wait, link);
	int rc = core_detach(r->engine->core, info.db_id);
	if (rc == -EINPROGRESS)
		return CONTROL_LATER;
	LIST_REMOVE(wait, link);
	free(wait);
	if (control_view_repeat(s, r->client->id, r->reqid, rc, ""))
		return CONTROL_LATER;
	if (rc == -EINVAL)
		return control_refuse(a, "database %s is not volatile", info.name);
	return rc == -EAGAIN ? control_refuse_inactive(s, a)
			     : control_refuse(a, "cannot detach the database");
}

static void detach_text(const struct engine *e, int status, uint32_t pnn, const char *why,
			char *text, size_t size)
{
	if (status == -EBUSY)
		snprintf(text, size, "refused by %.80s: %.160s", engine_node(e, pnn).text, why);
	else
		snprintf(text, size, "%s",
			 status == -EAGAIN     ? "the cluster's membership changed; try again"
			 : status == -EALREADY ? "another client is detaching it"
					       : "it is already detached");
}

/* Takes it out of the list; there is at most one for a database */
static struct detach_wait *wait_take(struct clients *s, uint32_t db_id)
{
	LIST_EACH (wait, &s->detaching, link) {
		if (wait->db_id != db_id)
			continue;
		LIST_REMOVE(wait, link);
		return wait;
	}
	return NULL;
}

void clients_detached(struct engine *e, uint32_t db_id, int status, uint32_t pnn, const char *why)
{
	char text[CONTROL_TEXT_SIZE] = "";
	struct detach_wait *wait = e->clients ? wait_take(e->clients, db_id) : NULL;

	if (wait == NULL)
		return;
	if (status != 0)
		detach_text(e, status, pnn, why, text, sizeof(text));
	if (!control_view_repeat(e->clients, wait->client, wait->reqid, status, why))
		control_answer_later(e->clients, wait->client, wait->reqid, status == 0 ? 0 : -1,
				     slice_of(NULL, 0), text);
	free(wait);
}

bool clients_db_is_free(struct engine *e, uint32_t db_id, char *why, size_t size)
{
	struct clients *s = e->clients;
	int pid;

	if (s != NULL && tunable_get(&s->tunables, TUNABLE_AllowClientDBAttach) != 0) {
		snprintf(why, size, "AllowClientDBAttach is not 0");
		return false;
	}
	for (size_t i = 0; s != NULL && i < s->slots; i++) {
		struct client *cl = client_at(s, i);
		if (cl == NULL || !client_has_attached(cl, db_id))
			continue;
		snprintf(why, size, "process %d has attached it", (int)cl->pid);
		return false;
	}
	pid = store_db_user(e, db_id);
	if (pid > 0)
		snprintf(why, size, "process %d has its file open", pid);
	else if (pid < 0)
		snprintf(why, size, "a process in another pid namespace has its file open");
	return pid == 0;
}

void control_detach_close(struct clients *s)
{
	LIST_EACH (wait, &s->detaching, link) {
		LIST_REMOVE(wait, link);
		free(wait);
	}
}
