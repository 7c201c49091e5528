/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * disconnect.c: ends the connections that a node keeps, each at a moment when its client loses nothing
 * (doc/design/kept-connections.md). cotdb(8) describes a step's "emptied".
 *
 * There are three phases. During --grace, only idle clients are ended. If the admin then allows force, busy ones are
 * ended too, at a moment when they have nothing open; a call of theirs may fail. Last, the rest are reset.
 *
 * A hold delays the client's next request, so only those are held that seem to have nothing open. A hold ends by itself,
 * so the command may end at any time. Clients of the node's own address cannot be held; they are only waited for.
 */
#include "config.h"
#include "node_clients.h"

#include <ctype.h>
#include <inttypes.h>
#include <sys/param.h>
#include "lib/duration.h"
#include "lib/monotonic.h"
#include "tools/cotdb/top/top.h"

#define GRACE_MS   120000U
#define LIST_AT_MS (KEPT_IDLE_MS + 2000U) /* most clients are gone by then */
/* The second phase lasts the longer time only for clients that were once seen with nothing open */
#define MOMENT_MS      15000U
#define MOMENT_MOST_MS 120000U
/* A wait that is longer than usual polls as seldom as if a read took this long */
#define LONG_WAIT_READ_MS 400U
#define TIME_SIZE	  24

struct emptying {
	struct node_clients clients;
	json *report;
	char *name;
	struct verdict unknown; /* why the last read has failed; "": it has not */
	json *once_free;	/* its members' names are the pids of kept clients */
	uint64_t begin_ms, end_ms;
	bool has_listed;
	uint64_t force_ms;	   /* when the second phase began */
	disconnect_guard *may_end; /* or NULL */
};

bool grace_read(const struct tool *t, unsigned int *ms)
{
	*ms = GRACE_MS;
	return t->option[TOOL_OPTION_grace] == NULL ||
	       duration_parse(t->option[TOOL_OPTION_grace], ms) == 0;
}

static unsigned int grace_ms(const struct operation *o)
{
	unsigned int ms;

	(void)grace_read(o->t, &ms);
	return ms;
}

/* One each for the rounding, the question and the forcing */
unsigned int grace_waits(const struct operation *o)
{
	return (grace_ms(o) + MOMENT_MOST_MS) / (o->t->timeout_ms + 1) + 3;
}

/* Rounds up. A long wait prints each new text, so the unit grows with the time. */
static const char *time_text(uint64_t ms, char text[TIME_SIZE])
{
	const uint64_t s = (ms + 999) / 1000, minutes = (s + 59) / 60;

	if (ms <= GRACE_MS)
		(void)snprintf(text, TIME_SIZE, "%" PRIu64 " s", s);
	else if (minutes <= 60)
		(void)snprintf(text, TIME_SIZE, "%" PRIu64 " min", minutes);
	else
		(void)snprintf(text, TIME_SIZE, "%" PRIu64 " h", (minutes + 59) / 60);
	return text;
}

void disconnect_announce(const struct operation *o)
{
	const char *grace = o->t->option[TOOL_OPTION_grace];
	char usual[TIME_SIZE];

	say(o,
	    "Each kept connection is ended when it is idle and has nothing open. If some are left "
	    "after %s%s, %s.",
	    grace != NULL ? grace : time_text(GRACE_MS, usual),
	    grace != NULL && isdigit((unsigned char)grace[strlen(grace) - 1]) ? " s" : "",
	    is_gentle(o) ? "this command stops"
	    : o->t->option[TOOL_OPTION_yes] != NULL
		? "they are reset, each at the best moment that comes"
		: "this command asks");
}

/* ---- who is left ---- */

static bool clients_read(struct emptying *e, bool only_quiet)
{
	node_clients_end(&e->clients);
	e->clients.only_quiet = only_quiet;
	e->unknown = (struct verdict){ .why = "" };
	return node_clients_read(&e->clients, &e->unknown);
}

