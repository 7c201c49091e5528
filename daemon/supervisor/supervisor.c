/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * supervisor.c: the loop of sbin/cotdbd. Small, so that it can be trusted to be there when the
 * engine is not: it starts the engine, and when that ends, for whatever reason, it retires the
 * databases and reports that to the cluster (daemon/core/supervisor/supervise.c decides, this file is
 * its hands).
 */
#include "config.h"
#include "supervisor.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/fatal.h"
#include "daemon/common/child.h"
#include "daemon/common/log.h"
#include "daemon/common/log_queue.h"
#include "lib/version.h"

#define EXIT_DISK_MS 3000U /* for what is being written */
#define PAUSE_LOG_MS 1000U
#define LINGER_MS    1000U /* for the others' LEFT */

/* ---- what the state machine asks for ----------------------------------------------------- */

static uint64_t op_now_ms(void *world)
{
	(void)world;
	return monotonic_ms();
}

static void op_log(void *world, enum core_log level, const char *text)
{
	(void)world;
	log_at((int)level, "%s", text);
}

static void op_engine_start(void *world)
{
	struct supervisor *s = world;

	/* Sent to the group before the engine can join the engines' */
	s->engine.boot_id = engine_boot_id_make();
	roster_engine(&s->past.roster, s->engine.boot_id);
	s->is_engine_wanted = true;
}

static void op_engine_ask_stop(void *world)
{
	engine_ask_stop(world);
}

static void op_engine_kill(void *world)
{
	engine_kill(world);
}

/* The second time, those that still wait for a lock go on waiting, and what failed is tried again
 */
static void op_retire(void *world, bool kill_holders)
{
	struct supervisor *s = world;
	const char *name = NULL;
	int rc = 0;

	if (s->retire == NULL && s->engine.last == REASON_NO_SPACE)
		s->had = space_files(s->options.text[OPTION_volatile_dir]);
	if (s->retire == NULL)
		rc = retire_begin(s->options.text[OPTION_volatile_dir], &s->retire);
	if (rc == 0 && kill_holders) {
		size_t n = retire_waiting(s->retire, &name);

		if (n > 0)
			log_warning(
			    "cannot retire (empty and remove) the volatile databases yet: clients "
			    "hold locks in them; those clients are killed now | databases=%zu "
			    "first=%s clients=%zu",
			    n, name, s->engine.clients_n);
		rc = retire_kill_holders(s->retire, s->engine.clients, s->engine.clients_n);
	}
	s->retire_error = rc;
}

static void op_announce(void *world, struct incarnation inc, bool is_left)
{
	struct supervisor *s = world;

	group_announce(s, inc, is_left);
	roster_engine(&s->past.roster, 0);
}

static void op_exit(void *world, enum reason why)
{
	struct supervisor *s = world;

	s->is_exiting = true;
	s->exit_reason = why;
	s->exit_begin_ms = monotonic_ms();
}

static void op_state_changed(void *world)
{
	(void)world; /* looked at after every event anyway */
}

static bool op_has_room(void *world)
{
	struct supervisor *s = world;

	s->room_text[0] = '\0';
	return space_is_back(&s->options, &s->had, s->room_text, sizeof(s->room_text));
}

static const struct supervise_ops supervisor_ops = {
	.now_ms = op_now_ms,
	.log = op_log,
	.engine_start = op_engine_start,
	.engine_ask_stop = op_engine_ask_stop,
	.engine_kill = op_engine_kill,
	.retire = op_retire,
	.announce = op_announce,
	.exit = op_exit,
	.state_changed = op_state_changed,
	.has_room = op_has_room,
};

/* ---- after every event ---- */

/* The engine must not accept a plan that is not on disk. Only a full disk is an exception, so that nodes that are all
 * full keep serving. */
static void persist_is_over(struct supervisor *s, int error)
{
	bool is_refused = error != 0 && error != ENOSPC && error != EDQUOT;
	bool ends_engine = is_refused && s->writer.has_plan;

	past_written(&s->past, true);
	if (error != 0)
		log_error(
		    "cannot save the last generation; %s; check the disk | "
		    "dir=%s generation=%u error=%s",
		    ends_engine
			? "restarting cotdb-engine, which disconnects this node's clients"
			: "this node continues, but may wait for the wrong nodes at its next start",
		    s->options.text[OPTION_state_dir], s->writer.generation, strerror(error));
	if (ends_engine)
		engine_kill(s);
	else if (!is_refused)
		engine_tell_written(s, s->writer.generation);
}

