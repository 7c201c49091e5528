/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * engine.c: cotdb-engine, the process that serves. It starts its parts, runs one loop, and hands
 * the world's events to the core, which does the thinking.
 *
 * Every handler ends with engine_after_event(): what the core has queued for peers and clients is
 * written at once, in as few system calls as possible. The timer for the core's next deadline is only ever
 * moved to an earlier time; one that runs too early just finds nothing to do.
 */
#include "engine.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium/core.h>
#include <sodium/randombytes.h>
#include <sodium/utils.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include "daemon/engine/addresses/addresses.h"
#include "daemon/engine/clients/client.h"
#include "daemon/engine/cluster/cluster.h"
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "daemon/common/options_reload.h"
#include "lib/reclock_spec.h"
#include "daemon/engine/controls/tunable.h"
#include "daemon/engine/events/events.h"
#include "engine_ops.h"
#include "daemon/engine/children/helpers.h"
#include "realtime.h"
#include "space.h"
#include "daemon/engine/store/store.h"
#include "daemon/engine/cluster/times.h"
#include "lib/jenkins.h"
#include "daemon/engine/transport/transport.h"

#define BOOT_ID_OPTION	  "--boot_id="
#define ENGINE_VERDICT_MS 3000
#define RECOVER_PAUSE_MS  5000
#define ROUND_MS	  40   /* as long as a slow disk takes, and enough for dozens of opens */
#define PROBE_BYTES	  9216 /* the largest jumbo frame in common use */

/* ---- the core's time, and its output ---- */

static void engine_tick(void *data)
{
	struct engine *e = data;

	if (e->is_stopping)
		return;
	e->tick_at_ms = UINT64_MAX;
	if (core_deadline_ms(e->core) <= monotonic_ms())
		core_tick(e->core);
	engine_after_event(e);
}

static void engine_arm(struct engine *e)
{
	uint64_t deadline = core_deadline_ms(e->core), now;

	if (deadline >= e->tick_at_ms)
		return;
	now = monotonic_ms();
	loop_timer_del(e->loop, e->tick);
	if (loop_timer_add(e->loop, deadline > now ? deadline - now : 0, e, engine_tick,
			   &e->tick) != 0)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for the main timer");
	e->tick_at_ms = deadline;
}

void engine_after_event(struct engine *e)
{
	if (e->is_flushing || e->is_stopping || e->core == NULL)
		return;
	e->is_flushing = true;
	do {
		if (e->has_output) {
			e->has_output = false;
			e->transport_ops->flush(e);
		}
		if (e->has_status_changed) {
			e->has_status_changed = false;
			events_look(e);
			helpers_status_changed(e);
			clients_status_changed(e);
		}
		clients_flush(e);
	} while ((e->has_output || e->has_status_changed) && !e->is_stopping);
	e->is_flushing = false;
	store_sweep_go_on(e);
	if (!e->is_stopping)
		engine_arm(e);
}

void engine_stop(struct engine *e, enum reason why, const char *text)
{
	if (e->is_stopping)
		return;
	e->is_stopping = true;
	e->stop_reason = why;
	snprintf(e->stop_text, sizeof(e->stop_text), "%s", text);
	log_at(why == REASON_STOPPING ? LOG_NOTICE : LOG_ERR,
	       "cotdb-engine exiting: %s | reason=%s", text, reason_row(why)->name);
	loop_stop(e->loop);
}

void engine_leave(struct engine *e, enum reason why, const char *text)
{
	if (e->is_leaving || e->is_stopping || clients_hold_leave(e, why, text))
		return;
	e->is_leaving = true;
	e->stop_reason = why;
	snprintf(e->stop_text, sizeof(e->stop_text), "%s", text);
	log_notice(
	    "leaving the cluster: disconnecting the clients and handing over this node's records");
	clients_leave(e);
	core_leave(e->core, (uint32_t)e->options->number[OPTION_drain_timeout]);
	engine_after_event(e);
}

/* ---- start ---- */

static int32_t engine_terminated(int32_t signal, void *data)
{
	(void)signal;
	engine_stop(data, REASON_ENGINE_RESTARTING,
		    "stopped by a signal; to stop cotdb, stop cotdbd instead");
	return 0;
}