static void client_add(const struct node_client *client, json *list)
{
	const struct samba_channel *channel = &client->channel;
	json *to = list_add_object(list), *files = add_list(to, "files");

	add_text(to, "client", channel->client[0] != '\0' ? channel->client : NULL);
	add_text(to, "address", channel->server[0] != '\0' ? channel->server : NULL);
	add_number(to, "pid", (uint64_t)channel->process.pid);
	add_bool(to, "is_kept", client->is_kept);
	add_bool(to, "uses_node_address", client->uses_node_address);
	add_number(to, "locks", client->n_locks);
	json_object_object_add(to, "uid",
			       client->n_files > 0 ? json_object_new_uint64(client->uid) : NULL);
	for (size_t i = 0; i < client->n_files; i++)
		list_add_text(files, "%s", client->files[i]);
}

/* Why a client that has nothing open is left */
static const char *client_state(json *client)
{
	if (!field_bool(client, "is_kept", false))
		return "it has to disconnect by itself";
	return "it is busy, or has several channels";
}

static void client_print(const struct emptying *e, json *client)
{
	const size_t n = field_count(client, "files");
	const uint64_t locks = field_number(client, "locks", 0);
	char *files = list_text(field(client, "files")), locked[48] = "", *user = NULL;

	if (locks > 0)
		(void)snprintf(locked, sizeof(locked), "%" PRIu64 " lock%s; ", locks,
			       locks == 1 ? "" : "s");
	if (field(client, "uid") != NULL)
		user = text_format(" (user %s)",
				   field_text(client, "user", field_text(client, "uid", "?")));
	say(e->clients.o, "  %s%s at %s%s (pid %s): %s%s%s",
	    field_text(client, "client", "a client"), user != NULL ? user : "",
	    field_bool(client, "uses_node_address", false) ? "the node's own address " : "",
	    field_text(client, "address", "an unknown address"), field_text(client, "pid", "?"),
	    locked, n > 0 ? files : client_state(client), n == NODE_CLIENT_FILES ? ", ..." : "");
	free(user);
	free(files);
}

static void left_report(struct emptying *e)
{
	const struct operation *o = e->clients.o;
	json *list = add_list(e->report, "left");

	add_text(e->report, "unknown", e->unknown.why[0] != '\0' ? e->unknown.why : NULL);
	if (e->unknown.why[0] != '\0') {
		say(o, "  It is unknown what they have open: %s.", e->unknown.why);
		return;
	}
	for (size_t i = 0; i < e->clients.n && i < LISTED_MAX; i++)
		client_add(e->clients.list[i], list);
	users_add(list);
	for (size_t i = 0; i < e->clients.n && i < PRINTED_MAX; i++)
		client_print(e, list_at(list, i));
	if (e->clients.n > PRINTED_MAX)
		say(o, "  and %zu more; --json lists up to %u", e->clients.n - PRINTED_MAX,
		    LISTED_MAX);
}

/* ---- without a loss ---- */

static bool seems_free(const struct node_client *client)
{
	return !node_client_loses(client);
}

static bool is_free(const struct node_client *client)
{
	return client->is_quiet && !node_client_loses(client);
}

static bool is_not_free(const struct node_client *client)
{
	return !is_free(client);
}

static const char *pid_text(const struct node_client *client, char text[16])
{
	(void)snprintf(text, 16, "%" PRId32, client->channel.process.pid);
	return text;
}

static void free_ones_note(struct emptying *e)
{
	char pid[16];

	for (size_t i = 0; i < e->clients.n; i++)
		if (e->clients.list[i]->is_kept && seems_free(e->clients.list[i]))
			add_bool(e->once_free, pid_text(e->clients.list[i], pid), true);
}

/* The list is as of the end */
static void round_run(struct emptying *e, bool with_busy)
{
	uint64_t held_ms;

	if (!clients_read(e, false))
		return;
	free_ones_note(e);
	held_ms = monotonic_ms();
	if (node_clients_change(&e->clients, with_busy ? KEPT_HOLD_BUSY : KEPT_HOLD, seems_free) ==
	    0)
		return;
	/* Any later, a client may have opened a file, and be idle and held again for another command */
	if (clients_read(e, true) && monotonic_ms() - held_ms < KEPT_IDLE_MS) {
		(void)node_clients_change(&e->clients, KEPT_END_IF_QUIET, is_free);
		(void)node_clients_change(&e->clients, KEPT_RESUME, is_not_free);
	}
	(void)clients_read(e, false);
}

