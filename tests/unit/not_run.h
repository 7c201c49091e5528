/* SPDX-License-Identifier: GPL-3.0-or-later */
/* not_run.h: how a test says that it cannot run on this machine. tests/unit/run looks for these lines. */
#ifndef COTDB_TESTS_NOT_RUN_H
#define COTDB_TESTS_NOT_RUN_H

/* Ends the test as cmocka's skip() does, with a reason */
#define not_run(why)                                                                               \
	do {                                                                                       \
		print_message("not run: %s: %s\n", __func__, why);                                 \
		skip();                                                                            \
	} while (0)

#endif
