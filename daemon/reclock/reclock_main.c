/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * reclock_main.c: libexec/cotdb/cotdb-reclock. One request after the other (ipc.h), each answered
 * once, with how long it took. Waiting for the file system or the lock manager is all it is for.
 */
#include <stdio.h>
#include <string.h>
#include "daemon/common/helper_begin.h"
#include "daemon/common/ipc.h"
#include "reclock.h"
#include "daemon/common/log.h"
#include "daemon/common/options_reload.h"
#include "lib/monotonic.h"
#include "witness.h"

#define SLOW_US 1000000U

static int lock_answer(struct reclock *r, int type)
{
	static const char *const names[] = { "held",	  "refused", "error",
					     "not-empty", "timeout", "down" };
	static const char *const requests[] = { "acquire", "test", "check", "release" };
	enum core_reclock_result result = CORE_RECLOCK_REFUSED;
	uint64_t start = monotonic_us(), took;
	uint8_t buf[IPC_MAX];
	struct writer w;
	int level = LOG_INFO;

	switch (type) {
	case IPC_LOCK_TRY:
		result = reclock_try(r);
		break;
	case IPC_LOCK_PROBE:
		result = reclock_probe(r);
		break;
	case IPC_LOCK_CHECK:
		result = reclock_check(r);
		break;
	case IPC_LOCK_RELEASE:
		reclock_release(r);
		break;
	default:
		return -1;
	}
	took = monotonic_us() - start;
	if (type == IPC_LOCK_CHECK && result == CORE_RECLOCK_HELD)
		level = LOG_DEBUG; /* once a second: not for the flight recorder */
	log_at(took >= SLOW_US ? LOG_WARNING : level,
	       "recovery lock%s: %s | request=%s result=%s took_us=%llu lock=%s",
	       took >= SLOW_US ? " is slow" : "", r->text, requests[type - IPC_LOCK_TRY],
	       names[result], (unsigned long long)took, r->options->text[OPTION_recovery_lock]);
	w = ipc_begin(buf, IPC_LOCK_RESULT);
	writer_u32(&w, (uint32_t)result);
	writer_u64(&w, r->id.dev);
	writer_u64(&w, r->id.ino);
	writer_u64(&w, r->id.size);
	writer_u64(&w, took);
	writer_text(&w, r->text);
	return ipc_send(IPC_FD, &w);
}

static int witness_answer(struct core_witness_answer a)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_WITNESS_RESULT);

	writer_u32(&w, (uint32_t)a.result);
	writer_u64(&w, a.number);
	writer_block(&w, a.table.p, a.table.len);
	writer_text(&w, a.error);
	return ipc_send(IPC_FD, &w);
}

static int request_answer(struct reclock *r, int type, struct cursor *c)
{
	struct slice table;
	uint64_t number;
	uint8_t is_poll;

	if (type == IPC_WITNESS_READ)
		return cursor_u8(c, &is_poll) ? -1 : witness_answer(witness_read(r, is_poll != 0));
	if (type != IPC_WITNESS_WRITE)
		return cursor_end(c) ? -1 : lock_answer(r, type);
	if (cursor_u64(c, &number) || cursor_block(c, IPC_MAX, &table))
		return -1;
	return witness_answer(witness_write(r, number, table));
}

/* For the supervisor, when an engine has ended */
static int leave_only(char **option)
{
	struct options o;
	struct reclock r;
	char error[512];

	options_init(&o);
	for (; *option != NULL; option++) {
		if (options_parse(&o, *option, error, sizeof(error)) != 0) {
			fprintf(stderr, "cotdb-reclock: %s\n", error);
			return 2;
		}
	}
	if (reclock_init(&r, &o))
		reclock_leave(&r);
	return 0;
}

int main(int argc, char **argv)
{
	struct options o;
	struct reclock r;
	int rc;

	if (argc > 1 && strcmp(argv[1], RECLOCK_LEAVE) == 0)
		return leave_only(argv + 2);
	rc = helper_begin(argc, argv, "cotdb-reclock", &o);
	if (rc != 0)
		return rc;
	if (!reclock_init(&r, &o))
		return 2;
	monotonic_skip_pauses();
	reclock_leave(&r); /* the process before this one may have been killed */
	for (;;) {
		uint8_t buf[IPC_MAX];
		struct cursor c;
		int type = ipc_receive(IPC_FD, buf, &c);

		if (type == 0)
			break;
		if (type == IPC_OPTIONS) {
			(void)options_reload(&o, &c);
			continue;
		}
		if (type < 0 || request_answer(&r, type, &c) != 0) {
			log_error("exiting: cannot communicate with cotdb-engine, which restarts "
				  "this process if it still runs");
			rc = 1;
			break;
		}
	}
	reclock_release(&r);
	log_close();
	return rc;
}