static void supervisor_persist(struct supervisor *s)
{
	bool has_plan = s->past.is_write_wanted;
	const struct persist *disk = past_write(&s->past, monotonic_ms(), s->is_exiting);
	const char *dir = s->options.text[OPTION_state_dir];
	int rc = disk != NULL ? persist_writer_begin(&s->writer, dir, disk) : 0;

	if (disk != NULL)
		s->writer.has_plan = has_plan;
	if (rc != 0)
		persist_is_over(s, -rc);
}

/* One thing that was asked for; whether there was one */
static bool work_do(struct supervisor *s)
{
	int rc;

	if (s->is_engine_ended) {
		s->is_engine_ended = false;
		supervise_engine_ended(s->machine, s->engine.last);
		return true;
	}
	rc = s->retire_error != 0 ? s->retire_error
	     : s->retire != NULL  ? retire_result(s->retire)
				  : 0;
	if (rc != 0) {
		retire_free(s->retire);
		s->retire = NULL;
		s->retire_error = 0;
		if (rc > 0)
			engine_forget_clients(s);
		supervise_retired(s->machine, rc > 0);
		return true;
	}
	if (s->is_engine_wanted && group_is_quiet(s) && !reclock_is_leaving(s)) {
		s->is_engine_wanted = false;
		engine_launch(s);
		return true;
	}
	return false;
}

static void supervisor_timer(void *data)
{
	struct supervisor *s = data;

	s->timer = 0;
	engine_drain(s); /* after a pause of this process its heartbeats may still lie there */
	supervise_tick(s->machine);
	supervisor_after_event(s);
}

static uint64_t linger_deadline_ms(const struct supervisor *s)
{
	return shutdown_limit_ms(s, s->exit_begin_ms + LINGER_MS);
}

static bool supervisor_lingers(const struct supervisor *s)
{
	return monotonic_ms() < linger_deadline_ms(s) && s->group.fd >= 0 &&
	       past_lingers(&s->past, s->exit_reason);
}

/* Without the word that nothing is left here, the others have this node fenced */
static uint64_t exit_deadline_ms(const struct supervisor *s)
{
	return group_is_quiet(s) ? shutdown_limit_ms(s, s->exit_begin_ms + EXIT_DISK_MS)
				 : s->exit_begin_ms + GROUP_SYNC_MS;
}

static void timer_arm(struct supervisor *s)
{
	uint64_t now = monotonic_ms(), at = supervise_deadline_ms(s->machine);
	uint64_t answer_ms = supervisor_socket_deadline_ms(s);

	if (answer_ms < at)
		at = answer_ms;
	if (s->files_look_ms < at)
		at = s->files_look_ms;
	if (past_deadline_ms(&s->past) < at)
		at = past_deadline_ms(&s->past);
	if (s->group.outbox_n > 0 && s->group.retry_ms < at)
		at = s->group.retry_ms;
	if (reclock_is_leaving(s)) {
		at = s->leave.deadline_ms < at ? s->leave.deadline_ms : at;
	} else if (s->is_exiting) {
		uint64_t end = supervisor_lingers(s) ? linger_deadline_ms(s) : exit_deadline_ms(s);

		at = end < at ? end : at;
	}
	if (s->timer != 0)
		loop_timer_del(s->loop, s->timer);
	s->timer = 0;
	if (at != SUPERVISOR_NEVER &&
	    loop_timer_add(s->loop, (at > now ? at - now : 0), s, supervisor_timer, &s->timer) != 0)
		fatal(REASON_RESTART_LIMIT, "out of memory for a timer");
}

static bool exit_is_due(const struct supervisor *s)
{
	if (!s->is_exiting || reclock_is_leaving(s))
		return false;
	if (group_is_quiet(s) && past_is_written(&s->past) && !supervisor_lingers(s))
		return true;
	if (monotonic_ms() >= exit_deadline_ms(s)) {
		log_warning(
		    "timeout while exiting: corosync has not delivered the last messages, or the "
		    "state is not on disk yet; exiting anyway, so this node may be fenced");
		return true;
	}
	return false;
}

static void pause_log(struct supervisor *s)
{
	uint64_t paused_ms = monotonic_pauses.skipped_ms - s->skipped_ms;

	if (paused_ms >= PAUSE_LOG_MS)
		log_warning(
		    "cotdbd was paused; that time does not count towards timeouts | paused_ms=%llu",
		    (unsigned long long)paused_ms);
	s->skipped_ms += paused_ms;
}

