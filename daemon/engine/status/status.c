/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * status.c: all that this node knows about itself and the cluster, as JSON: the answer to control
 * COTDB_CONTROL_STATUS, and what `cotdb status --output-as=json` prints. Members are only ever
 * added; "format" grows when the meaning of one changes. Times that end in _ms are durations. The
 * counters and gauges of lib/number.def are not repeated here.
 *
 *  { "format": 1, "version": "0.1.0", "is_replaced": false (the engine's file, as by an upgrade),
 *    "node": { "pnn": 0, "nodeid": 1, "name": "node1", "pid": 123, "boot_id": "0123456789abcdef",
 *              "start_time": 1790000000, "uptime_ms": 5000 },
 *    "view": "out" | "gather" | "gated" | "active",
 *    "is_active": true, "was_active": true, "is_frozen": false, "is_recovering": false,
 *    "is_stopping": false,
 *    "reason": "none", "sentence": "active", "text": "", "waiting_ms": 0,
 *       (reason.def: why it is not active; text: which node or what it waits for; waiting_ms: for how
 *        long, 0 when active)
 *    "doubt": { "node": "node3", "pnn": 2, "for_ms": 4000, "records": 1204 (at most; missing: not counted yet) },
 *       (that node is lost and not fenced yet, and this one serves all but its records and commits, even if
 *        is_active is false; otherwise null)
 *    "draining": { "state": "off" | "draining" | "drained" (nothing was found that this node owns) |
 *                  "leaving" (the daemon is being stopped), "for_ms": 0 },
 *    "active_ms": 1000,                        (without a break, whatever the generations; 0 when not active)
 *    "generation": 17,
 *    "leader": { "pnn": 0, "name": "node1" },  (null: none is known)
 *    "gates": [ { "name": "quorum" | "fencing" | "link" | "recovery-lock" | "topology" | "data", "is_open": true,
 *                 "reason": "none", "sentence": "active", "text": "", "waiting_ms": 0 }, ... ],
 *    "recovery_lock": { "path": "/clusterfs/.cotdb.lock" (the option, of any backend; null: none),
 *                       "is_held_here": true, "timeout_ms": 5000, HELPER,
 *                       "test": { "result": "pending" | "refused" | "granted" | "error" | "timeout",
 *                                 "latency_us": 90, "text": "" } (of the last RECLOCK_TRY; null: none) },
 *    "pacemaker": { "is_connected": true, HELPER },
 *       (HELPER: "is_alive": true, "pid": 124, "restarts": 0, "waiting_ms": 0, "latency_us": 90,
 *        "text": "")
 *    "allow_unfenced": false, "keep_connections": false, (options)
 *    "encrypt": true, (the option; but false where its default cannot encrypt, which a warning then explains)
 *    "realtime": { "state": "on" (or "off", "busy", "corosync", "refused"), "text": "real-time" }, (realtime.h)
 *    "options": { "recovery_lock": "/clusterfs/.cotdb.lock", "port": "4379", ... },
 *       (all of options.def that are in force, as they were given or as their default is written; for another
 *        node, encrypt only if it was given)
 *    "timeouts_ms": { "state_timeout": 15000, ... }, (in force: some follow corosync's token)
 *    "corosync": { "is_quorate": true, "is_encrypted": true, "has_two_node": false,
 *                  "has_auto_tie_breaker": false, "token_ms": 1000, "consensus_ms": 1200,
 *                  "queued_messages": 0, "undelivered_ms": 0 (since this node sent what is not back yet) },
 *    "warnings": [ "a sentence", ... ],
 *    "space": [ { "option": "volatile_dir" | "persistent_dir" | "state_dir" | "log_file", "folder": "/run/...",
 *                 "state": "enough" | "low" | "short", "size_bytes": 0, "free_bytes": 0, "needed_bytes": 0,
 *                 "free_inodes": 0 (missing: no limit) }, ... ],
 *    "floors": { ... },                        (status_floors.c)
 *    "persistent_dir": "...", "copies": [ ... ],   (status_saved_files.c)
 *    "nodes": [ { "pnn": 0, "nodeid": 1, "name": "node1", "address": "192.0.2.1", "is_self": true,
 *                 "state": "absent" | "member" | "kept-out" | "active", "reason": "none",
 *                 "sentence": "active", "boot_id": "...", "is_connected": true,
 *                 "transport": "tcp" | "cpg" (null: none),
 *                 "is_fencing_pending": false, "is_draining": false, "queued_bytes": 0,
 *                 "fencing_veto": { "name": "maintenance-mode", "text": "..." } (null: none, or not pending),
 *                 "is_standby": false, "is_kept_off": false (the CIB never lets cotdb run there),
 *                 "silent_ms": 0 (active: for which it has acknowledged nothing; absent: since it last did; 0: it
 *                 does, or never has), "corosync_links_down": [ 1, ... ] (only if it has several),
 *                 "tells_addresses": true (it has said which addresses it has) }, ... ],
 *    "addresses": [ { "address": "192.0.2.10", "resource": "p_ip1" (null: only service_addresses names it),
 *                     "node": { "pnn": 0, "name": "node1" } (that has it; null: no node reports it),
 *                     "interface": "eth0" (there; null), "also_on": null (or another node that has it, which
 *                     should not be), "connections": 0 (of clients, on all nodes),
 *                     "move_keeps": false (they would stay through a move), "move_resets_because": "..." (or null),
 *                     "kept_on": [ { "pnn": 1, "name": "node2", "connections": 3 }, ... ] (those of them that other
 *                     nodes serve), "forward_error": null (or why this node can neither keep nor forward any),
 *                     "no_link_on": [ { "pnn": 1, "name": "node2", "interface": "eth0" }, ... ] (nodes that have
 *                     no link for it, or have had it back for less than 5 s), "promote_error": null (or why this
 *                     node, which has it, cannot turn promote_secondaries on) }, ... ],
 *    "not_serving": [ { "pnn": 1, "name": "node2", "why": "/clusterfs does not answer", "has_fault": true (false: it
 *                       has ended, and the node is about to take them again) }, ... ],
 *       (the nodes that have given up their addresses: addresses/address_serving.c)
 *    "databases": [ { "name": "locking.tdb", "db_id": "0x7132c184",
 *                     "type": "volatile" | "persistent" | "replicated",
 *                     "path": "/run/cotdb/volatile/locking.tdb.0" (null: not open yet),
 *                     persistent and replicated ones: "state": "ok" | "fetching" (from another node)
 *                     | "lost" | "damaged" (no node has a good copy), "seqnum": 7,
 *                     "commit_generation": 17, "file_bytes": 409600 }, ... (the first ones, in 512 KiB) ],
 *    "databases_count": 12,                    (of all)
 *    "clients": { "count": 2, "attaching": 0, "list": [ { "pid": 300, "client": 1048577,
 *                 "age_ms": 900, "packets_in": 7, "packets_out": 7, "queued_bytes": 0,
 *                 "paused": [ "congested" | "output" | "held" | "peer", ... ],
 *                 "tcp": [ "192.0.2.77:40000 192.0.2.1:445", ... (4 at most) ] }, ... (256 at most)
 * ] },
 *    "processes": [ { "program": "cotdbd" | "cotdb-engine" | "cotdb-reclock" | "cotdb-pacemaker" | "cotdb-tdb-worker"
 *                                | "cotdb-floors" | "cotdb-watch" | "cotdb-forward"
 *                     | "smbd" | "winbindd" (the main process), "pid": 122, "age_ms": 5000,
 *                     "is_suspended": false (by a signal), "is_restarted": false (after a failure) }, ... ],
 *    "samba": { "version": "4.22.4" (null: ocf:cotdb:smbd has not started it), "connections": 2 (of SMB clients),
 *               "databases": [ "locking.tdb", ... ] (that smbd's main process has attached),
 *               "recent_crashes": 0 (of that process's children, within the last hour) },
 *    "waiting": { "calls": 0, "waited_ms": 0 (of the oldest), "kept": 0 (clients whose calls wait for
 *                 the first view), "limit_ms": 0 (calls have no time limit),
 *                 "processes": 0 (that wait by themselves, inside libtdb),
 *                 "list": [ what has lasted for some seconds: waits.c ], "more": 0 (that it has no room
 *                 for) },
 *    "refused": [ { "control": "STOP_NODE", "command": "stop" (of ctdb; null: none), "text": "why",
 *                   "disconnected": "attach-lost" (the row of answer.def; null: it got an error),
 *                   "ago_ms": 5000, "times": 1, "pnn": 0 (the node that was asked), "client_pnn": 0 (whose
 *                   client asked), "pid": 300 (0: not of this node), "program": "ctdb" (null: not known) },
 *                 ... (the last ones of an hour, 16 at most) ],
 *    "events": { "node-joined": 3, ... (how many of each row of lib/event.def this node has recorded) },
 *    "recovery": { "phase": "out" | "gather" | "gates" | "activation" | "sweep" | "adoption"
 *                  | "content" | "over" (enum core_phase),
 *                  "is_over": true, "generation": 17 (that it has led to, 0: none yet),
 *                  "since_ms": 0 (that it has been going on; when over, since its sweeps' end),
 *                  "restarts": 0 (by new views before it was over),
 *                  "times": { "gather_ms": 1, "fencing_ms": 0, "activation_ms": 2, "sweep_ms": 9,
 *                             "total_ms": 12 }
 *                     (until all states were in; from then on until no departed node was waited for,
 *                      until it was active, until all were swept; null: not yet),
 *                  "waits_for": [ { "pnn": 1, "name": "node2",
 *                                   "what": "state" | "acceptance" | "report" }, ... ],
 *                  "reported": [ { "pnn": 0, "name": "node1" }, ... ],
 *                  "chains": 1200012, "chains_done": 1200012, "orphans": 0,
 *                  "sending": 0 (transfers to other nodes) } }
 */
#include "daemon/engine/controls/control_handlers.h"

#include <errno.h>
#include <time.h>
#include <unistd.h>
#include "config.h"
#include "daemon/common/journal.h"
#include "daemon/common/log_queue.h"
#include "daemon/engine/controls/refusals.h"
#include "status_json.h"

static json *node_json(const struct engine *e)
{
	json *to = json_object_new_object();
	int64_t start = e->start_time_us / 1000000;
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	add_number(to, "pnn", e->pnn);
	add_number(to, "nodeid", e->pnn + 1);
	add_text(to, "name", e->node_name);
	add_number(to, "pid", (uint64_t)getpid());
	add_boot_id(to, e->boot_id);
	add_number(to, "start_time", (uint64_t)start);
	int64_t up_ms = now.tv_sec * 1000 + now.tv_nsec / 1000000 - e->start_time_us / 1000;
	add_number(to, "uptime_ms", up_ms > 0 ? (uint64_t)up_ms : 0);
	add_number(to, "dropped_log_lines", log_queue_dropped());
	return to;
}

static void add_view(json *to, const struct clients *s, const struct core_status *c,
		     uint64_t now_ms)
{
	static const char *const view[] = {
		[CORE_VIEW_OUT] = "out",
		[CORE_VIEW_GATHER] = "gather",
		[CORE_VIEW_GATED] = "gated",
		[CORE_VIEW_ACTIVE] = "active",
	};

	add_text(to, "view", view[c->view]);
	add_bool(to, "is_active", c->is_active);
	add_bool(to, "was_active", s->was_active);
	add_bool(to, "is_frozen", c->is_frozen);
	add_bool(to, "is_recovering", c->is_recovering);
	add_bool(to, "is_stopping", s->engine->is_stopping);
	add_reason(to, c->reason);
	add_text(to, "text", c->text);
	add_number(to, "waiting_ms", c->is_active ? 0 : ms_since(now_ms, c->since_ms));
	add_number(to, "active_ms", c->is_active ? ms_since(now_ms, c->since_ms) : 0);
	add_number(to, "generation", c->generation);
}

static json *doubt_json(const struct engine *e, const struct core_doubt *d, uint64_t now_ms)
{
	struct core_node_status n;

	if (!d->is_serving)
		return NULL;
	json *to = json_object_new_object();
	for (size_t i = 0; core_node_status(e->core, i, &n) == 0; i++)
		if (n.pnn.v == d->lost.v)
			add_text(to, "node", n.name[0] != '\0' ? n.name : NULL);
	add_number(to, "pnn", d->lost.v);
	add_number(to, "for_ms", ms_since(now_ms, d->since_ms));
	if (d->is_counted)
		add_number(to, "records", d->records);
	return to;
}

static json *draining_json(const struct core_status *c, uint64_t now_ms)
{
	static const char *const state[] = {
		[CORE_DRAIN_OFF] = "off",
		[CORE_DRAIN_DRAINING] = "draining",
		[CORE_DRAIN_DRAINED] = "drained",
		[CORE_DRAIN_LEAVING] = "leaving",
	};
	json *to = json_object_new_object();

	add_text(to, "state", state[c->drain]);
	add_number(to, "for_ms", ms_since(now_ms, c->drain_since_ms));
	return to;
}

static json *leader_json(struct engine *e, uint32_t pnn)
{
	if (pnn == CORE_UNKNOWN_PNN)
		return NULL;
	json *to = json_object_new_object();
	add_number(to, "pnn", pnn);
	add_node_name(to, e->core, pnn);
	return to;
}

static json *gates_json(const struct core_status *c, uint64_t now_ms)
{
	static const char *const name[CORE_GATE_COUNT] = {
		[CORE_GATE_QUORUM] = "quorum",	   [CORE_GATE_FENCING] = "fencing",
		[CORE_GATE_LINK] = "link",	   [CORE_GATE_LOCK] = "recovery-lock",
		[CORE_GATE_TOPOLOGY] = "topology", [CORE_GATE_DATA] = "data",
	};
	json *list = json_object_new_array();

	for (size_t i = 0; i < CORE_GATE_COUNT; i++) {
		const struct core_gate_status *g = &c->gate[i];
		json *one = json_object_new_object();
		add_text(one, "name", name[i]);
		add_bool(one, "is_open", g->is_open);
		add_reason(one, g->is_open ? REASON_NONE : g->reason);
		add_text(one, "text", g->text);
		add_number(one, "waiting_ms", g->is_open ? 0 : ms_since(now_ms, g->since_ms));
		json_object_array_add(list, one);
	}
	return list;
}

static json *event_counts_json(void)
{
	json *to = json_object_new_object();

	for (enum event_kind kind = 0; kind < EVENT_KINDS; kind++)
		add_number(to, event_rows[kind].name, journal_count(kind));
	return to;
}

/* -ENOMEM, or -ENOSPC if the text does not fit */
static int status_json(struct clients *s, bool is_for_peer, struct writer *w)
{
	struct engine *e = s->engine;
	json *to = json_object_new_object();
	uint64_t now_ms = monotonic_ms();
	struct core_status c;

	core_status(e->core, &c);
	add_number(to, "format", 1);
	add_text(to, "version", PACKAGE_VERSION);
	add_bool(to, "is_replaced", status_is_replaced());
	json_object_object_add(to, "node", node_json(e));
	add_view(to, s, &c, now_ms);
	json_object_object_add(to, "doubt", doubt_json(e, &c.doubt, now_ms));
	json_object_object_add(to, "draining", draining_json(&c, now_ms));
	json_object_object_add(to, "leader", leader_json(e, s->leader));
	json_object_object_add(to, "gates", gates_json(&c, now_ms));
	json_object_object_add(to, "recovery_lock", status_lock_json(e, &c));
	json_object_object_add(to, "pacemaker", status_pacemaker_json(e));
	add_bool(to, "allow_unfenced", e->options->number[OPTION_allow_unfenced] != 0);
	add_bool(to, "keep_connections", e->options->number[OPTION_keep_connections] != 0);
	add_bool(to, "encrypt", status_is_encrypted(e));
	json_object_object_add(to, "realtime", status_realtime_json());
	json_object_object_add(to, "options", status_options_json(e, is_for_peer));
	json_object_object_add(to, "timeouts_ms", status_timeouts_json(e));
	json_object_object_add(to, "corosync", status_corosync_json(e));
	json_object_object_add(to, "warnings", status_warnings_json(e));
	json_object_object_add(to, "space", status_space_json(e));
	json_object_object_add(to, "floors", status_floors_json(e, now_ms));
	status_kept_add(to, e);
	json_object_object_add(to, "nodes", status_nodes_json(e));
	json_object_object_add(to, "addresses", status_addresses_json(e));
	json_object_object_add(to, "not_serving", status_not_serving_json(e));
	status_databases_add(to, e);
	json_object_object_add(to, "clients", status_clients_json(s, now_ms));
	json_object_object_add(to, "processes", status_processes_json(s));
	json_object_object_add(to, "samba", status_samba_json(s));
	json_object_object_add(to, "waiting", status_waiting_json(s, now_ms));
	json_object_object_add(to, "refused", refusals_json(s, now_ms));
	json_object_object_add(to, "events", event_counts_json());
	json_object_object_add(to, "recovery", status_recovery_json(e, &c, now_ms));
	status_numbers_add(to, e, &c);
	const char *text = json_object_to_json_string_ext(to, JSON_STYLE);
	int rc = text ? 0 : -ENOMEM;
	if (text)
		ctdb_text_encode(w, text);
	json_object_put(to);
	return rc ? rc : w->failed ? -ENOSPC : 0;
}

int32_t control_status(struct control_request *r, struct control_answer *a)
{
	int rc = status_json(r->clients, r->client == NULL, &a->data);

	return rc == 0 ? 0 : control_refuse(a, "cannot report the status: %s", strerror(-rc));
}
