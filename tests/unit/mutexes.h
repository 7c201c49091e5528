/* SPDX-License-Identifier: GPL-3.0-or-later */
/* mutexes.h: for tests of TDB files with robust mutexes. qemu-user has none: it lacks set_robust_list(2). */
#ifndef COTDB_TESTS_MUTEXES_H
#define COTDB_TESTS_MUTEXES_H

#include <sys/types.h>
#include <tdb.h>
#include "not_run.h"

/* For tdb_open(). Without mutexes, the engine and Samba use fcntl locks, too. */
#define MUTEXES_IF_ANY (tdb_runtime_check_for_robust_mutexes() ? TDB_MUTEX_LOCKING : 0)

#define need_mutexes()                                                                             \
	do {                                                                                       \
		if (!tdb_runtime_check_for_robust_mutexes())                                       \
			not_run("it needs robust mutexes");                                        \
	} while (0)

#endif
