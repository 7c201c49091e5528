/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * clients.c: says whom planned work will hurt. cotdb(8) describes the report's "clients".
 *
 * A client with a write lease grants byte-range locks by itself, and sends them to smbd only when the lease is broken
 * (can_cache_brlcks in Linux's cifs_lock_add_if()). So clients that may have such locks are named too.
 */
#include "config.h"
#include "census.h"

#include <inttypes.h>
#include <pwd.h>
#include <stdlib.h>
#include "tools/common/run.h"
#include "tools/cotdb/top/top.h"

#define USERS_MS 2000U

/* ---- the report ---- */

/* Runs in a child, because NSS may wait for a domain controller. */
static int users_print(const void *list)
{
	json *names = json_object_new_object();

	FOR_EACH_IN (one, (json *)(uintptr_t)list) {
		const char *uid = field_text(one, "uid", NULL);
		const struct passwd *user =
		    uid != NULL ? getpwuid((uid_t)field_number(one, "uid", 0)) : NULL;

		if (user != NULL)
			add_text(names, uid, user->pw_name);
	}
	return puts(json_object_to_json_string(names)) < 0;
}

void users_add(json *list)
{
	struct run r = run_function(users_print, list, USERS_MS);
	json *names = r.output != NULL ? json_tokener_parse(r.output) : NULL;

	FOR_EACH_IN (one, list)
		add_text(one, "user", field_text(names, field_text(one, "uid", "none"), NULL));
	json_object_put(names);
	free(r.output);
}

static void client_add(const struct operation *o, const struct smb_client *client,
		       const struct smb_locks *locks, json *list)
{
	const struct samba_channel *channel = &client->channel;
	json *to = list_add_object(list);

	add_text(to, "client", channel->client[0] != '\0' ? channel->client : NULL);
	add_text(to, "address", channel->server[0] != '\0' ? channel->server : NULL);
	add_text(to, "node", smb_client_node(o, client));
	add_number(to, "pid", (uint64_t)channel->process.pid);
	add_number(to, "open_files", client->n_opens);
	add_number(to, "locks", locks->n);
	add_text(to, "file", locks->file);
	json_object_object_add(to, "uid",
			       locks->file != NULL ? json_object_new_uint64(locks->uid) : NULL);
}

/* Clients with the most locks come first. */
static int client_compare(const void *a, const void *b)
{
	const struct smb_client *x = *(struct smb_client *const *)a,
				*y = *(struct smb_client *const *)b;

	if (x->locks.n != y->locks.n)
		return x->locks.n > y->locks.n ? -1 : 1;
	return strcmp(x->channel.client, y->channel.client);
}

static void census_report(const struct operation *o, const struct census *c, json *to)
{
	uint64_t n = 0, n_locking = 0, n_caching = 0, n_fixed = 0, n_persistent = 0;
	json *list = add_list(to, "list"), *persistent = add_list(to, "persistent_list");

	qsort(c->clients, c->n_clients, sizeof(struct smb_client *), client_compare);
	for (size_t i = 0; i < c->n_clients; i++) {
		const struct smb_client *client = c->clients[i];

		if (client->is_affected && client->persistent_locks.n > 0 &&
		    n_persistent++ < LISTED_MAX)
			client_add(o, client, &client->persistent_locks, persistent);
		if (!client->is_affected || client->n_opens + client->locks.n == 0)
			continue;
		n++;
		n_locking += client->locks.n > 0;
		n_caching += client->locks.n == 0 && client->n_cached > 0;
		n_fixed += channel_uses_node_address(&client->channel, c->status);
		if (client->locks.n + client->n_cached > 0 &&
		    json_object_array_length(list) < LISTED_MAX)
			client_add(o, client, &client->locks, list);
	}
	if (n_locking + n_caching > 0)
		users_add(list);
	if (n_persistent > 0)
		users_add(persistent);
	add_number(to, "with_open_files", n);
	add_number(to, "with_locks", n_locking);
	add_number(to, "may_cache_locks", n_caching);
	add_number(to, "with_persistent_locks", n_persistent);
	add_number(to, "on_node_addresses", n_fixed);
}

/* ---- the text ---- */

static void client_describe(json *client, json *lines)
{
	uint64_t n = field_number(client, "locks", 0);
	char *locks = n == 0   ? text_copy("may have cached locks, such as")
		      : n == 1 ? text_copy("1 lock")
			       : text_format("%" PRIu64 " locks, such as", n);

	list_add_text(lines, "  %s (user %s) at %s (%s, pid %s): %s on %s",
		      field_text(client, "client", "a client"),
		      field_text(client, "user", field_text(client, "uid", "unknown")),
		      field_text(client, "address", "an unknown address"),
		      field_text(client, "node", "?"), field_text(client, "pid", "?"), locks,
		      field_text(client, "file", "an unknown file"));
	free(locks);
}

json *clients_describe(json *clients)
{
	uint64_t n = field_number(clients, "with_open_files", 0),
		 n_locking = field_number(clients, "with_locks", 0);
	uint64_t n_named = n_locking + field_number(clients, "may_cache_locks", 0);
	uint64_t n_fixed = field_number(clients, "on_node_addresses", 0);
	uint64_t n_persistent = field_number(clients, "with_persistent_locks", 0);
	json *lines = json_object_new_array();

	if (field(clients, "unknown") != NULL)
		list_add_text(lines,
			      "It is unknown which SMB clients have open files or locks: %s.",
			      field_text(clients, "unknown", ""));
	else if (n == 0)
		list_add_text(lines,
			      "No affected SMB client has open files that are not persistent.");
	else
		list_add_text(
		    lines,
		    "%" PRIu64
		    " affected SMB %s open files that are not persistent, and may lose them%s",
		    n, n == 1 ? "client has" : "clients have",
		    n_named > 0 ? ". Locks at risk:" : ". Samba knows of no locks.");
	for (size_t i = 0; i < n_named && i < PRINTED_MAX; i++)
		client_describe(field_at(clients, "list", i), lines);
	if (n_named > PRINTED_MAX)
		list_add_text(lines,
			      "  and %" PRIu64 " more, of which %" PRIu64
			      " with known locks; --json lists up to %u",
			      n_named - PRINTED_MAX,
			      n_locking > PRINTED_MAX ? n_locking - PRINTED_MAX : 0, LISTED_MAX);
	if (n_persistent > 0)
		list_add_text(lines,
			      "%" PRIu64
			      " affected %s locks on persistent handles, which can be lost if a "
			      "file is shared or the client is Linux:",
			      n_persistent, n_persistent == 1 ? "client has" : "clients have");
	for (size_t i = 0; i < n_persistent && i < PRINTED_MAX; i++)
		client_describe(field_at(clients, "persistent_list", i), lines);
	if (n_persistent > PRINTED_MAX)
		list_add_text(lines, "  and %" PRIu64 " more; --json lists up to %u",
			      n_persistent - PRINTED_MAX, LISTED_MAX);
	if (n_fixed > 0)
		list_add_text(
		    lines,
		    "%" PRIu64
		    " %s a node's own address, and cannot reconnect until that node is back.",
		    n_fixed, n_fixed == 1 ? "client uses" : "clients use");
	if (field_bool(clients, "pauses_nfs", false))
		list_add_text(lines, NFS_PAUSE);
	return lines;
}

void clients_report(struct operation *o, json *nodes, json *addresses)
{
	struct census c = { .nodes = nodes, .addresses = addresses };
	json *clients = json_object_new_object(), *lines;
	struct verdict v;
	bool is_known = census_take(o, &c, &v);

	add_text(clients, "unknown", is_known ? NULL : v.why);
	add_bool(clients, "pauses_nfs", nfs_runs_with(o, nodes, addresses));
	if (is_known)
		census_report(o, &c, clients);
	census_end(&c);
	json_object_object_add(o->report, "clients", clients);
	lines = clients_describe(clients);
	FOR_EACH_IN (line, lines)
		say(o, "%s", json_object_get_string(line));
	json_object_put(lines);
}

void clients_report_forecast(struct operation *o, const struct transition *f)
{
	json *nodes = json_object_new_array(), *addresses = json_object_new_array();

	FOR_EACH_PRIMITIVE (p, o->state.cib) {
		if (cib_is_address(p) && will_stop(&o->state, f, p))
			list_add_text(addresses, "%s", address_of(p));
		FOR_EACH_MEMBER_NODE (n, o->state.cib) {
			if (cib_is_smbd(p) && transition_has(f, "stop", p->id, n->name))
				list_add_text(nodes, "%s", n->name);
		}
	}
	clients_report(o, nodes, addresses);
	json_object_put(addresses);
	json_object_put(nodes);
}

void keeping_remarks_print(struct operation *o)
{
	FOR_EACH_NODE (n, cluster_state_picture(o)) {
		FOR_EACH_IN (finding, field(n->serving, "findings")) {
			if (field_is(finding, "rule", "cannot-keep") &&
			    field_is(finding, "severity", "info")) {
				say(o, "Note: %s.", field_text(finding, "text", "?"));
				return;
			}
		}
	}
}
