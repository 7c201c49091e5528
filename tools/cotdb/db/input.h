/* SPDX-License-Identifier: GPL-3.0-or-later */
/* input.h: makes a plain, seekable file of a backup or saved file that is piped in or compressed */
#ifndef COTDB_DB_INPUT_H
#define COTDB_DB_INPUT_H

#include "tools/common/tool.h"

struct input {
	int fd;
	char path[32]; /* opens the same file again; "": none is open */
	bool is_tar;
};

/* Returns 0, or the exit code of the reported error. Call input_close() in either case. */
int input_open(struct input *in, struct tool *t, const char *path);
/* Also accepts a zeroed struct */
void input_close(struct input *in);

#endif
