/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * refusals.c: why clients were refused or disconnected, for the log and `cotdb status`. Debian's ctdb command prints nothing of the
 * text that comes with a refusal: without this nobody would ever read it.
 */
#include "refusals.h"

#include <stdio.h>
#include <string.h>
#include "control_forward.h"
#include "daemon/common/log.h"
#include "daemon/engine/store/store.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"

/* The ctdb command that sends this control (by its source in Samba 4.17 and 4.22); NULL: no single one */
static const char *command_of(uint32_t opcode)
{
	static const struct {
		uint32_t opcode;
		const char *command;
	} commands[] = {
		{ CTDB_CONTROL_ADD_PUBLIC_IP, "addip" },
		{ CTDB_CONTROL_CONTINUE_NODE, "continue" },
		{ CTDB_CONTROL_DB_DETACH, "detach" },
		{ CTDB_CONTROL_DEL_PUBLIC_IP, "delip" },
		{ CTDB_CONTROL_DISABLE_NODE, "disable" },
		{ CTDB_CONTROL_ENABLE_NODE, "enable" },
		{ CTDB_CONTROL_GET_DB_SEQNUM, "getdbseqnum" },
		{ CTDB_CONTROL_GET_TCP_TICKLE_LIST, "gettickles" },
		{ CTDB_CONTROL_RELEASE_IP, "moveip" },
		{ CTDB_CONTROL_RELOAD_NODES_FILE, "reloadnodes" },
		{ CTDB_CONTROL_RELOAD_PUBLIC_IPS, "reloadips" },
		{ CTDB_CONTROL_SEND_GRATUITOUS_ARP, "gratarp" },
		{ CTDB_CONTROL_SET_BAN_STATE, "ban" },
		{ CTDB_CONTROL_SET_DB_READONLY, "setdbreadonly" },
		{ CTDB_CONTROL_SET_DB_STICKY, "setdbsticky" },
		{ CTDB_CONTROL_SET_DEBUG, "setdebug" },
		{ CTDB_CONTROL_SET_IFACE_LINK_STATE, "setifacelink" },
		{ CTDB_CONTROL_SET_LMASTERROLE, "setlmasterrole" },
		{ CTDB_CONTROL_SET_RECMASTERROLE, "setleaderrole" },
		{ CTDB_CONTROL_SET_RECMODE, "recover" },
		{ CTDB_CONTROL_SET_TUNABLE, "setvar" },
		{ CTDB_CONTROL_SHUTDOWN, "shutdown" },
		{ CTDB_CONTROL_STOP_NODE, "stop" },
		{ CTDB_CONTROL_TAKEOVER_IP, "moveip" },
		{ CTDB_CONTROL_TCP_ADD_DELAYED_UPDATE, "addtickle" },
		{ CTDB_CONTROL_TCP_REMOVE, "deltickle" },
		{ CONTROL_TAKEOVER_RUN, "ipreallocate" },
	};

	for (size_t i = 0; i < sizeof(commands) / sizeof(commands[0]); i++)
		if (commands[i].opcode == opcode)
			return commands[i].command;
	return NULL;
}

/* Whether an error is just the answer "no", or Samba and the command print their own message for it */
static bool is_routine(uint32_t opcode)
{
	switch (opcode) {
	case CTDB_CONTROL_PROCESS_EXISTS:
	case CTDB_CONTROL_CHECK_PID_SRVID:
	case CTDB_CONTROL_DEREGISTER_SRVID:
	case CTDB_CONTROL_DEREGISTER_NOTIFY:
	case CTDB_CONTROL_GET_PUBLIC_IP_INFO:
	case CTDB_CONTROL_GET_TUNABLE:
	case CTDB_CONTROL_LIST_TUNABLES:
		return true;
	default: /* cotdb's own: the command cotdb prints the text */
		return opcode >= COTDB_CONTROL_STATUS && opcode != CONTROL_MALFORMED &&
		       opcode != CONTROL_TAKEOVER_RUN;
	}
}

/* Copies only printable characters, because the text may include a client's input */
static void text_copy(char *to, size_t size, const char *text)
{
	size_t n = 0;

	for (; n + 1 < size && text[n] != '\0'; n++)
		to[n] = text[n] >= ' ' && text[n] <= '~' ? text[n] : '?';
	to[n] = '\0';
}

static bool refusal_is_same(const struct refusal *a, const struct refusal *b)
{
	return a->opcode == b->opcode && a->answer == b->answer && a->pnn == b->pnn &&
	       a->client_pnn == b->client_pnn && strcmp(a->program, b->program) == 0 &&
	       strcmp(a->text, b->text) == 0;
}

