/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * census.c: finds the affected clients in Samba's databases (census.h).
 *
 * smbstatus cannot do this. After an update it may be unable to read the running Samba's records, and then lists nothing
 * and succeeds (main(), source3/utils/status.c). Up to 4.19 it does not print the address that a client has connected to.
 * smbXsrv_open_global.tdb is not needed, so local opens make no difference.
 *
 * Memory grows with the number of clients, not of files.
 */
#include "config.h"
#include "census.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include "lib/text.h"
#include "tools/common/ask.h"
#include "tools/common/service_address.h"
#include "tools/cotdb/top/top.h"

#define NAME_BYTES 200 /* of a share's directory, and of the path below it */

const char *smb_client_node(const struct operation *o, const struct smb_client *client)
{
	const struct cib_node *n = cib_node_of(o->state.cib, client->channel.process.pnn + 1);

	return n != NULL ? n->name : NULL;
}

static bool channel_goes_to(const struct samba_channel *channel, const char *address)
{
	struct service_address server = { 0 };

	memcpy(server.text, channel->server, sizeof(server.text));
	return service_address_is(&server, address);
}

bool channel_uses_node_address(const struct samba_channel *channel, json *status)
{
	FOR_EACH_IN (one, field(status, "addresses"))
		if (channel_goes_to(channel, field_text(one, "address", NULL)))
			return false;
	return channel->server[0] != '\0';
}

/* Finds or adds the client. NULL: it is not listed, and either may_add is false or there are too many */
static struct smb_client *client_of(struct census *c, const struct samba_process *p, bool may_add)
{
	struct smb_client *client;
	char key[48];

	(void)snprintf(key, sizeof(key), "%" PRId32 ":%" PRIu32 ":%" PRIx64, p->pid, p->pnn,
		       p->unique_id);
	client = xmlHashLookup(c->by_process, BAD_CAST key);
	if (client != NULL || !may_add || c->n_clients == CLIENTS_MAX)
		return client;
	client = zeroed(1, sizeof(*client));
	client->channel.process = *p;
	if (xmlHashAddEntry(c->by_process, BAD_CAST key, client) != 0)
		abort();
	c->clients[c->n_clients++] = client;
	return client;
}

/* ---- the records ---- */

static int ranges_count(void *census, struct slice key, uint32_t flags, struct slice data)
{
	struct samba_entries ranges;
	struct samba_range range;

	if (key.len != SAMBA_FILE_ID_BYTES || samba_ranges_parse(flags, data, &ranges) != 0)
		return -EBADMSG;
	while (samba_range_next(&ranges, &range)) {
		struct smb_client *client;
		struct smb_locks *locks;

		if (range.process.pid == 0)
			continue;
		if ((client = client_of(census, &range.process, true)) == NULL)
			return -E2BIG;
		locks = range.is_persistent ? &client->persistent_locks : &client->locks;
		locks->n++;
		memcpy(locks->file_id, key.p, key.len);
	}
	return 0;
}

/* Only a file's sole user can have a write lease. Its actual state is in leases.tdb, which is not read. */
static bool has_one_cacher(struct samba_entries opens)
{
	struct samba_process last = { 0 };
	struct samba_open open;

	while (samba_open_next(&opens, &open)) {
		if (!open.may_cache || open.process.pid == 0)
			continue;
		if (last.pid != 0 && last.unique_id != open.process.unique_id)
			return false;
		last = open.process;
	}
	return true;
}

static bool locks_are_on(const struct smb_locks *locks, struct slice key)
{
	return locks->n > 0 && slice_equal(key, slice_of(locks->file_id, SAMBA_FILE_ID_BYTES));
}

char *samba_file_text(const struct samba_file *file)
{
	char *text = text_format("%.*s/%.*s", NAME_BYTES, file->directory, NAME_BYTES, file->path);

	text_end(text);
	return text;
}

static void file_note(struct smb_locks *locks, struct slice data, uint32_t uid)
{
	struct samba_file file;

	if (locks->file != NULL || samba_file_parse(data, &file) != 0)
		return;
	locks->uid = uid;
	locks->file = samba_file_text(&file);
}

static int opens_count(void *census, struct slice key, uint32_t flags, struct slice data)
{
	struct samba_entries opens;
	struct samba_open open;
	struct samba_lock lock;
	bool is_cacheable;

	if (samba_share_modes_parse(flags, data, &lock, &opens) != 0)
		return -EBADMSG;
	is_cacheable = has_one_cacher(opens);
	while (samba_open_next(&opens, &open)) {
		bool is_cached = is_cacheable && open.may_cache;
		struct smb_client *client;

		if (open.process.pid == 0)
			continue;
		if (open.is_persistent) {
			client = client_of(census, &open.process, false);
			if (client != NULL && locks_are_on(&client->persistent_locks, key))
				file_note(&client->persistent_locks, lock.data, open.uid);
			continue;
		}
		if ((client = client_of(census, &open.process, true)) == NULL)
			return -E2BIG;
		client->n_opens++;
		client->n_cached += is_cached;
		if (client->locks.n > 0 ? locks_are_on(&client->locks, key) : is_cached)
			file_note(&client->locks, lock.data, open.uid);
	}
	return 0;
}

