/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * log_writer.h: cotdb-log, and what it shares with log_queue.c. After an upgrade, an engine may meet the cotdb-log of
 * another release. It uses that only if struct log_shared has the same size, so change that size with either struct.
 */
#ifndef COTDB_LOG_WRITER_H
#define COTDB_LOG_WRITER_H

#include <stdatomic.h>
#include <stdint.h>
#include "log.h"
#include "space.h"

/* One packet of the queue. It ends with the NUL of its text. */
struct log_line {
	uint32_t at_s; /* log_writer_now_s() */
	int32_t level, pid;
	char ident[20];
	char text[LOG_LINE_MAX];
};

/* In memory that all processes map */
struct log_shared {
	atomic_uint dropped, reported; /* lines; how many of them the log has mentioned */
	atomic_uint space_until_s;     /* how long `space` counts */
	struct space space;
};

/* A clock that is the same in all processes, unlike monotonic_ms() */
uint32_t log_writer_now_s(void);
/* In a new child: sends the errno of opening the log as an int, and then writes what fd delivers, until its end */
[[noreturn]] void log_writer_run(int fd, struct log_shared *shared, const struct options *o);
/* Writes a line of cotdb-log itself. False: this is another process. */
bool log_writer_own(const struct log_line *line);

#endif
