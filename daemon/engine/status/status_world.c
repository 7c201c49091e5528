/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_world.c: what the engine depends on: its helpers, Pacemaker, corosync; and warnings about them, for
 * status.c */
#include "daemon/engine/children/helpers.h"
#include "daemon/engine/clients/client_private.h"
#include "daemon/engine/cluster/cluster.h"
#include "daemon/engine/space.h"
#include "daemon/engine/transport/transport.h"
#include "status_json.h"

static void add_helper(json *to, const struct helper_status *h)
{
	add_bool(to, "is_alive", h->is_alive);
	add_number(to, "pid", h->pid);
	add_number(to, "restarts", h->restarts);
	add_number(to, "waiting_ms", h->waiting_ms);
	add_number(to, "latency_us", h->last_latency_us);
	add_text(to, "text", h->text);
}

static json *lock_test_json(const struct reclock_test *test)
{
	static const char *const results[] = {
		[CORE_RECLOCK_HELD] = "granted",    [CORE_RECLOCK_REFUSED] = "refused",
		[CORE_RECLOCK_ERROR] = "error",	    [CORE_RECLOCK_NOT_EMPTY] = "error",
		[CORE_RECLOCK_TIMEOUT] = "timeout", [CORE_RECLOCK_DOWN] = "error",
	};
	json *to;

	if (!test->is_pending && !test->has_result)
		return NULL;
	to = json_object_new_object();
	add_text(to, "result", test->is_pending ? "pending" : results[test->result]);
	add_number(to, "latency_us", test->latency_us);
	add_text(to, "text", test->text);
	return to;
}

json *status_lock_json(struct engine *e, const struct core_status *c)
{
	const char *path = e->options->text[OPTION_recovery_lock];
	json *to = json_object_new_object();
	struct helper_status h = { 0 };

	helpers_reclock_status(e, &h);
	add_text(to, "path", path[0] ? path : NULL);
	add_bool(to, "is_held_here", c->has_lock_held);
	add_number(to, "timeout_ms", e->options->number[OPTION_lock_timeout]);
	json_object_object_add(to, "test", lock_test_json(&h.test));
	add_helper(to, &h);
	return to;
}

json *status_pacemaker_json(struct engine *e)
{
	json *to = json_object_new_object();
	struct helper_status h = { 0 };

	helpers_pacemaker_status(e, &h);
	add_bool(to, "is_connected", h.is_connected);
	add_helper(to, &h);
	return to;
}

/* Another node is not sent the default of encrypt. Release 0.7 has the opposite one, and its check and health would report
 * that a parameter is not in force. */
json *status_options_json(const struct engine *e, bool is_for_peer)
{
	json *to = json_object_new_object();

	for (size_t i = 0; i < OPTION_COUNT_OF; i++)
		if (i != OPTION_encrypt || e->options->is_set[i] || !is_for_peer)
			add_text(to, option_table[i].name, e->options->text[i]);
	return to;
}

static const char *exposure_of(const struct engine *e)
{
	const struct transport_ops *ops = e->transport_ops;

	return ops != NULL && ops->exposure != NULL ? ops->exposure(e) : nullptr;
}

bool status_is_encrypted(const struct engine *e)
{
	return e->options->number[OPTION_encrypt] != 0 && exposure_of(e) == NULL;
}

/* The timeouts in force: some follow corosync's token (cluster/times.h) */
json *status_timeouts_json(const struct engine *e)
{
	json *to = json_object_new_object();

	for (size_t i = 0; i < OPTION_COUNT_OF; i++)
		if (option_table[i].type == OPTION_MS)
			add_number(to, option_table[i].name, e->options->number[i]);
	return to;
}

json *status_corosync_json(struct engine *e)
{
	const struct cluster_settings *c = cluster_settings(e);
	json *to = json_object_new_object();

	add_bool(to, "is_quorate", cluster_is_quorate(e));
	add_bool(to, "is_encrypted", c->is_encrypted);
	add_bool(to, "has_two_node", c->has_two_node);
	add_bool(to, "has_auto_tie_breaker", c->has_auto_tie_breaker);
	add_number(to, "token_ms", c->token_ms);
	add_number(to, "consensus_ms", c->consensus_ms);
	add_number(to, "queued_messages", cluster_queued(e));
	add_number(to, "undelivered_ms", cluster_undelivered_ms(e));
	return to;
}

/* Warnings that no field shows. `cotdb status` adds what the rules of `cotdb health` find in the fields. */
json *status_warnings_json(struct engine *e)
{
	json *list = json_object_new_array();
	const char *exposure = exposure_of(e);

	if (exposure != NULL)
		json_object_array_add(list, json_object_new_string(exposure));
	if (!cluster_settings(e)->is_encrypted)
		json_object_array_add(
		    list,
		    json_object_new_string(
			"corosync traffic is not encrypted: the keys that authenticate the nodes "
			"are sent in clear text; cotdb check says how to turn encryption on"));
	if (e->options->number[OPTION_allow_unfenced])
		json_object_array_add(
		    list, json_object_new_string("allow_unfenced is on: lost nodes are treated as "
						 "fenced, so records may be lost or duplicated"));
	if (e->options->text[OPTION_recovery_lock][0] == '\0' && !e->is_active_passive)
		json_object_array_add(
		    list, json_object_new_string(
			      "no recovery lock is configured: a node that does not share the "
			      "cluster filesystem can join unnoticed; set recovery_lock"));
	if (space_is_short(e))
		json_object_array_add(
		    list,
		    json_object_new_string("this node cannot store more data; it stays active only "
					   "because no other active node can take over"));
	if (e->clients->refused_elsewhere > 0)
		json_object_array_add(
		    list,
		    json_object_new_string("Samba processes were refused because they are not in "
					   "cotdbd's pid namespace; run both in the same one"));
	return list;
}
