/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * node_clients.c: see the header.
 *
 * It reads that node's own files of Samba's databases. A traverse of the cluster can miss a record that moves, which is
 * likeliest for a file that several clients lock. Only an smbd itself adds or removes its opens, locks and waits, and what
 * it has written stays in its node's file.
 *
 * Pipes have no record in locking.tdb. An open directory counts like a file, because its client may be listing it. Only
 * a handle that watches for changes does not; as a rule, a desktop has some all day.
 */
#include "config.h"
#include "node_clients.h"

#include <errno.h>
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"
#include "tools/common/ask.h"

#define HOLD_MS 500U
#define POLL_MS 5U

/* Finds or adds the client. NULL: it is of no interest */
static struct node_client *client_of(struct node_clients *c, const struct samba_process *p,
				     bool may_add)
{
	struct node_client *client;
	char key[16];

	if (p->pid == 0 || p->pnn != c->pnn)
		return NULL;
	(void)snprintf(key, sizeof(key), "%d", (int)p->pid);
	client = xmlHashLookup(c->by_pid, BAD_CAST key);
	if (client == NULL && may_add && c->n < CLIENTS_MAX) {
		client = c->list[c->n++] = zeroed(1, sizeof(*client));
		client->channel.process = *p;
		if (xmlHashAddEntry(c->by_pid, BAD_CAST key, client) != 0)
			abort();
	}
	return client;
}

static struct node_client *client_examined(struct node_clients *c, const struct samba_process *p)
{
	struct node_client *client = client_of(c, p, !c->only_quiet);

	return client != NULL && (client->is_quiet || !c->only_quiet) ? client : NULL;
}

/* Takes the text */
static void file_add(struct node_client *client, char *text, uint32_t uid)
{
	if (client->n_files == 0)
		client->uid = uid;
	client->files[client->n_files++] = text;
}

static void client_free(struct node_client *client)
{
	for (size_t i = 0; i < client->n_files; i++)
		free(client->files[i]);
	free(client);
}

/* ---- the records ---- */

/* A handle that may delete its directory counts in any case: Samba keeps a delete-on-close in memory */
static bool only_watches(struct node_clients *c, const struct samba_open *open,
			 const struct samba_file *file)
{
	if (open->may_delete || file->is_stream || c->watches.booted_us == 0)
		return false;
	if (c->watches.lists == NULL)
		watches_read(&c->watches, c->o, c->pnn, !c->only_quiet);
	return watches_take(&c->watches, open, file);
}

static void open_note(struct node_clients *c, struct node_client *client, struct slice data,
		      const struct samba_open *open)
{
	struct samba_file file;

	if (samba_file_parse(data, &file) != 0)
		file_add(client, text_copy("an unknown file"), open->uid);
	else if (!only_watches(c, open, &file))
		file_add(client, samba_file_text(&file), open->uid);
}

static int opens_note(void *clients, struct slice key, uint32_t flags, struct slice data)
{
	struct samba_process waiter;
	struct samba_entries opens;
	struct node_client *client;
	struct samba_open open;
	struct samba_lock lock;

	(void)key;
	if (samba_share_modes_parse(flags, data, &lock, &opens) != 0)
		return -EBADMSG;
	while (samba_waiter_next(&lock.waiters, &waiter))
		if ((client = client_examined(clients, &waiter)) != NULL)
			client->is_waiting = true;
	while (samba_open_next(&opens, &open))
		if ((client = client_examined(clients, &open.process)) != NULL &&
		    client->n_files < NODE_CLIENT_FILES)
			open_note(clients, client, lock.data, &open);
	return 0;
}

static int locks_note(void *clients, struct slice key, uint32_t flags, struct slice data)
{
	struct samba_entries ranges;
	struct node_client *client;
	struct samba_range range;

	(void)key;
	if (samba_ranges_parse(flags, data, &ranges) != 0)
		return -EBADMSG;
	while (samba_range_next(&ranges, &range))
		if ((client = client_examined(clients, &range.process)) != NULL)
			client->n_locks++;
	return 0;
}

/* With --gentle, a client that is not kept may be known only by its session. Otherwise that just adds the addresses.
 * The node's own probe logs in every few seconds, and its session lasts for as long as it hangs. */
static int channels_note(void *clients, struct slice key, uint32_t flags, struct slice data)
{
	struct cursor record = cursor_of(data.p, data.len);
	struct samba_channel channel;
	struct node_clients *c = clients;
	struct node_client *client;

	(void)key;
	(void)flags;
	while (samba_channel_next(&record, &channel))
		if ((client = client_of(c, &channel.process,
					is_gentle(c->o) && !channel.is_probe)) != NULL &&
		    !client->is_kept &&
		    client->channel.process.unique_id == channel.process.unique_id)
			client->channel = channel;
	return is_gentle(c->o) ? samba_session_check(data) : 0;
}

/* ---- the engine of that node ---- */

/* NULL: there is no answer */
static json *kept_ask(const struct node_clients *c, struct cotdb *h)
{
	struct cotdb_control ask = { .pnn = c->pnn, .opcode = COTDB_CONTROL_KEPT };
	struct cotdb_reply r;
	json *kept = NULL;

	if (cotdb_control(h, &ask, &r) == 0 && r.status == 0)
		(void)status_parse(r.data, r.len_bytes, &kept);
	return kept;
}

