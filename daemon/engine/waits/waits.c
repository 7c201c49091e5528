/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * waits.c: the list of waits. It is rebuilt each second (waits_find.c); a wait that lasts is logged after 3, 6, 12 ...
 * seconds, and when it is over.
 *
 * Each is reported as a sentence: what waits for what, which process has it, and the fix if
 * it does not end by itself. As JSON, in the list "waiting.list" of the status:
 *
 *  { "kind": "lock" | "record" | "view" | "attach" | "commit" | "push" | "traverse" | "retry" | "samba-lock",
 *    "locked_file": "/clusterfs/share/a.txt" (of a samba-lock; else null. Reports remove it, so no sentence has it),
 *    "answer": "call-refused" (of a retry: its row of answer.def; else null), "database": "locking.tdb",
 *    "waited_ms": 12000, "calls": 1 (of this node's clients), "processes": 2 (that wait inside
 * libtdb, or for Samba's lock), "pids": [ 300, ... (the first ones) ], "nodes": [ "node2", ... (that wait for this one;
 * of a commit, a push or a traverse: that it waits for) ], "work": [ "freeze", ... (of the daemon) ], "holder": { "pnn":
 * 0, "node": "node1", "pid": 1234, "program": "smbd", "state": "T" (as in /proc/PID/stat) } (null:
 * it is not known, or no process), "sentence": "...", "cure": "..." ("": none is known, or needed) }
 */
#include "waits.h"

#include <errno.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include "daemon/common/log.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"
#include "lib/reason.h"
#include "lib/shell_word.h"

static const char *const kind_name[WAIT_KINDS] = {
	[WAIT_LOCK] = "lock",	  [WAIT_RECORD] = "record", [WAIT_VIEW] = "view",
	[WAIT_ATTACH] = "attach", [WAIT_COMMIT] = "commit", [WAIT_TRAVERSE] = "traverse",
	[WAIT_PUSH] = "push",	  [WAIT_RETRY] = "retry",   [WAIT_SAMBA] = "samba-lock",
};
static const struct {
	const char *name, *text;
} work_row[STORE_WORK_COUNT] = {
	[STORE_WORK_FREEZE] = { "freeze", "the freeze of this node" },
	[STORE_WORK_WIPE] = { "wipe", "the wipe of the database" },
	[STORE_WORK_SWEEP] = { "sweep", "the recovery" },
	[STORE_WORK_READ] = { "read", "a traverse" },
	[STORE_WORK_COMMIT] = { "commit", "a commit" },
};

/* ---- the list ---- */

struct wait *waits_get(struct waits *w, enum wait_kind kind, uint32_t db_id, uint32_t pnn,
		       pid_t holder, uint64_t since_ms)
{
	struct wait *x = w->list;

	while (x < w->list + w->n &&
	       (x->kind != kind || x->db_id != db_id || x->pnn != pnn || x->holder.pid != holder))
		x++;
	if (x == w->list + w->n) {
		if (w->n == WAITS_MAX) {
			w->more++;
			return NULL;
		}
		w->n++;
		*x = (struct wait){ .kind = kind, .db_id = db_id, .pnn = pnn };
		x->holder.pid = holder;
	}
	if (!x->is_seen) {
		x->is_seen = true;
		x->since_ms = since_ms;
		x->calls = x->processes = 0;
		x->node_n = x->work = 0;
		x->pnn_from = CORE_UNKNOWN_PNN;
	}
	if (since_ms < x->since_ms)
		x->since_ms = since_ms;
	return x;
}

void wait_add_node(struct wait *x, uint32_t pnn)
{
	for (size_t i = 0; i < x->node_n; i++)
		if (x->node[i] == pnn)
			return;
	if (x->node_n < CORE_WAITERS_TOLD)
		x->node[x->node_n++] = pnn;
}

static bool wait_has_holder(const struct wait *x)
{
	return x->kind == WAIT_LOCK || x->kind == WAIT_SAMBA;
}