/* All but the boot id is for the helpers too */
static int engine_parse(struct engine *e, struct options *o, int argc, char **argv)
{
	char error[256], *end;

	options_init(o);
	for (int i = 1; i < argc; i++) {
		if (strncmp(argv[i], BOOT_ID_OPTION, strlen(BOOT_ID_OPTION)) == 0) {
			e->boot_id = strtoull(argv[i] + strlen(BOOT_ID_OPTION), &end, 16);
			if (*end != '\0')
				e->boot_id = 0;
			continue;
		}
		if (options_parse(o, argv[i], error, sizeof(error)) != 0) {
			fprintf(stderr, "%s: %s\n", argv[0], error);
			return -EINVAL;
		}
	}
	if (e->boot_id == 0) {
		fprintf(stderr, "%s: this program is started by cotdbd only\n", argv[0]);
		return -EINVAL;
	}
	e->child_argv = options_argv(o);
	return e->child_argv != NULL ? 0 : -ENOMEM;
}

static void engine_reason_of(struct engine *e, int rc, enum reason reason, const char *what)
{
	char text[256];

	snprintf(text, sizeof(text), "%s: %s", what, strerror(-rc));
	engine_stop(e, rc == -ENOSPC || rc == -EDQUOT || rc == -EROFS ? REASON_NO_SPACE : reason,
		    text);
}

static bool engine_start_cluster(struct engine *e)
{
	const struct cluster_settings *s;
	int rc = cluster_open(e);

	if (rc == -ERANGE) {
		engine_stop(e, REASON_NODEID_TOO_HIGH, reason_row(REASON_NODEID_TOO_HIGH)->text);
		return false;
	}
	if (rc != 0) {
		engine_reason_of(e, rc, REASON_NO_COROSYNC, "cannot read corosync's configuration");
		return false;
	}
	s = cluster_settings(e);
	if (e->options->number[OPTION_allow_unfenced] != 0 && s->has_two_node) {
		engine_stop(e, REASON_UNFENCED_TWO_NODE,
			    reason_row(REASON_UNFENCED_TWO_NODE)->text);
		return false;
	}
	times_follow(e->options, s);
	times_warn(e->options, s);
	return true;
}

static uint32_t engine_nodes(const struct engine *e)
{
	const struct cluster_node *nodes;

	return (uint32_t)cluster_nodes(e, &nodes);
}

static void config_timeouts(struct core_config *config, const struct options *o)
{
	config->state_timeout_ms = (uint32_t)o->number[OPTION_state_timeout];
	config->peer_timeout_ms = (uint32_t)o->number[OPTION_peer_timeout];
	config->lock_timeout_ms = (uint32_t)o->number[OPTION_lock_timeout];
	config->fence_grace_ms = (uint32_t)o->number[OPTION_fence_grace];
	config->revoke_timeout_ms = (uint32_t)o->number[OPTION_revoke_timeout];
}

static void engine_timeouts_renew(struct engine *e)
{
	struct core_config config = { 0 };

	times_follow(e->options, cluster_settings(e));
	times_warn(e->options, cluster_settings(e));
	config_timeouts(&config, e->options);
	if (e->core != NULL)
		core_timeouts(e->core, &config);
	transport_set_timeout(e, config.peer_timeout_ms);
}

void engine_settings_changed(struct engine *e)
{
	const struct options *o = e->options;

	engine_timeouts_renew(e);
	if (e->core != NULL)
		core_fencing_rules(e->core, o->number[OPTION_fence_at_once] != 0,
				   o->number[OPTION_allow_unfenced] != 0,
				   cluster_settings(e)->has_two_node, engine_nodes(e));
}

/* Samba's keys in these are a file's device and inode, or a client's lease key. Those of its sessions, tree connects
 * and opens are random, and never come again. */
static void engine_cache_renew(struct engine *e)
{
	static const struct core_cached_db dbs[] = {
		/* A listing fetches the record of each file, which would then wait if this node were lost */
		{ "locking.tdb", CORE_USE_EMPTIED },
		{ "brlock.tdb", CORE_USE_FETCHED }, /* most opens only read it */
		{ "leases.tdb", CORE_USE_EMPTIED },
		{ 0 },
	};
	const struct core_cache cache = { .dbs = dbs,
					  .records = e->options->number[OPTION_cache_records],
					  .idle_ms = e->options->number[OPTION_cache_time] };

	if (e->core != NULL)
		core_cache(e->core, &cache);
}

void engine_reload(struct engine *e, const struct options *next)
{
	tunables_reload(e, next->text[OPTION_tunables]);
	options_replace(e->options, next);
	free(e->child_argv);
	e->child_argv = options_argv(e->options);
	if (e->child_argv == NULL)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for the reloaded options");
	engine_settings_changed(e);
	engine_cache_renew(e);
	core_accept_losses(e->core, e->options->number[OPTION_accept_loss] != 0);
	addresses_option_changed(e);
	e->has_status_changed = true;
}