static int channels_note(void *census, struct slice key, uint32_t flags, struct slice data)
{
	struct cursor record = cursor_of(data.p, data.len);
	struct samba_channel channel;
	struct census *c = census;

	(void)key;
	(void)flags;
	while (samba_channel_next(&record, &channel)) {
		struct smb_client *client = client_of(c, &channel.process, false);

		if (client == NULL || client->is_affected)
			continue;
		client->channel = channel;
		FOR_EACH_IN (address, c->addresses)
			client->is_affected |=
			    channel_goes_to(&channel, json_object_get_string(address));
	}
	return 0;
}

/* ---- the cluster ---- */

static const char *error_text(int error)
{
	return error == -EBADMSG     ? "a record has an unknown format"
	       : error == -E2BIG     ? "there are too many clients"
	       : error == -ETIMEDOUT ? "it takes too long"
	       : error == -ENOENT    ? "it is not a clustered database"
				     : "a node does not answer";
}

struct visitor {
	record_visit *visit;
	void *arg;
};

static int marker_skip(void *visitor, struct slice key, uint32_t flags, struct slice data)
{
	const struct visitor *v = visitor;

	return samba_key_is_marker(key) ? 0 : v->visit(v->arg, key, flags, data);
}

bool database_read(const struct tool *t, json *status, const char *name, uint32_t pnn,
		   record_visit *visit, void *arg, struct verdict *why)
{
	const char *id = field_text(database_find(status, "name", name), "db_id", NULL);
	int rc = id == NULL
		     ? -ENOENT
		     : ask_records(t->client_socket, (uint32_t)strtoul(id, NULL, 16), pnn,
				   t->deadline_ms, marker_skip, &(struct visitor){ visit, arg });

	return rc == 0 || never(why, "cannot read %s: %s", name, error_text(rc));
}

/* Each database adds to what the previous ones have shown. Sessions come last, so that no new client lacks its own. */
static bool databases_read(const struct tool *t, struct census *c, struct verdict *why)
{
	static const struct {
		const char *name;
		record_visit *visit;
	} databases[] = { { "brlock.tdb", ranges_count },
			  { "locking.tdb", opens_count },
			  { "smbXsrv_session_global.tdb", channels_note } };

	for (size_t i = 0; i < sizeof(databases) / sizeof(databases[0]); i++)
		if (!database_read(t, c->status, databases[i].name, ASK_ALL_NODES,
				   databases[i].visit, c, why))
			return false;
	return true;
}

/* A client whose address is unknown counts as affected. Samba leaves the entries of a crashed process in its records. */
static bool clients_select(const struct operation *o, struct tool *t, struct census *c,
			   struct verdict *why)
{
	struct cotdb *h = NULL;
	int rc = ask_connect(t, &h);

	for (size_t i = 0; i < c->n_clients && rc >= 0; i++) {
		struct smb_client *client = c->clients[i];

		client->is_affected |= (c->nodes == NULL && c->addresses == NULL) ||
				       list_has(c->nodes, smb_client_node(o, client)) ||
				       (c->addresses != NULL && client->channel.server[0] == '\0');
		if (!client->is_affected)
			continue;
		cotdb_set_timeout(h, (int)tool_left_ms(t));
		rc = tool_left_ms(t) > 0 ? ask_process_exists(h, &client->channel.process)
					 : -ETIMEDOUT;
		client->is_affected = rc != 0;
	}
	cotdb_close(h);
	return rc >= 0 || never(why, "cannot check smbd's processes: %s", strerror(-rc));
}

bool census_take(const struct operation *o, struct census *c, struct verdict *why)
{
	bool is_known;
	struct tool brief = tool_brief(o);

	c->clients = zeroed(CLIENTS_MAX, sizeof(struct smb_client *));
	c->by_process = xmlHashCreate(1024);
	if (ask_status(&brief, &c->status) != 0 || !field_bool(c->status, "is_active", false))
		is_known = never(why, "cotdb is not active on this node");
	else
		is_known = databases_read(&brief, c, why) && clients_select(o, &brief, c, why);
	return is_known;
}

void census_end(struct census *c)
{
	for (size_t i = 0; i < c->n_clients; i++) {
		free(c->clients[i]->locks.file);
		free(c->clients[i]->persistent_locks.file);
		free(c->clients[i]);
	}
	json_object_put(c->status);
	free(c->clients);
	xmlHashFree(c->by_process, NULL);
}