uint64_t waits_processes(const struct clients *s)
{
	uint64_t n = 0;

	for (size_t i = 0; i < s->waits->n; i++)
		if (s->waits->list[i].kind != WAIT_SAMBA)
			n += s->waits->list[i].processes;
	return n;
}

/* ---- words ---- */

static void text_add(char *text, size_t size, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void text_add(char *text, size_t size, const char *format, ...)
{
	size_t len = strlen(text);
	va_list ap;

	va_start(ap, format);
	(void)vsnprintf(text + len, size - len, format, ap);
	va_end(ap);
}

static const char *name_of(const struct engine *e, uint32_t pnn)
{
	const char *name = core_node_name(e->core, pnn_of(pnn));

	return name[0] != '\0' ? name : "a node";
}

static const char *name_of_db(const struct engine *e, const struct wait *x)
{
	static struct core_db_info info; /* lent until the next call */

	if (x->name[0] != '\0')
		return x->name;
	return core_db_by_id(e->core, x->db_id, &info) ? info.name : "a database";
}

/* "1 client request and process 300 (smbd) and node2" */
static void who_text(const struct engine *e, const struct wait *x, char *text, size_t size)
{
	const char *and = "";

	text[0] = '\0';
	if (x->calls > 0) {
		text_add(text, size, "%" PRIu64 " client request%s", x->calls,
			 x->calls > 1 ? "s" : "");
		and = " and ";
	}
	if (x->processes > 0) {
		struct store_holder p;

		store_process(x->pid[0], &p);
		text_add(text, size, "%sprocess %d (%s)", and, (int)p.pid, p.program);
		and = " and ";
	}
	if (x->processes > 1)
		text_add(text, size, " and %" PRIu64 " more", x->processes - 1);
	for (int i = 0; i < STORE_WORK_COUNT; i++) {
		if ((x->work & 1U << i) == 0)
			continue;
		text_add(text, size, "%s%s", and, work_row[i].text);
		and = " and ";
	}
	for (size_t i = 0; x->kind == WAIT_LOCK && i < x->node_n; i++) {
		text_add(text, size, "%s%s", and, name_of(e, x->node[i]));
		and = " and ";
	}
}

static const char *state_text(char state)
{
	switch (state) {
	case 'T':
		return ", and is stopped";
	case 't':
		return ", and a debugger has stopped it";
	case 'D':
		return ", and hangs in the kernel";
	default:
		return "";
	}
}

static bool wait_is_for_floor(const struct clients *s, const struct wait *x)
{
	struct core_floors_status floors;

	core_floors_status(s->engine->core, &floors);
	return x->kind == WAIT_COMMIT && floors.waiting_since_ms != 0 && x->node_n == 1 &&
	       x->node[0] == s->leader;
}

/* The holder's node has not answered waits_ask() */
static bool holder_may_wait(const struct wait *x)
{
	return x->kind == WAIT_SAMBA && x->holder.state == '?';
}

/* The kernel frees the mutexes of a process that ends only if it still has their file mapped (exit_robust_list()) */
static bool holder_has_ended(const struct wait *x)
{
	return x->holder.state == 'Z' || (x->kind == WAIT_LOCK && x->holder.state == '?');
}

static void why_text(const struct clients *s, const struct wait *x, char *text, size_t size)
{
	const struct engine *e = s->engine;
	struct core_status status;

	text[0] = '\0';
	switch (x->kind) {
	case WAIT_LOCK:
		if (holder_has_ended(x))
			text_add(text, size, "%s: process %d on %s has ended, and left it locked",
				 name_of_db(e, x), (int)x->holder.pid, name_of(e, x->pnn));
		else
			text_add(text, size, "%s: process %d (%s) on %s has it locked%s",
				 name_of_db(e, x), (int)x->holder.pid, x->holder.program,
				 name_of(e, x->pnn), state_text(x->holder.state));
		return;
	case WAIT_SAMBA:
		text_add(text, size, "%s: process %d (%s) on %s holds it%s", x->text,
			 (int)x->holder.pid, x->holder.program, name_of(e, x->pnn),
			 holder_may_wait(x) ? ", and may itself be waiting"
					    : state_text(x->holder.state));
		return;
	case WAIT_RECORD:
		text_add(text, size, "a record of %s: its owner has not reported why",
			 name_of_db(e, x));
		return;
	case WAIT_ATTACH:
		text_add(text, size, "the database %s", name_of_db(e, x));
		if (x->pnn_from != CORE_UNKNOWN_PNN)
			text_add(text, size, ", which is being transferred from %s",
				 name_of(e, x->pnn_from));
		break;
	case WAIT_RETRY:
		text_add(text, size, "%s: %s", name_of_db(e, x), x->text);
		return;
	case WAIT_COMMIT:
	case WAIT_PUSH:
	case WAIT_TRAVERSE:
		text_add(text, size, "%s %s",
			 x->kind == WAIT_COMMIT ? "a commit to"
			 : x->kind == WAIT_PUSH ? "a push of a record of"
						: "a traverse of",
			 name_of_db(e, x));
		if (x->node_n > 0)
			text_add(text, size, ", not yet answered by ");
		for (size_t i = 0; i < x->node_n; i++)
			text_add(text, size, "%s%s", i > 0 ? ", " : "", name_of(e, x->node[i]));
		if (wait_is_for_floor(s, x))
			text_add(text, size, ", which has to write the floors");
		break;
	default:
		text_add(text, size, "%s", name_of_db(e, x));
		break;
	}
	core_status(e->core, &status);
	if (!status.is_active)
		text_add(text, size, ": %s%s%s", reason_row(status.reason)->text,
			 status.text[0] != '\0' ? ": " : "", status.text);
	else if (x->kind == WAIT_TRAVERSE && status.is_recovering)
		text_add(text, size, ": a recovery is in progress");
}

static void fix_text(const struct clients *s, const struct wait *x, char *text, size_t size)
{
	const char *node = name_of(s->engine, x->pnn);

	text[0] = '\0';
	if (x->kind == WAIT_RETRY)
		text_add(text, size, "%s", answer_row(x->cause)->fix);
	if (wait_is_for_floor(s, x))
		text_add(text, size, "check the cluster filesystem and state_dir on %s",
			 name_of(s->engine, s->leader));
	if (!wait_has_holder(x) || x->holder.is_daemon || holder_may_wait(x))
		return;
	if (x->holder.state == 'D' || holder_has_ended(x))
		text_add(text, size, "if this persists: stonith_admin --reboot %s",
			 shell_word(node).text);
	else
		text_add(text, size, "if this persists, on %s: kill -9 %d", node,
			 (int)x->holder.pid);
}

/* "1 client request waits for ..." */
static void sentence_text(const struct clients *s, const struct wait *x, char *text, size_t size)
{
	char why[512];
	size_t nodes = x->kind == WAIT_LOCK ? x->node_n : 0;
	bool is_one = x->calls + x->processes + nodes + (size_t)__builtin_popcount(x->work) == 1;

	who_text(s->engine, x, text, size);
	why_text(s, x, why, sizeof(why));
	text_add(text, size, " wait%s for %s", is_one ? "s" : "", why);
}

/* ---- the log ---- */

static void wait_log(const struct clients *s, struct wait *x, uint64_t now_ms)
{
	uint64_t waited_ms = now_ms - x->since_ms;
	char text[1024], fix[256];

	if (waited_ms < WAITS_REPORT_AFTER_MS ||
	    (x->logged_ms != 0 && waited_ms < 2 * x->logged_ms))
		return;
	x->logged_ms = waited_ms;
	sentence_text(s, x, text, sizeof(text));
	fix_text(s, x, fix, sizeof(fix));
	log_warning("%s%s%s | db=%s waited_ms=%" PRIu64, text, fix[0] != '\0' ? "; " : "", fix,
		    name_of_db(s->engine, x), waited_ms);
}

void waits_second(struct clients *s, uint64_t now_ms)
{
	struct waits *w = s->waits;
	struct core_status status;
	size_t n = 0;

	core_status(s->engine->core, &status);
	store_stall_watch(s->engine, status.view != CORE_VIEW_ACTIVE);
	for (size_t i = 0; i < w->n; i++)
		w->list[i].is_seen = false;
	w->more = 0;
	waits_find(s, now_ms);
	for (size_t i = 0; i < w->n; i++) {
		struct wait *x = &w->list[i];

		if (x->is_seen) {
			wait_log(s, x, now_ms);
			w->list[n++] = *x;
		} else if (x->logged_ms != 0) {
			log_notice("no longer waiting | db=%s kind=%s", name_of_db(s->engine, x),
				   kind_name[x->kind]);
		}
	}
	w->n = n;
}

/* ---- the status ---- */

static json *holder_json(const struct engine *e, const struct wait *x)
{
	char state[2] = { x->holder.state, '\0' };
	json *to;

	if (!wait_has_holder(x))
		return NULL;
	to = json_object_new_object();
	add_number(to, "pnn", x->pnn);
	add_text(to, "node", name_of(e, x->pnn));
	add_number(to, "pid", (uint64_t)x->holder.pid);
	add_text(to, "program", x->holder.program);
	add_text(to, "state", state);
	return to;
}

static json *wait_json(const struct clients *s, const struct wait *x, uint64_t now_ms)
{
	json *to = json_object_new_object(), *pids = json_object_new_array(),
	     *nodes = json_object_new_array(), *work = json_object_new_array();
	char text[1024];

	add_text(to, "kind", kind_name[x->kind]);
	add_text(to, "answer", x->kind == WAIT_RETRY ? answer_row(x->cause)->name : NULL);
	add_text(to, "database", name_of_db(s->engine, x));
	add_text(to, "locked_file", x->file[0] != '\0' ? x->file : NULL);
	add_number(to, "waited_ms", ms_since(now_ms, x->since_ms));
	add_number(to, "calls", x->calls);
	add_number(to, "processes", x->processes);
	for (size_t i = 0; i < x->processes && i < WAIT_NAMED; i++)
		json_object_array_add(pids, json_object_new_int(x->pid[i]));
	json_object_object_add(to, "pids", pids);
	for (size_t i = 0; i < x->node_n; i++)
		json_object_array_add(nodes,
				      json_object_new_string(name_of(s->engine, x->node[i])));
	json_object_object_add(to, "nodes", nodes);
	for (int i = 0; i < STORE_WORK_COUNT; i++)
		if ((x->work & 1U << i) != 0)
			json_object_array_add(work, json_object_new_string(work_row[i].name));
	json_object_object_add(to, "work", work);
	json_object_object_add(to, "holder", holder_json(s->engine, x));
	sentence_text(s, x, text, sizeof(text));
	add_text(to, "sentence", text);
	fix_text(s, x, text, sizeof(text));
	add_text(to, "cure", text);
	return to;
}

json *waits_json(struct clients *s, uint64_t now_ms)
{
	json *list = json_object_new_array();

	for (size_t i = 0; i < s->waits->n; i++)
		json_object_array_add(list, wait_json(s, &s->waits->list[i], now_ms));
	return list;
}

/* ---- begin and end ---- */

int waits_open(struct clients *s)
{
	s->waits = calloc(1, sizeof(*s->waits));
	return s->waits != NULL ? 0 : -ENOMEM;
}

void waits_close(struct clients *s)
{
	if (s->waits == NULL)
		return;
	waits_reports_free(s->waits);
	for (size_t i = 0; i < SAMBA_DATABASES; i++)
		store_scan_end(&s->waits->scan[i]);
	free(s->waits);
	s->waits = NULL;
}
