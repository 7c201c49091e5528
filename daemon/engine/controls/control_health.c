/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_health.c: DB_GET_HEALTH, whether a database is good. Only the ctdb command asks that: to show it, and about
 * each database that it has attached before it uses it.
 *
 * While this node does not serve, its volatile databases are locked, and the command would wait inside libtdb without a
 * limit. So the answer waits for the node instead, and the command goes on then, or gives up when its own limit is over
 * (-t). With ctdbd it is the attach that waits so; here Samba has to get that answer at once.
 */
#include "control_handlers.h"

#include <stdlib.h>

#define WAITS_MAX 1024U

struct health_wait {
	TAILQ_ENTRY(health_wait) link;
	uint64_t client;
	uint32_t reqid;
};

static bool is_locked_for(const struct client *cl, const struct core_db_info *info)
{
	return cl != NULL && !cl->owner->is_serving && !db_flags_replicated(info->flags) &&
	       client_has_attached(cl, info->db_id);
}

static int32_t health_later(struct control_request *r, struct control_answer *a)
{
	struct clients *s = r->clients;
	struct health_wait *wait = s->health_waits_n < WAITS_MAX ? malloc(sizeof(*wait)) : NULL;

	if (wait == NULL)
		return control_refuse(a, "too many clients are waiting for this node");
	*wait = (struct health_wait){ .client = r->client->id, .reqid = r->reqid };
	TAILQ_INSERT_TAIL(&s->health_waits, wait, link);
	s->health_waits_n++;
	return CONTROL_LATER;
}

int32_t control_db_get_health(struct control_request *r, struct control_answer *a)
{
	struct core_db_info info;
	int32_t status = control_db_find(r, a, &info);

	if (status == 0 && is_locked_for(r->client, &info))
		return health_later(r, a);
	if (status == 0 && info.is_lost)
		ctdb_text_encode(&a->data,
				 info.content.is_damaged
				     ? "its file is damaged, and no node has a good replica"
				     : "no node has a good replica");
	return status;
}

static void wait_free(struct clients *s, struct health_wait *wait)
{
	TAILQ_REMOVE(&s->health_waits, wait, link);
	s->health_waits_n--;
	free(wait);
}

void control_health_active(struct clients *s)
{
	TAILQ_EACH (wait, &s->health_waits, link) {
		/* An empty text means healthy, as volatile databases always are */
		control_answer_later(s, wait->client, wait->reqid, 0, slice_of(NULL, 0), "");
		wait_free(s, wait);
	}
}

/* client 0: all clients */
void control_health_client_gone(struct clients *s, uint64_t client)
{
	TAILQ_EACH (wait, &s->health_waits, link)
		if (client == 0 || wait->client == client)
			wait_free(s, wait);
}