static bool is_empty(const struct emptying *e)
{
	return e->unknown.why[0] == '\0' && e->clients.n == 0;
}

static bool grace_poll(void *emptying, struct verdict *v)
{
	struct emptying *e = emptying;
	uint64_t now_ms = monotonic_ms();
	char left[TIME_SIZE];

	if (e->may_end != NULL && !e->may_end(e->clients.o, v)) {
		v->read_ms = LONG_WAIT_READ_MS;
		v->is_final |= now_ms >= e->end_ms;
		return false;
	}
	round_run(e, false);
	v->read_ms = monotonic_ms() - now_ms;
	now_ms += v->read_ms;
	if (is_empty(e) || now_ms >= e->end_ms ||
	    (is_gentle(e->clients.o) && e->clients.not_kept.is_final))
		return true;
	if (now_ms - e->begin_ms >= GRACE_MS && v->read_ms < LONG_WAIT_READ_MS)
		v->read_ms = LONG_WAIT_READ_MS;
	time_text(e->end_ms - now_ms, left);
	if (!e->has_listed && now_ms - e->begin_ms >= LIST_AT_MS) {
		e->has_listed = true;
		say(e->clients.o, "%s: waiting up to %s for these clients:", e->name, left);
		left_report(e);
	}
	return not_yet(v, "%zu client%s left on %s, for %s at most", e->clients.n,
		       e->clients.n == 1 ? " is" : "s are", e->name, left);
}

/* ---- by force ---- */

static bool may_force(const struct emptying *e, struct verdict *v)
{
	if (e->may_end == NULL || e->may_end(e->clients.o, v))
		return true;
	v->is_final = true;
	return false;
}

static bool was_any_free(const struct emptying *e)
{
	char pid[16];

	for (size_t i = 0; i < e->clients.n; i++)
		if (field(e->once_free, pid_text(e->clients.list[i], pid)) != NULL)
			return true;
	return false;
}

/* A moment is short, so these polls do not slow down on a busy node */
static bool moment_poll(void *emptying, struct verdict *v)
{
	struct emptying *e = emptying;
	uint64_t end_ms, now_ms;

	if (!may_force(e, v))
		return false;
	round_run(e, true);
	now_ms = monotonic_ms();
	end_ms = e->force_ms + (was_any_free(e) ? MOMENT_MOST_MS : MOMENT_MS);
	if ((e->unknown.why[0] == '\0' && e->clients.n_kept_connections == 0) || now_ms >= end_ms)
		return true;
	return not_yet(v,
		       "%s is ending each connection when it has nothing open; %" PRIu64
		       " left, for %" PRIu64 " s at most",
		       e->name, e->clients.n_kept_connections, (end_ms - now_ms + 999) / 1000);
}

static bool has_no_locks(const struct node_client *client)
{
	return client->n_locks == 0;
}

/* Each poll ends those without locks, or else the rest. In between, a client with locks may finish. */
static bool force_poll(void *emptying, struct verdict *v)
{
	struct emptying *e = emptying;
	size_t n;

	if (!may_force(e, v))
		return false;
	round_run(e, true);
	if (e->clients.n_kept_connections == 0 || interrupt_is_pending())
		return true;
	n = node_clients_change(&e->clients, KEPT_END, has_no_locks);
	if (n == 0)
		n = node_clients_change(&e->clients, KEPT_END, NULL);
	add_number(e->report, "forced", field_number(e->report, "forced", 0) + n);
	return not_yet(v, "%s still keeps connections", e->name);
}

/* What the admin can do about the clients that are left; the caller's to free() */
static char *advice_of(const struct emptying *e)
{
	bool has_files = false, has_busy = false, has_direct = false;
	json *list = json_object_new_array();
	char *text;

	for (size_t i = 0; i < e->clients.n; i++) {
		const struct node_client *client = e->clients.list[i];

		has_direct |= client->uses_node_address;
		has_files |= !client->uses_node_address && client->n_files + client->n_locks > 0;
		has_busy |= client->is_kept && client->n_files + client->n_locks == 0;
	}
	if (has_direct)
		list_add_text(list, "have those of its own address connect to a service address");
	if (has_files)
		list_add_text(list, "ask those with open files and directories to close them");
	if (has_busy)
		list_add_text(list, "let the busy ones finish");
	list_add_text(list, list_at(list, 0) != NULL ? "and try again" : "try again");
	text = list_text(list);
	json_object_put(list);
	return text;
}

