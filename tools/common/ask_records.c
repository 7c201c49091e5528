/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask_records.c: see ask_records.h */
#include "ask_records.h"

#include <errno.h>
#include <unistd.h>
#include "lib/monotonic.h"
#include "lib/payload.h"
#include "lib/protocol.h"

#define FLAGS_AT 16U /* in a record's header */

static int traverse_start(struct cotdb *h, uint32_t db_id, uint32_t pnn)
{
	struct ctdb_traverse_start start = { .db_id = db_id,
					     .srvid = CTDB_SRVID_TOOL | (uint64_t)getpid() };
	struct ctdb_traverse_all file = { .db_id = db_id, .pnn = pnn, .srvid = start.srvid };
	uint8_t data[ctdb_traverse_all_SIZE];
	struct writer w = writer_of(data, sizeof(data));
	struct cotdb_control c = { .pnn = COTDB_CURRENT_NODE, .data = data };
	struct cotdb_reply reply;

	if (pnn == ASK_ALL_NODES) {
		c.opcode = CTDB_CONTROL_TRAVERSE_START;
		ctdb_traverse_start_encode(&w, &start);
	} else {
		c.opcode = COTDB_CONTROL_TRAVERSE_FILE;
		ctdb_traverse_all_encode(&w, &file);
	}
	c.len_bytes = w.len;
	if (cotdb_register(h, start.srvid) != 0 || cotdb_control(h, &c, &reply) != 0 ||
	    reply.status != 0)
		return -EREMOTEIO;
	return 0;
}

static int traverse_read(struct cotdb *h, uint64_t deadline_ms, record_visit *visit, void *arg)
{
	for (uint64_t left_ms; (left_ms = ms_since(deadline_ms, monotonic_ms())) > 0;) {
		struct ctdb_rec_data r;
		struct cotdb_event e;
		struct cursor in;
		uint32_t flags;
		int rc = cotdb_event_wait(h, &e, (int)left_ms);

		if (rc != 1)
			return rc < 0 ? rc : -ETIMEDOUT;
		in = cursor_of(e.data, e.len_bytes);
		if (ctdb_rec_data_decode(&in, &r) != 0)
			return -EBADMSG;
		if (r.key.len == 0)
			return 0;
		in = cursor_of(r.data.p, r.data.len);
		if (cursor_skip(&in, FLAGS_AT) || cursor_u32(&in, &flags) || cursor_skip(&in, 4))
			return -EBADMSG;
		if ((rc = visit(arg, r.key, flags, slice_of(in.p, in.left))) != 0)
			return rc;
	}
	return -ETIMEDOUT;
}

/* Closing the connection ends an unfinished traverse. */
int ask_records(const char *socket, uint32_t db_id, uint32_t pnn, uint64_t deadline_ms,
		record_visit *visit, void *arg)
{
	struct cotdb *h = NULL;
	int rc = cotdb_connect(&h, socket, (int)ms_since(deadline_ms, monotonic_ms()));

	if (rc == 0 && (rc = traverse_start(h, db_id, pnn)) == 0)
		rc = traverse_read(h, deadline_ms, visit, arg);
	cotdb_close(h);
	return rc;
}

int ask_process_exists(struct cotdb *h, const struct samba_process *p)
{
	uint8_t data[12];
	struct writer w = writer_of(data, sizeof(data));
	struct cotdb_control c = { .pnn = p->pnn,
				   .opcode = CTDB_CONTROL_CHECK_PID_SRVID,
				   .data = data,
				   .len_bytes = sizeof(data) };
	struct cotdb_reply reply;
	int rc;

	ctdb_pid_srvid_encode(&w, &(struct ctdb_pid_srvid){ .pid = p->pid, .srvid = p->unique_id });
	rc = cotdb_control(h, &c, &reply);
	return rc != 0 ? rc : reply.status == 0;
}
