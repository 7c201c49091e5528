/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * answer.c: what becomes of a request that has failed. Samba reads most errors as "not locked", "not found" or an empty
 * list. So its processes get what answer.def says. The two functions that write an error to a client, call_fail() and
 * control_fail(), ask here first.
 *
 * A process of Samba registers SAMBA_PROCESS on its first connection (messaging_ctdb_init()). Those that it opens for
 * asynchronous calls and for each traverse are known by its pid. Before it has registered it uses no database but
 * cluster_level.tdb (4.25), and fails to start if that is refused.
 */
#include "answer.h"

#include "client_private.h"
#include "daemon/common/fatal.h"
#include "daemon/engine/controls/refusals.h"
#include "retry.h"

static const struct answer_row rows[] = {
#define REQUEST(what, samba)
#define ANSWER(id, name, action, cause, fix) [ANSWER_##id] = { name, fix, ACTION_##action },
#include "answer.def"
#undef ANSWER
#undef REQUEST
};

const struct answer_row *answer_row(enum answer_cause cause)
{
	return &rows[cause];
}

bool client_is_samba(const struct client *cl)
{
	const struct clients *s = cl->owner;

	for (size_t i = 0; !cl->is_samba && cl->pid > 0 && i < s->slots; i++)
		if (s->slot[i] != NULL && s->slot[i]->pid == cl->pid && s->slot[i]->is_samba)
			return true;
	return cl->is_samba;
}

enum answer_action answer_action(const struct client *cl, enum answer_cause cause)
{
	return rows[cause].action == ACTION_ERROR || !client_is_samba(cl) ? ACTION_ERROR
									  : rows[cause].action;
}

void answer_disconnect(struct client *cl, enum answer_cause cause, const char *text)
{
	if (rows[cause].action != ACTION_DISCONNECT)
		bug("a client is disconnected although answer.def does not allow it: answer=%s",
		    rows[cause].name);
	if (cl->is_dying || cl->is_shut)
		return;
	refusal_note_disconnect(cl, cause, text);
	if (client_is_samba(cl))
		client_shut(cl);
	else
		client_kill(cl, NULL);
}

enum answer_action answer_decide(struct client *cl, uint32_t reqid, enum answer_cause cause,
				 const char *text)
{
	enum answer_action action = answer_action(cl, cause);

	if (action == ACTION_YES || action == ACTION_ERROR)
		return action;
	if (action == ACTION_RETRY && retry_later(cl, reqid, cause, text))
		return action;
	/* This includes a request that should be retried, but could not be kept */
	answer_disconnect(cl, action == ACTION_DISCONNECT ? cause : ANSWER_OTHER, text);
	return ACTION_DISCONNECT;
}
