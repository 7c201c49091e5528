/* SPDX-License-Identifier: GPL-3.0-or-later */
/* kernel_watch.h: see kernel_watch.c */
#ifndef COTDB_KERNEL_WATCH_H
#define COTDB_KERNEL_WATCH_H

#include "address_book.h"
#include "daemon/common/loop.h"

struct kernel_watch;

/* Keeps the book up to date with this node's interfaces and addresses. Calls changed(data) whenever the book is
 * complete again. 0 or -errno; the caller closes *watch. */
int kernel_watch_open(struct loop *l, struct address_book *b, loop_due changed, void *data,
		      struct kernel_watch **watch);
/* Call each second: retries after a failure */
void kernel_watch_second(struct kernel_watch *w);
/* NULL is fine */
void kernel_watch_close(struct kernel_watch *w);

/* Makes sure that the kernel keeps the other IPv4 addresses of a subnet on this interface when the first one is removed.
 * 0: it did so already; 1: it does from now on; -errno. */
int kernel_promote_secondaries(const char *interface);

#endif
