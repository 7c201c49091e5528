/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * exit_reason.h: the sentence that an agent gives for a failure. Pacemaker keeps 128 bytes of it
 * (EXIT_REASON_MAX_LEN, lib/services/services_linux.c), so a longer one is made to fit here.
 */
#ifndef COTDB_EXIT_REASON_H
#define COTDB_EXIT_REASON_H

#include <stddef.h>
#include "reason.h"

#define EXIT_REASON_MAX 128U /* bytes, without the NUL */
/* smbd's agent puts these words before the reason of `cotdb supervisor wait` */
#define EXIT_REASON_WAITING "waiting for cotdbd"
#define EXIT_REASON_OF_WAIT (EXIT_REASON_MAX - (sizeof(EXIT_REASON_WAITING ": ") - 1))

/* Makes a sentence fit into max bytes, without the NUL. Long values, such as paths, are abbreviated. If that is not
 * enough, it ends early: before a semicolon, or else after a word, with " ...". */
void exit_reason_fit(char *text, size_t max);

/* Shortens the daemon's message: the reason's sentence, or that with details after a colon. If that is too long, the
 * details come first, and then the whole of a short sentence. size: more than EXIT_REASON_OF_WAIT */
void exit_reason_of(enum reason reason, const char *sentence, char *text, size_t size);

#endif
