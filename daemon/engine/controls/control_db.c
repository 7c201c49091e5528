/* SPDX-License-Identifier: GPL-3.0-or-later */
/* control_db.c: controls about databases; attaching is in control_attach.c */
#include "control_handlers.h"

#include <errno.h>
#include <string.h>
#include "daemon/engine/clients/client_private.h"
#include "daemon/common/log.h"
#include "daemon/engine/store/store.h"

int32_t control_db_find(struct control_request *r, struct control_answer *a,
			struct core_db_info *info)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t db_id;

	if (cursor_u32(&c, &db_id))
		return control_refuse(a, "malformed database id");
	if (core_db_by_id(r->engine->core, db_id, info))
		return 0;
	return control_refuse(a, "no database with the id 0x%08x is attached", db_id);
}

int32_t control_get_dbmap(struct control_request *r, struct control_answer *a)
{
	struct core_db_info info;
	uint32_t n = 0;

	while (core_db_info(r->engine->core, n, &info) == 0)
		n++;
	writer_u32(&a->data, n);
	while (n > 0) { /* the last attached first */
		if (core_db_info(r->engine->core, --n, &info) != 0)
			return control_refuse(a, "the list of databases has changed");
		struct ctdb_db db = { .db_id = info.db_id, .flags = (uint8_t)info.flags };
		ctdb_db_encode(&a->data, &db);
	}
	return 0;
}

int32_t control_get_dbname(struct control_request *r, struct control_answer *a)
{
	struct core_db_info info;
	int32_t status = control_db_find(r, a, &info);

	if (status == 0)
		ctdb_text_encode(&a->data, info.name);
	return status;
}

int32_t control_get_dbpath(struct control_request *r, struct control_answer *a)
{
	struct core_db_info info;
	const char *path;
	int32_t status = control_db_find(r, a, &info);

	if (status != 0)
		return status;
	if (store_db_path(r->engine, info.db_id, &path) != 0)
		return control_refuse(a, "database %s is not open on this node yet", info.name);
	ctdb_text_encode(&a->data, path);
	return 0;
}

int32_t control_db_open_flags(struct control_request *r, struct control_answer *a)
{
	struct core_db_info info;
	int32_t status = control_db_find(r, a, &info);
	int flags;

	if (status != 0)
		return status;
	if (store_db_open_flags(r->engine, info.db_id, &flags) != 0)
		return control_refuse(a, "database %s is not open on this node yet", info.name);
	writer_u32(&a->data, (uint32_t)flags);
	return 0;
}

/* Samba sends the header that the record had when it was emptied (db_ctdb_send_schedule_for_deletion() in dbwrap_ctdb.c) */
int32_t control_schedule_for_deletion(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct core_db_info info;
	struct ctdb_key_data k;
	int32_t status;

	if (ctdb_key_data_decode(&c, &k) != 0 || cursor_end(&c) != 0)
		return control_refuse(a, "malformed key of a deleted record");
	if (k.key.len == 0 || k.key.len > CORE_MAX_KEY)
		return control_refuse(a, "invalid key length: %zu bytes", k.key.len);
	status = control_db_find(r, a, &info);
	if (status == 0 && db_flags_replicated(info.flags))
		return control_refuse(a, "database %s is not volatile", info.name);
	if (status != 0)
		return status;
	core_emptied(r->engine->core, k.db_id, k.key,
		     &(struct record_header){ .rsn = k.header.rsn,
					      .dmaster = pnn_of(k.header.dmaster),
					      .flags = k.header.flags });
	core_vacuum_schedule(r->engine->core, k.db_id, k.key);
	return 0;
}

/* A push begins when the engine gets the record's chain lock. smbd has released that. `ctdb pushrecord` keeps it until
 * it has its answer (control_push_record() in ctdb/tools/ctdb.c of 4.25), and would wait for itself. */
static bool client_holds_key(const struct control_request *r, const struct ctdb_push_record *p)
{
	struct store_holder holder;

	store_key_holder(r->engine, p->db_id, p->key, &holder);
	return holder.pid != 0 && holder.pid == r->client->pid;
}

/* With `persistent handles durability = partial_outage` the answer is Samba's only proof that a handle survives the
 * loss of this node (db_ctdb_storev() in dbwrap_ctdb.c of 4.25) */
static int32_t push_await(struct control_request *r, struct control_answer *a, uint32_t db_id)
{
	int rc = (r->flags & CTDB_CONTROL_NOREPLY) != 0
		     ? 0
		     : core_push_await(r->engine->core, r->client->id, r->reqid);

	if (rc != -EINPROGRESS)
		return rc == 0
			   ? 0
			   : control_refuse(a, "this connection has too many pushes in progress");
	r->client->push_ms = monotonic_ms();
	r->client->push_db = db_id;
	return CONTROL_LATER;
}

void clients_pushed(struct engine *e, uint64_t client, uint32_t reqid)
{
	struct client *cl = e->clients != NULL ? client_find(e->clients, client) : NULL;

	if (cl == NULL)
		return;
	cl->push_ms = 0;
	control_answer_later(e->clients, client, reqid, 0, slice_of(NULL, 0), "");
}

/* Samba 4.25 with persistent handles, and ctdb pushrecord. Its generation does not matter: the core pushes in whatever
 * comes next what is not through (core/records/push.c). */
int32_t control_push_record(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct ctdb_push_record p;
	struct record_header h;
	int rc;

	if (r->client == NULL)
		return control_refuse(a, "a client can push records only from its own node");
	if (ctdb_push_record_decode(&c, &p) != 0 || cursor_end(&c) != 0)
		return control_refuse(a, "malformed record");
	h = (struct record_header){ .rsn = p.header.rsn,
				    .dmaster = { p.header.dmaster },
				    .flags = p.header.flags };
	rc = core_push(r->engine->core, p.db_id, p.key, &h, p.value);
	if (rc == 1)
		client_pause_congested(r->client);
	if (rc >= 0)
		return client_holds_key(r, &p) ? 0 : push_await(r, a, p.db_id);
	log_warning("cannot push a record to the other nodes; the client's request is refused | "
		    "db_id=0x%08x error=%s",
		    p.db_id, strerror(-rc));
	return control_refuse(a, "the record is too long, or not in an attached volatile database");
}

/* For good, and on every node: the property is sent to all as an attach is */
static int32_t set_property(struct control_request *r, struct control_answer *a, uint32_t property)
{
	struct core_db_info info;
	int32_t status = control_db_find(r, a, &info);

	if (status != 0)
		return status;
	if (db_flags_replicated(info.flags))
		return control_refuse(a, "database %s is not volatile", info.name);
	return control_attach_property(r, a, &info, property);
}

int32_t control_set_db_readonly(struct control_request *r, struct control_answer *a)
{
	return set_property(r, a, DB_READONLY);
}

int32_t control_set_db_sticky(struct control_request *r, struct control_answer *a)
{
	return set_property(r, a, DB_STICKY);
}

int32_t control_get_db_seqnum(struct control_request *r, struct control_answer *a)
{
	struct core_db_info info;
	int32_t status = control_db_find(r, a, &info);

	/* from memory: in the file a worker may be in the middle of a transaction. Volatile: 0 */
	if (status == 0)
		writer_u64(&a->data, info.content.seq);
	return status;
}

int32_t control_get_db_statistics(struct control_request *r, struct control_answer *a)
{
	struct core_db_info info;
	int32_t status = control_db_find(r, a, &info);

	if (status == 0)
		counters_db_write(r->clients, &info, &a->data);
	return status;
}
