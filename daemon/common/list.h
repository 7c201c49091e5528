/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * list.h: linked lists, for all programs of the daemon. They are those of queue(7):
 *
 *   LIST    newest first, and for hash chains. All 0 is an empty one.
 *   TAILQ   oldest first. It needs TAILQ_INIT(), and cannot be moved or copied.
 *
 * Both remove an element without a search.
 */
#ifndef COTDB_LIST_H
#define COTDB_LIST_H

#include <stddef.h>
#include <sys/queue.h>

/* A loop that declares x. Its body may remove and free x, but no other element. */
#define LIST_EACH(x, head, link)  LIST_EACH_(x, LIST_FIRST(head), LIST_NEXT(x, link))
#define TAILQ_EACH(x, head, link) LIST_EACH_(x, TAILQ_FIRST(head), TAILQ_NEXT(x, link))

#define LIST_EACH_(x, first, next)                                                                 \
	for (typeof(*(first)) *x = (first), *x##_next = NULL; x != NULL && (x##_next = (next), 1); \
	     x = x##_next)

#endif