void supervisor_after_event(struct supervisor *s)
{
	pause_log(s);
	supervisor_files_restore(s);
	log_queue_watch();
	reclock_leave_progress(s);
	while (work_do(s)) {
	}
	supervisor_persist(s);
	group_retry(s);
	supervisor_socket_progress(s);
	if (exit_is_due(s))
		loop_stop(s->loop);
	else
		timer_arm(s);
}

/* ---- signals ---- */

static int32_t on_child(int32_t sig, void *data)
{
	struct supervisor *s = data;
	int status;
	pid_t pid;

	(void)sig;
	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (engine_reaped(s, pid, status))
			continue;
		if (s->retire != NULL && retire_reaped(s->retire, pid, status))
			continue;
		switch (persist_writer_reaped(&s->writer, pid, status)) {
		case PERSIST_WRITER_OVER:
			persist_is_over(s, s->writer.error);
			break;
		case PERSIST_WRITER_KILLED:
			past_written(&s->past, false);
			break;
		case PERSIST_WRITER_NONE:
			break;
		}
	}
	engine_check_ended(s);
	supervisor_after_event(s);
	if (!s->is_exiting)
		persist_writer_prepare(&s->writer, s->options.text[OPTION_state_dir]);
	return 0;
}

static int32_t on_stop(int32_t sig, void *data)
{
	struct supervisor *s = data;

	log_notice("stop requested by a signal | signal=\"%s\"", strsignal(sig));
	supervise_stop(s->machine);
	supervisor_after_event(s);
	return 0;
}

static int signals_watch(struct supervisor *s)
{
	(void)signal(SIGPIPE, SIG_IGN);
	(void)signal(SIGHUP, SIG_IGN); /* cotdb-log notices a rotated file by itself */
	return loop_signal_add(s->loop, SIGCHLD, s, on_child) != 0 ||
		       loop_signal_add(s->loop, SIGTERM, s, on_stop) != 0 ||
		       loop_signal_add(s->loop, SIGINT, s, on_stop) != 0
		   ? -ENOMEM
		   : 0;
}

/* ---- start and end ---- */

int supervisor_begin(struct supervisor *s, struct start_error *e)
{
	struct supervise_config config;

	if (start_folders_make(&s->options, e) != REASON_NONE ||
	    start_run_lock(s, e) != REASON_NONE || start_world_check(s, e) != REASON_NONE ||
	    supervisor_socket_open(s, e) != REASON_NONE || start_corosync(s, e) != REASON_NONE)
		return e->why;
	config = supervisor_config(s);
	s->loop = loop_new();
	s->machine = supervise_new(&config, &supervisor_ops, s);
	if (s->loop == NULL || s->machine == NULL || signals_watch(s) != 0 ||
	    supervisor_socket_watch(s) != 0 || group_watch(s) != 0 || shutdown_watch(s) != 0) {
		snprintf(e->text, sizeof(e->text), "out of memory or file descriptors");
		s->exit_begin_ms = monotonic_ms();
		group_leave(s, true);
		return e->why = REASON_RESTART_LIMIT;
	}
	if (start_pid_file(s, e) != REASON_NONE) {
		s->exit_begin_ms = monotonic_ms();
		group_leave(s, true);
		return e->why;
	}
	start_protect();
	s->since_ms = s->waiting_since_ms = monotonic_ms();
	return REASON_NONE;
}

int supervisor_run(struct supervisor *s)
{
	const struct reason_row *row;
	char path[4200];

	log_notice("cotdbd %s started | node=%s(%u) nodeid=%u pid=%d", version_text(), s->node_name,
		   s->pnn, s->nodeid, (int)getpid());
	monotonic_skip_pauses();
	supervise_start(s->machine);
	supervisor_after_event(s);
	persist_writer_prepare(&s->writer, s->options.text[OPTION_state_dir]);
	loop_run(s->loop);

	row = reason_row(s->exit_reason);
	if (s->exit_reason == REASON_NONE)
		log_notice("cotdbd exiting: stopped");
	else
		log_error("cotdbd exiting: %s | reason=%s exit_code=%d", row->text, row->name,
			  row->ocf);
	engine_kill(s);
	retire_free(s->retire);
	persist_writer_close(&s->writer);
	group_leave(s, supervise_is_clean(s->exit_reason));
	snprintf(path, sizeof(path), "%s/" SUPERVISOR_PID_FILE, s->options.text[OPTION_run_dir]);
	if (s->exit_reason != REASON_RETIRE_FAILED) /* the agent's stop tries again */
		(void)unlink(path);
	supervisor_socket_close(s);
	shutdown_allow(s);
	supervise_free(s->machine);
	return s->exit_reason == REASON_NONE ? 0 : row->ocf != 0 ? row->ocf : 1;
}
