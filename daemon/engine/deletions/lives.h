/* SPDX-License-Identifier: GPL-3.0-or-later */
/* lives.h: whether a process of Samba, on any node, has certainly ended */
#ifndef COTDB_LIVES_H
#define COTDB_LIVES_H

#include "daemon/engine/clients/client_private.h"
#include "lib/samba_record.h"

#define LIVES_MAX 1024U

/* The processes of other members that were asked about last. All zero at first. */
struct lives {
	struct life {
		struct samba_process process;
		uint64_t asked_ms; /* 0: no answer is awaited */
		bool is_due;	   /* the question has yet to be sent */
		bool has_ended;
	} life[LIVES_MAX]; /* by the number of the question, modulo LIVES_MAX */
	uint64_t questions;
	bool has_due;
};

/* False if it lives, or if that is not known yet. It changes nothing in the core, so it may be called within an op. */
bool lives_has_ended(struct clients *s, struct lives *l, const struct samba_process *p);
/* Asks other nodes about the processes that were not known to have ended. deletions_answered() follows. */
void lives_ask(struct clients *s, struct lives *l);
void lives_answered(struct lives *l, uint32_t pnn, uint32_t question, bool has_ended);

#endif