static bool has_held(json *kept)
{
	FOR_EACH_IN (one, field(kept, "list"))
		if (field_is(one, "state", "held"))
			return true;
	return false;
}

static bool kept_read(struct node_clients *c, struct cotdb *h, struct verdict *why)
{
	const uint64_t end_ms = monotonic_ms() + HOLD_MS;
	json *kept;

	while ((kept = kept_ask(c, h)) != NULL && c->only_quiet && has_held(kept) &&
	       monotonic_ms() < end_ms) {
		json_object_put(kept);
		(void)fd_wait(-1, 0, monotonic_ms() + POLL_MS);
	}
	if (kept == NULL)
		return never(why, "its daemon does not answer");
	/* Release 0.6 would take KEPT_HOLD for busy clients too */
	if (field(kept, "idle_ms") == nullptr) {
		json_object_put(kept);
		return never(why, "its daemon is older than release 0.7");
	}
	c->n_kept_connections = field_number(kept, "count", 0);
	if (field_number(kept, "failed_ms_ago", UINT64_MAX) <= monotonic_ms() - c->o->input_ms)
		(void)never(&c->not_kept, "%s", field_text(kept, "failed_why", "?"));
	c->watches.booted_us = field_number(kept, "booted_us", 0);
	FOR_EACH_IN (one, field(kept, "list")) {
		const struct samba_process p = { (int32_t)field_number(one, "pid", 0), c->pnn, 0,
						 0 };
		struct node_client *client = client_of(c, &p, true);

		if (client == NULL)
			continue;
		client->is_kept = true;
		client->is_quiet = field_is(one, "state", "quiet");
		(void)snprintf(client->channel.client, INET6_ADDRSTRLEN, "%s",
			       field_text(one, "client", ""));
		(void)snprintf(client->channel.server, INET6_ADDRSTRLEN, "%s",
			       field_text(one, "address", ""));
	}
	json_object_put(kept);
	return true;
}

/* Samba leaves the entries of a crashed process in its records. A client that is not kept cannot be held, and may open a
 * file at any moment; so with --gentle it always counts. */
static void others_drop(struct node_clients *c, struct cotdb *h)
{
	const size_t n = c->n;
	char key[16];

	c->n = 0;
	for (size_t i = 0; i < n; i++) {
		struct node_client *client = c->list[i];

		if (client->is_kept || ((is_gentle(c->o) || node_client_loses(client)) &&
					ask_process_exists(h, &client->channel.process) != 0)) {
			c->list[c->n++] = client;
			continue;
		}
		(void)snprintf(key, sizeof(key), "%d", (int)client->channel.process.pid);
		(void)xmlHashRemoveEntry(c->by_pid, BAD_CAST key, NULL);
		client_free(client);
	}
}

bool node_clients_read(struct node_clients *c, struct verdict *why)
{
	struct tool t = tool_brief(c->o);
	struct cotdb *h = NULL;
	json *status = NULL;
	bool is_known;

	c->list = zeroed(CLIENTS_MAX, sizeof(struct node_client *));
	c->by_pid = xmlHashCreate(1024);
	if (ask_status(&t, &status) != 0 || ask_connect(&t, &h) != 0)
		is_known = never(why, "cotdb does not answer on this node");
	else
		is_known = kept_read(c, h, why) &&
			   database_read(&t, status, "locking.tdb", c->pnn, opens_note, c, why) &&
			   database_read(&t, status, "brlock.tdb", c->pnn, locks_note, c, why);
	if (is_known && !c->only_quiet)
		is_known = database_read(&t, status, "smbXsrv_session_global.tdb", c->pnn,
					 channels_note, c, why);
	if (is_known)
		others_drop(c, h);
	for (size_t i = 0; i < c->n; i++)
		c->list[i]->uses_node_address =
		    !c->list[i]->is_kept && channel_uses_node_address(&c->list[i]->channel, status);
	cotdb_close(h);
	json_object_put(status);
	return is_known;
}

void node_clients_end(struct node_clients *c)
{
	for (size_t i = 0; i < c->n; i++)
		client_free(c->list[i]);
	free(c->list);
	xmlHashFree(c->by_pid, NULL);
	watches_end(&c->watches);
	*c = (struct node_clients){
		.o = c->o, .pnn = c->pnn, .not_kept = c->not_kept, .watches = c->watches
	};
}

size_t node_clients_change(const struct node_clients *c, enum kept_change change,
			   bool (*is_chosen)(const struct node_client *client))
{
	uint8_t data[sizeof(uint32_t) * (1 + KEPT_CHANGE_MAX)];
	struct writer w = writer_of(data, sizeof(data));
	struct cotdb_control ask = { .pnn = c->pnn,
				     .opcode = COTDB_CONTROL_KEPT_CHANGE,
				     .data = data };
	struct tool t = tool_brief(c->o);
	struct cotdb_reply reply;
	struct cotdb *h = NULL;
	size_t n = 0;

	writer_u32(&w, change);
	for (size_t i = 0; i < c->n && n < KEPT_CHANGE_MAX; i++) {
		if (!c->list[i]->is_kept || (is_chosen != NULL && !is_chosen(c->list[i])))
			continue;
		writer_u32(&w, (uint32_t)c->list[i]->channel.process.pid);
		n++;
	}
	ask.len_bytes = w.len;
	if (n > 0 && ask_connect(&t, &h) == 0)
		(void)cotdb_control(h, &ask, &reply);
	cotdb_close(h);
	return n;
}
