/* SPDX-License-Identifier: GPL-3.0-or-later */
/* helpers_floors.c: the files floors and members. The engine reads them when it starts, and cotdb-floors writes them. */
#include "helpers_private.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/fatal.h"
#include "daemon/common/log.h"
#include "daemon/common/state_file.h"

#define PART_BYTES (IPC_MAX - 256U - 2U * CORE_MAX_NODES) /* leaves space for the members */
#define DEATHS_MAX 7 /* how often the process may die while one table is written */

static void *table_alloc(size_t size)
{
	void *p = malloc(size);

	if (p == NULL)
		fatal(REASON_ENGINE_RESTARTING, "out of memory for the table of floors");
	return p;
}

static void file_load(struct engine *e, const char *name,
		      int (*found)(struct core *c, struct slice table), const char *effect)
{
	char path[PATH_MAX + NAME_MAX], *table = table_alloc(CORE_FLOORS_MAX);
	size_t len;
	int rc;

	snprintf(path, sizeof(path), "%s/%s", e->options->text[OPTION_state_dir], name);
	rc = state_file_read(path, table, CORE_FLOORS_MAX, &len);
	if (rc == 0)
		rc = found(e->core, slice_of(table, len));
	if (rc != 0 && rc != -ENOENT)
		log_warning("ignoring this node's file of %s; %s | file=%s error=%s", name, effect,
			    path, rc == -EBADMSG ? "it is damaged" : strerror(-rc));
	free(table);
}

void helpers_floors_load(struct engine *e)
{
	file_load(e, FLOORS_FILE, core_floors_found, "a cold start may wait for all servers");
	file_load(e, MEMBERS_FILE, core_members_found, "it is rebuilt from what the nodes know");
}

/* The queue can hold any table. If the process has ended, the next one is sent all of it. */
static void floors_send(struct helper *h)
{
	const struct floors_file *f = &h->engine->helpers->floors;

	for (size_t at = 0; f->table != NULL && at < f->len; at += PART_BYTES) {
		bool is_last = f->len - at <= PART_BYTES;
		uint8_t buf[IPC_MAX];
		struct writer w = ipc_begin(buf, IPC_FLOORS_PART);

		writer_u8(&w, is_last);
		writer_block(&w, f->table + at, is_last ? f->len - at : PART_BYTES);
		writer_block(&w, f->table + f->len, is_last ? f->members_len : 0);
		if (channel_send(&h->channel, &w) != 0)
			return;
	}
}

void helpers_floors_save(struct engine *e, struct slice table, struct slice members)
{
	struct floors_file *f = &e->helpers->floors;

	f->table = memcpy(table_alloc(table.len + members.len), table.p, table.len);
	memcpy(f->table + table.len, members.p, members.len);
	f->len = table.len;
	f->members_len = members.len;
	f->deaths = 0;
	floors_send(&f->helper);
}

static void floors_saved(struct engine *e, int rc)
{
	free(e->helpers->floors.table);
	e->helpers->floors.table = NULL;
	core_floors_saved(e->core, rc);
}

static void floors_packet(struct channel *ch, enum ipc_type type, struct cursor *c)
{
	uint32_t error;

	floors_saved(ch->engine, type != IPC_FLOORS_SAVED || cursor_u32(c, &error) || error > 4095
				     ? -EBADMSG
				     : -(int)error);
}

static void floors_ended(struct channel *ch)
{
	helper_ended(ch->owner);
	floors_watch(ch->engine);
}

void floors_watch(struct engine *e)
{
	struct floors_file *f = &e->helpers->floors;

	channel_watch(&f->helper.channel, e->options->number[OPTION_hang_timeout]);
	if (f->table != NULL && !channel_is_open(&f->helper.channel) && ++f->deaths >= DEATHS_MAX)
		floors_saved(e, -ECHILD);
}

void floors_open(struct engine *e)
{
	static const struct channel_events events = { .packet = floors_packet,
						      .ended = floors_ended };

	e->helpers->floors.helper = (struct helper){
		.engine = e,
		.program = "cotdb-floors",
		.events = &events,
		.started = floors_send,
		.queue_max = CORE_FLOORS_MAX / PART_BYTES + 1,
		.is_configured = true,
	};
	helper_start(&e->helpers->floors.helper);
}

void helpers_floors_status(const struct engine *e, struct helper_status *s)
{
	helper_status(&e->helpers->floors.helper, s);
}
