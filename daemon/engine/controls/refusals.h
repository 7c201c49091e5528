/* SPDX-License-Identifier: GPL-3.0-or-later */
/* refusals.h: see refusals.c */
#ifndef COTDB_REFUSALS_H
#define COTDB_REFUSALS_H

#include "control.h"

enum {
	REFUSALS_MAX = 16,
	REFUSAL_LISTED_MS = 3600000, /* how long `cotdb status` lists one */
	REFUSAL_AGAIN_MS = 60000,    /* the least time between two identical log lines */
	REFUSAL_LINES = 20,	     /* the limit for all lines in that time */
	REFUSAL_PROGRAM_SIZE = 32,
};

struct refusal {
	uint32_t opcode;
	const char *answer; /* the name of the row by which it was disconnected; NULL: it was not */
	uint32_t pnn;	    /* the node that was asked */
	uint32_t client_pnn; /* whose client asked */
	pid_t pid;	     /* 0: a client of another node */
	char program[REFUSAL_PROGRAM_SIZE];
	char text[CONTROL_TEXT_SIZE]; /* printable ASCII */
	uint64_t serial;	      /* grows with each refusal; 0: this place is free */
	uint64_t last_ms, logged_ms, times;
};

struct refusals {
	struct refusal list[REFUSALS_MAX];
	uint64_t serial;    /* of the last one */
	uint64_t window_ms; /* when the count of lines began */
	unsigned int lines;
};

/* In place of an opcode, when only the header could be read, or for a disconnect */
#define CONTROL_MALFORMED UINT32_MAX
/* In place of an opcode, for the message that asks for a takeover run */
#define CONTROL_TAKEOVER_RUN (UINT32_MAX - 1)

/* A client of this node was refused, or one of another node that wants no answer (pid 0). Remembers it and logs it,
 * unless Samba's normal work has such refusals. text is borrowed until return. */
void refusal_note(struct clients *s, pid_t pid, uint32_t client_pnn, uint32_t pnn, uint32_t opcode,
		  const char *text);
/* The same for a client that is about to be disconnected; this is logged each time */
void refusal_note_disconnect(const struct client *cl, enum answer_cause cause, const char *text);
/* The list "refused" of status.c, newest first */
struct json_object *refusals_json(const struct clients *s, uint64_t now_ms);

#endif
