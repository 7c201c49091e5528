/* SPDX-License-Identifier: GPL-3.0-or-later */
/* qemu.h: for tests that cannot run with qemu-user, as in tests/cross */
#ifndef COTDB_TESTS_QEMU_H
#define COTDB_TESTS_QEMU_H

#include <stdlib.h>
#include "not_run.h"

#define not_with_qemu(why)                                                                         \
	do {                                                                                       \
		if (getenv("QEMU_LD_PREFIX") != NULL)                                              \
			not_run("with qemu-user, " why);                                           \
	} while (0)

#endif
