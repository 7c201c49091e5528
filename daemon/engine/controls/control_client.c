/* SPDX-License-Identifier: GPL-3.0-or-later */
/* control_client.c: controls about a connection */
#include "control_handlers.h"

#include <errno.h>
#include <stdlib.h>
#include "daemon/common/log.h"

/* Of one client, all together. They go out when it is gone, and no client is left that could be
 * made to wait, so these bound what they can fill a peer's queue with. Samba has one, of a few
 * bytes. */
enum { NOTIFIES_MAX = 64, NOTIFY_BYTES_MAX = 64 << 10 };

/* What a client wants to be sent to all when its connection ends */
struct client_notify {
	LIST_ENTRY(client_notify) link;
	uint64_t srvid;
	size_t len;
	uint8_t data[];
};

/* Each Samba process registers SAMBA_PROCESS before it uses anything. Others know it by the number
 * that it has in its own pid namespace, and ask whether that exists; the mutexes in the databases
 * have it, too. smbd serves on when this control is refused (register_with_ctdbd() in Samba's
 * ctdbd_conn.c does not look at the status), but not without a connection. */
static int32_t refuse_elsewhere(struct control_request *r, struct control_answer *a)
{
	if (r->clients->refused_elsewhere++ == 0)
		log_error("refused a Samba process in another pid namespace: cotdbd cannot check "
			  "whether it is alive; run both in the same one (containers: share the "
			  "pid namespace) | pid=%d",
			  (int)r->client->pid);
	return control_refuse_as(
	    a, ANSWER_PID_NAMESPACE,
	    "this process and cotdbd are in different pid namespaces; run both in the same one");
}

int32_t control_register_srvid(struct control_request *r, struct control_answer *a)
{
	if (r->srvid == CTDB_SRVID_SAMBA_PROCESS) {
		r->client->is_samba = true;
		if (client_is_elsewhere(r->client))
			return refuse_elsewhere(r, a);
	}
	core_register(r->engine->core, r->client->id, r->srvid);
	if (r->srvid == CTDB_SRVID_LEADER)
		r->clients->has_leader_news = true;
	return 0;
}

int32_t control_deregister_srvid(struct control_request *r, struct control_answer *a)
{
	if (core_deregister(r->engine->core, r->client->id, r->srvid) == 0)
		return 0;
	control_refuse_as(a, ANSWER_NOT_REGISTERED, "not registered");
	return ENOENT;
}

int32_t control_register_notify(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_notify_data n;

	if (ctdb_notify_data_decode(&c, &n) != 0)
		return control_refuse(a, "malformed notification");
	LIST_EACH (one, &r->client->notify, link)
		if (one->srvid == n.srvid)
			return control_refuse(
			    a, "this connection already has a notification with this srvid");
	if (r->client->notifies >= NOTIFIES_MAX ||
	    r->client->notify_bytes + n.data.len > NOTIFY_BYTES_MAX)
		return control_refuse(
		    a, "the notification is too long, or this connection has too many");
	struct client_notify *one = malloc(sizeof(*one) + n.data.len);
	if (one == NULL)
		return control_refuse(a, "out of memory");
	one->srvid = n.srvid;
	one->len = n.data.len;
	if (n.data.len > 0)
		memcpy(one->data, n.data.p, n.data.len);
	LIST_INSERT_HEAD(&r->client->notify, one, link);
	r->client->notifies++;
	r->client->notify_bytes += one->len;
	return 0;
}

int32_t control_deregister_notify(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint64_t srvid;

	if (cursor_u64(&c, &srvid))
		return control_refuse(a, "malformed srvid");
	LIST_EACH (one, &r->client->notify, link) {
		if (one->srvid != srvid)
			continue;
		LIST_REMOVE(one, link);
		r->client->notifies--;
		r->client->notify_bytes -= one->len;
		free(one);
		return 0;
	}
	return control_refuse(a, "no notification with this srvid");
}

void control_notify_fire(struct clients *s, struct client *cl)
{
	LIST_EACH (one, &cl->notify, link) {
		LIST_REMOVE(one, link);
		if (!s->is_closing)
			core_message(s->engine->core, CORE_BROADCAST_CONNECTED, one->srvid,
				     slice_of(one->data, one->len));
		free(one);
	}
}