/* Addresses are compared as text, and one of IPv6 has many spellings */
static int address_canonical(const char *typed, char text[CTDB_ADDRESS_TEXT_SIZE])
{
	struct ctdb_address address;
	int rc = ctdb_address_parse(&address, typed, 0);

	if (rc == 0)
		ctdb_address_text(&address, text);
	return rc;
}

static bool engine_start_core(struct engine *e, const struct helpers_persisted *persisted)
{
	const struct options *o = e->options;
	struct core_config config = {
		.self = { .pnn = { e->pnn }, .boot_id = e->boot_id },
		.port = (uint16_t)o->number[OPTION_port],
		.has_lock = o->text[OPTION_recovery_lock][0] != '\0',
		.has_witness = reclock_spec_is_file(o->text[OPTION_recovery_lock]),
		.allow_unfenced = o->number[OPTION_allow_unfenced] != 0,
		.fences_at_once = o->number[OPTION_fence_at_once] != 0,
		.has_two_node = cluster_settings(e)->has_two_node,
		.nodes = engine_nodes(e),
		.round_ms = ROUND_MS,
		.share_modes_db_id = jenkins_db_id("locking.tdb"),
		.probe_bytes = PROBE_BYTES,
		.recover_pause_ms = RECOVER_PAUSE_MS,
		.past = { persisted->generation, persisted->is_outside, persisted->active,
			  persisted->n },
	};
	int rc = 0;

	config_timeouts(&config, o);
	snprintf(config.node_name, sizeof(config.node_name), "%s", e->node_name);
	if (o->text[OPTION_address][0] != '\0')
		rc = address_canonical(o->text[OPTION_address], config.address);
	else
		rc = cluster_local_address(e, config.address, sizeof(config.address));
	if (rc != 0) {
		engine_reason_of(
		    e, rc, REASON_NO_ADDRESS,
		    "cannot find this node's address in corosync; set the option address");
		return false;
	}
	if (sodium_init() < 0) {
		engine_stop(e, REASON_ENGINE_RESTARTING, "cannot initialize libsodium");
		return false;
	}
	randombytes_buf(config.key, sizeof(config.key));
	randombytes_buf(config.table_key, sizeof(config.table_key));
	e->past_generation = persisted->generation;
	e->core = core_new(&config, &engine_ops, e);
	helpers_floors_load(e);
	core_accept_losses(e->core, o->number[OPTION_accept_loss] != 0);
	engine_cache_renew(e);
	/* An open locks the share modes, then calls Samba's file_has_brlocks(); both keys are the file_id */
	core_prefetch(e->core, jenkins_db_id("locking.tdb"), jenkins_db_id("brlock.tdb"));
	cluster_tell_names(e);
	helpers_busy(e, true);
	rc = store_find_persistent(e);
	helpers_busy(e, false);
	if (rc != 0) {
		engine_reason_of(e, rc, rc == -ENOMEM ? REASON_ENGINE_RESTARTING : REASON_NO_FOLDER,
				 "cannot open this node's persistent databases");
		return false;
	}
	rc = e->transport_ops->open(e, &config);
	sodium_memzero(config.key, sizeof(config.key));
	sodium_memzero(config.table_key, sizeof(config.table_key));
	if (rc != 0) {
		char what[CORE_NAME_SIZE + 64];

		snprintf(what, sizeof(what), "cannot listen on %s port %u", config.address,
			 config.port);
		engine_reason_of(e, rc, rc == -EADDRINUSE ? REASON_SOCKET_BUSY : REASON_NO_ADDRESS,
				 what);
		return false;
	}
	return true;
}

static bool engine_start_store(struct engine *e)
{
	int rc = store_open(e);

	if (rc == -ENOSPC)
		engine_stop(e, REASON_NO_SPACE, reason_row(REASON_NO_SPACE)->text);
	else if (rc != 0)
		engine_reason_of(e, rc, REASON_NO_FOLDER, "cannot use the database directories");
	return rc == 0;
}

static bool engine_start_clients(struct engine *e)
{
	const char *path = e->options->text[OPTION_socket];
	int rc = clients_open(e, path);
	char what[256];

	if (rc == 0)
		return true;
	snprintf(what, sizeof(what), "cannot listen on %s", path);
	engine_reason_of(e, rc, rc == -EADDRINUSE ? REASON_SOCKET_BUSY : REASON_NO_FOLDER, what);
	return false;
}

void engine_join(struct engine *e)
{
	if (e->is_joined || e->is_stopping)
		return;
	e->is_joined = true;
	cluster_join(e);
}