/* The entry of an identical refusal, or else the least recently used one */
static struct refusal *refusal_place(struct refusals *all, const struct refusal *like)
{
	struct refusal *oldest = &all->list[0];

	for (size_t i = 0; i < REFUSALS_MAX; i++) {
		struct refusal *one = &all->list[i];

		if (one->serial != 0 && refusal_is_same(one, like))
			return one;
		if (one->serial < oldest->serial)
			oldest = one;
	}
	*oldest = *like;
	return oldest;
}

static void refusal_log(const struct engine *e, struct refusals *all, struct refusal *r,
			uint64_t now_ms)
{
	const struct control_row *row = control_row(r->opcode);
	const char *command = command_of(r->opcode);

	if (r->logged_ms != 0 && now_ms - r->logged_ms < REFUSAL_AGAIN_MS)
		return;
	if (all->window_ms == 0 || now_ms - all->window_ms >= REFUSAL_AGAIN_MS) {
		all->window_ms = now_ms;
		all->lines = 0;
	}
	if (all->lines >= REFUSAL_LINES)
		return;
	all->lines++;
	r->logged_ms = now_ms;
	log_notice("%s%s was refused: %s | control=%s node=%s program=%s pid=%d client_node=%s",
		   command ? "ctdb " : "a client's request", command ? command : "", r->text,
		   row ? row->name : "?", engine_node(e, r->pnn).text,
		   r->program[0] ? r->program : "?", (int)r->pid,
		   engine_node(e, r->client_pnn).text);
}

/* Records a refusal; `like` has the fields that identify it */
static struct refusal *refusal_keep(struct refusals *all, struct refusal *like, pid_t pid,
				    const char *text)
{
	struct store_holder process = { 0 };

	if (pid > 0)
		store_process(pid, &process);
	text_copy(like->program, sizeof(like->program), process.program);
	text_copy(like->text, sizeof(like->text), text);
	struct refusal *r = refusal_place(all, like);
	r->pid = pid;
	r->serial = ++all->serial;
	r->last_ms = monotonic_ms();
	r->times++;
	return r;
}

void refusal_note(struct clients *s, pid_t pid, uint32_t client_pnn, uint32_t pnn, uint32_t opcode,
		  const char *text)
{
	struct refusals *all = &s->control->refusals;
	struct refusal now = { .opcode = opcode, .pnn = pnn, .client_pnn = client_pnn };

	if (is_routine(opcode))
		return;
	struct refusal *r = refusal_keep(all, &now, pid, text);
	refusal_log(s->engine, all, r, r->last_ms);
}

void refusal_note_disconnect(const struct client *cl, enum answer_cause cause, const char *text)
{
	uint32_t pnn = cl->owner->engine->pnn;
	struct refusal now = { .opcode = CONTROL_MALFORMED,
			       .answer = answer_row(cause)->name,
			       .pnn = pnn,
			       .client_pnn = pnn };
	const struct refusal *r = refusal_keep(&cl->owner->control->refusals, &now, cl->pid, text);

	log_warning("disconnecting a client: %s | pid=%d program=%s answer=%s", r->text,
		    (int)r->pid, r->program[0] ? r->program : "?", r->answer);
}

static json *refusal_json(const struct refusal *r, uint64_t now_ms)
{
	const struct control_row *row = control_row(r->opcode);
	json *to = json_object_new_object();

	add_text(to, "control", row ? row->name : NULL);
	add_text(to, "command", command_of(r->opcode));
	add_text(to, "text", r->text);
	add_text(to, "disconnected", r->answer);
	add_number(to, "ago_ms", ms_since(now_ms, r->last_ms));
	add_number(to, "times", r->times);
	add_number(to, "pnn", r->pnn);
	add_number(to, "client_pnn", r->client_pnn);
	add_number(to, "pid", (uint64_t)r->pid);
	add_text(to, "program", r->program[0] ? r->program : NULL);
	return to;
}

json *refusals_json(const struct clients *s, uint64_t now_ms)
{
	const struct refusals *all = &s->control->refusals;
	json *list = json_object_new_array();
	uint64_t before = UINT64_MAX;

	for (;;) {
		const struct refusal *next = NULL;

		for (size_t i = 0; i < REFUSALS_MAX; i++) {
			const struct refusal *one = &all->list[i];

			if (one->serial < before && one->serial > (next ? next->serial : 0))
				next = one;
		}
		if (next == NULL || ms_since(now_ms, next->last_ms) > REFUSAL_LISTED_MS)
			return list;
		json_object_array_add(list, refusal_json(next, now_ms));
		before = next->serial;
	}
}
