/* SPDX-License-Identifier: GPL-3.0-or-later */
/* answer.h: see answer.c, and the table in answer.def */
#ifndef COTDB_ANSWER_H
#define COTDB_ANSWER_H

#include <stdint.h>

struct client;

/* Why a request is not served */
enum answer_cause {
#define REQUEST(what, samba)
#define ANSWER(id, name, action, cause, fix) ANSWER_##id,
#include "answer.def"
#undef ANSWER
#undef REQUEST
};

enum answer_action { ACTION_QUEUE, ACTION_RETRY, ACTION_DISCONNECT, ACTION_YES, ACTION_ERROR };

struct answer_row {
	const char *name, *fix;
	enum answer_action action;
};
const struct answer_row *answer_row(enum answer_cause cause);

/* Whether it is a connection of a process of Samba. For any but the process's first one this searches all clients. */
bool client_is_samba(const struct client *cl);
/* What this client gets for that cause */
enum answer_action answer_action(const struct client *cl, enum answer_cause cause);
/* A request has failed, for the reason that text gives. Carries out RETRY and DISCONNECT; YES and ERROR are left
 * to the caller, which sends them. text is borrowed until return. */
enum answer_action answer_decide(struct client *cl, uint32_t reqid, enum answer_cause cause,
				 const char *text);
/* Disconnects any kind of client after a failure that no reply could report; the row has to say DISCONNECT */
void answer_disconnect(struct client *cl, enum answer_cause cause, const char *text);

#endif