static void engine_join_late(void *data)
{
	struct engine *e = data;

	if (!e->is_joined)
		log_warning("no answer from Pacemaker: joining without checking this node against "
			    "the CIB | waited_ms=%d",
			    ENGINE_VERDICT_MS);
	engine_join(e);
	engine_after_event(e);
}

static void engine_priority_renew(void *data)
{
	struct engine *e = data;
	loop_timer next;

	realtime_update(e->options->number[OPTION_realtime] != 0, cluster_corosync_pid(e));
	if (loop_timer_add(e->loop, REALTIME_UPDATE_MS, e, engine_priority_renew, &next) != 0)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for a timer");
}

static bool engine_start(struct engine *e)
{
	loop_timer late;

	struct helpers_persisted *persisted = calloc(1, sizeof(*persisted));
	bool is_started = false;
	int rc;

	if (persisted == NULL)
		return false;
	rc = helpers_open(e, persisted);
	if (rc != 0) {
		engine_reason_of(e, rc, REASON_ENGINE_RESTARTING, "the supervisor does not answer");
		goto out;
	}
	if (events_open(e) != 0 || !engine_start_cluster(e))
		goto out;
	events_started(e);
	if (!engine_start_store(e) || !engine_start_core(e, persisted) || !engine_start_clients(e))
		goto out;
	rc = addresses_open(e);
	if (rc != 0) {
		engine_reason_of(e, rc, REASON_ENGINE_RESTARTING,
				 "cannot set up the list of service addresses");
		goto out;
	}
	rc = helpers_start(e);
	if (rc != 0) {
		engine_reason_of(e, rc, REASON_ENGINE_RESTARTING, "cannot start the helpers");
		goto out;
	}
	rc = loop_timer_add(e->loop, ENGINE_VERDICT_MS, e, engine_join_late, &late);
	is_started = rc == 0 && space_watch_begin(e) == 0;
out:
	free(persisted);
	return is_started;
}

static void engine_close(struct engine *e)
{
	events_close(e);
	if (e->clients != NULL)
		clients_close(e);
	addresses_close(e);
	if (e->transport != NULL)
		e->transport_ops->close(e);
	space_watch_end(e);
	if (e->store != NULL)
		store_close(e);
	cluster_close(e);
	helpers_last(e, e->stop_reason, e->stop_text);
	helpers_close(e);
	if (e->core != NULL)
		core_free(e->core);
}

/* A client has at least one descriptor; smbd has two for each of its own */
static void engine_raise_limits(void)
{
	struct rlimit limit;

	if (getrlimit(RLIMIT_NOFILE, &limit) < 0)
		return;
	limit.rlim_cur = limit.rlim_max;
	if (setrlimit(RLIMIT_NOFILE, &limit) < 0)
		log_warning(
		    "cannot raise the limit of open files; fewer clients can connect | error=%s",
		    strerror(errno));
}

int main(int argc, char **argv)
{
	struct engine e = {
		.transport_ops = &transport_tcp,
		.tick_at_ms = UINT64_MAX,
		.stop_reason = REASON_ENGINE_RESTARTING,
	};
	struct options options;
	struct timeval now;

	prctl(PR_SET_PDEATHSIG, SIGKILL);
	if (engine_parse(&e, &options, argc, argv) != 0)
		return reason_row(REASON_BAD_OPTION)->ocf;
	e.options = &options;
	if (strcmp(options.text[OPTION_transport], transport_cpg.name) == 0)
		e.transport_ops = &transport_cpg;
	if (log_open("cotdb-engine", &options) != 0)
		return reason_row(REASON_BAD_OPTION)->ocf;
	engine_raise_limits();
	gettimeofday(&now, NULL);
	e.start_time_us = (int64_t)now.tv_sec * 1000000 + now.tv_usec;
	e.loop = loop_new();
	if (e.loop == NULL)
		return 1;
	signal(SIGPIPE, SIG_IGN);
	signal(SIGHUP, SIG_IGN);
	loop_signal_add(e.loop, SIGTERM, &e, engine_terminated);

	if (engine_start(&e)) {
		log_notice("cotdb-engine started | node=%s boot_id=%016" PRIx64,
			   node_text_of(e.node_name, e.pnn).text, e.boot_id);
		monotonic_skip_pauses();
		engine_priority_renew(&e);
		engine_after_event(&e);
		loop_run(e.loop);
		realtime_suspend();
	}
	e.is_stopping = true;
	engine_close(&e);
	loop_free(e.loop);
	log_close();
	free(e.child_argv);
	free(options.lines);
	return reason_row(e.stop_reason)->ocf;
}
