/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floors_main.c: libexec/cotdb/cotdb-floors writes this node's table of floors to state_dir. Each generation waits for
 * that, so it is not left to a process that may be waiting for a client or for the cluster filesystem.
 */
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include "daemon/common/helper_begin.h"
#include "daemon/common/ipc.h"
#include "daemon/common/log.h"
#include "daemon/common/state_file.h"
#include "daemon/core/core_floors.h"

static int file_save(const struct options *o, const char *name, struct slice bytes)
{
	const struct state_text text = { (char *)(uintptr_t)bytes.p, bytes.len, bytes.len, 0 };
	char path[PATH_MAX + NAME_MAX];

	snprintf(path, sizeof(path), "%s/%s", o->text[OPTION_state_dir], name);
	return state_file_replace(path, &text);
}

/* The members come first, because the new table may no longer name some of them */
static int table_save(const struct options *o, const struct writer *table, struct slice members)
{
	uint8_t buf[IPC_MAX];
	struct writer w = ipc_begin(buf, IPC_FLOORS_SAVED);
	int rc = table->failed ? -EOVERFLOW : 0;

	if (rc == 0 && members.len > 0)
		rc = file_save(o, MEMBERS_FILE, members);
	if (rc == 0)
		rc = file_save(o, FLOORS_FILE, slice_of(table->p, table->len));
	writer_u32(&w, (uint32_t)-rc);
	return ipc_send(IPC_FD, &w);
}

int main(int argc, char **argv)
{
	static uint8_t bytes[CORE_FLOORS_MAX], buf[IPC_MAX];
	struct writer table = writer_of(bytes, sizeof(bytes));
	struct options o;
	struct slice part, members;
	struct cursor c;
	uint8_t is_last;
	int type, rc = helper_begin(argc, argv, "cotdb-floors", &o);

	if (rc != 0)
		return rc;
	while ((type = ipc_receive(IPC_FD, buf, &c)) == IPC_FLOORS_PART &&
	       !cursor_u8(&c, &is_last) && !cursor_block(&c, IPC_MAX, &part) &&
	       !cursor_block(&c, IPC_MAX, &members)) {
		writer_bytes(&table, part.p, part.len);
		if (is_last == 0)
			continue;
		if (table_save(&o, &table, members) != 0)
			break;
		table = writer_of(bytes, sizeof(bytes));
	}
	log_close();
	return type != 0;
}