static int gentle_fail(const struct emptying *e)
{
	char *advice = advice_of(e);
	int code = tool_fail(
	    e->clients.o->t, TOOL_EXIT_FAILED,
	    "%s still has clients, and keeps serving them; %s, perhaps with a longer --grace",
	    e->name, advice);

	free(advice);
	return code;
}

static int force_confirm(const struct emptying *e)
{
	struct tool *t = e->clients.o->t, asking = *t;
	struct tool_failure unused;

	if (is_gentle(e->clients.o))
		return gentle_fail(e);
	if (t->option[TOOL_OPTION_yes] != NULL)
		return 0;
	say(e->clients.o, "They may lose their open files and locks when their connections end.");
	asking.failure = &unused;
	return tool_confirm(&asking) == 0
		   ? 0
		   : tool_fail(t, TOOL_EXIT_FAILED, "%s still has clients, and keeps serving them",
			       e->name);
}

static int force_run(struct emptying *e, struct wait *w)
{
	const struct operation *o = e->clients.o;
	uint64_t n_ended = e->clients.n_kept_connections;
	int code;

	e->force_ms = monotonic_ms();
	code = wait_for(w, moment_poll, e);
	n_ended -=
	    e->unknown.why[0] == '\0' ? MIN(n_ended, e->clients.n_kept_connections) : n_ended;
	add_number(e->report, "ended_busy", n_ended);
	if (n_ended > 0)
		say(o,
		    "%s: connections that ended with nothing open, though perhaps not idle: "
		    "%" PRIu64,
		    e->name, n_ended);
	if (code == 0) {
		w->end_ms = monotonic_ms() + o->t->timeout_ms;
		code = wait_for(w, force_poll, e);
	}
	say(o, "%s: clients reset by force: %s", e->name, field_text(e->report, "forced", "?"));
	if (field_number(e->report, "forced", 0) > 0)
		say(o, "If one of them was making a backup or a mirror, repeat that: it "
		       "may lack files.");
	return code;
}

/* A client that was reset by the move has not left by itself. The next node's clients might fare the same. */
static int not_kept_report(const struct emptying *e, int code)
{
	const struct operation *o = e->clients.o;
	const struct verdict *v = &e->clients.not_kept;

	add_text(e->report, "not_kept", v->is_final ? v->why : NULL);
	if (!v->is_final)
		return code;
	if (code == 0 && is_gentle(o))
		return tool_fail(
		    o->t, TOOL_EXIT_FAILED,
		    "%s could not keep a connection, so that was reset: %s; see cotdb events. "
		    "If its client was just switched off, try again; otherwise test the network "
		    "with cotdb verify --failover",
		    e->name, v->why);
	say(o, "Note: %s could not keep a connection, so that was reset: %s; see cotdb events.",
	    e->name, v->why);
	return code;
}

int clients_disconnect(struct operation *o, const struct cib_node *n, json *step,
		       disconnect_guard *may_end)
{
	struct emptying e = { .clients = { .o = o, .pnn = cib_node_id(n) - 1 },
			      .report = json_object_new_object(),
			      .once_free = json_object_new_object(),
			      .name = text_copy(n->name),
			      .begin_ms = monotonic_ms(),
			      .end_ms = monotonic_ms() + grace_ms(o),
			      .may_end = may_end };
	struct wait w = { o->t, UINT64_MAX, "cannot end all connections", NULL };
	int code;

	json_object_object_add(step, "emptied", e.report);
	add_number(e.report, "ended_busy", 0);
	add_number(e.report, "forced", 0);
	code = wait_for(&w, grace_poll, &e);
	if (code == 0 && !is_empty(&e))
		say(o, "%s: these clients are left:", e.name);
	if (code == 0)
		left_report(&e);
	code = not_kept_report(&e, code);
	if (code == 0 && !is_empty(&e) && (code = force_confirm(&e)) == 0)
		code = force_run(&e, &w);
	add_bool(e.report, "is_empty", is_empty(&e));
	node_clients_end(&e.clients);
	json_object_put(e.once_free);
	free(e.name);
	return code;
}
