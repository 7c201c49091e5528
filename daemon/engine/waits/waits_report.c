/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * waits_report.c: a node reports to others which process keeps them waiting, with a control that has
 * no answer (COTDB_CONTROL_HELD).
 *
 *   u32 db, u32 pnn and u32 pid of the process that has the record locked, u8 its state, u8 hops,
 *   text program, block key
 *
 * It is sent again each second while the wait lasts, and expires otherwise. A node that has
 * received it passes it on to the nodes that it keeps waiting itself; hops ends that where nodes
 * wait for each other.
 *
 * With db 0 it is about a process, whose pnn and pid are the key. If that is a process of the receiver, it is a question,
 * and the answer is what waits_samba_holder() says.
 */
#include "waits.h"

#include <stdlib.h>
#include "daemon/engine/controls/control_handlers.h"

#define REPORT_VALID_MS 3500U /* allows for a late report */
#define REPORTS_MAX	1024U
#define HOPS_MAX	4U
#define DB_PROCESS	0U

struct waits_report {
	LIST_ENTRY(waits_report) link;
	struct waits_holder holder;
	uint64_t until_ms;
	uint32_t db_id;
	size_t len;
	uint8_t key[];
};

static struct waits_report *report_find(const struct waits *w, uint32_t db_id, struct slice key)
{
	LIST_EACH (t, &w->reported, link)
		if (t->db_id == db_id && slice_equal(slice_of(t->key, t->len), key))
			return t;
	return NULL;
}

const struct waits_holder *waits_reported_holder(const struct waits *w, uint32_t db_id,
						 struct slice key)
{
	const struct waits_report *t = report_find(w, db_id, key);

	return t != NULL ? &t->holder : NULL;
}

static void held_send(struct clients *s, uint32_t pnn, uint32_t db_id, struct slice key,
		      const struct waits_holder *h)
{
	size_t size = 64 + sizeof(h->process.program) + key.len;
	uint8_t *data = malloc(size);
	struct req_control m = { .opcode = COTDB_CONTROL_HELD, .flags = CTDB_CONTROL_NOREPLY };
	struct writer w = writer_of(data, size);

	if (data == NULL || core_is_peer_congested(s->engine->core, pnn_of(pnn))) {
		free(data);
		return;
	}
	writer_u32(&w, db_id);
	writer_u32(&w, h->pnn);
	writer_u32(&w, (uint32_t)h->process.pid);
	writer_u8(&w, (uint8_t)h->process.state);
	writer_u8(&w, (uint8_t)(h->hops + 1));
	writer_text(&w, h->process.program);
	writer_block(&w, key.p, key.len);
	m.data = slice_of(w.p, w.len);
	control_tell(s, pnn, &m);
	free(data);
}

void waits_report_send(struct clients *s, uint32_t pnn, uint32_t db_id, struct slice key,
		       const struct waits_holder *h)
{
	if (h->hops < HOPS_MAX && pnn != h->pnn)
		held_send(s, pnn, db_id, key, h);
}

const struct waits_holder *waits_ask(struct clients *s, uint32_t pnn, pid_t pid)
{
	uint8_t key[8];
	struct writer w = writer_of(key, sizeof(key));

	writer_u32(&w, pnn);
	writer_u32(&w, (uint32_t)pid);
	held_send(s, pnn, DB_PROCESS, slice_of(key, w.len),
		  &(struct waits_holder){ .pnn = pnn, .process.pid = pid });
	return waits_reported_holder(s->waits, DB_PROCESS, slice_of(key, w.len));
}

int32_t control_held(struct control_request *r, struct control_answer *a)
{
	struct waits *w = r->clients->waits;
	struct cursor c = cursor_of(r->data.p, r->data.len);
	struct waits_holder h = { 0 };
	struct waits_report *t;
	struct slice key;
	uint32_t db_id, pid;
	uint8_t state;
	size_t n = 0;

	if (r->client != NULL)
		return control_refuse(a, "this control is for nodes, not for clients");
	if (cursor_u32(&c, &db_id) || cursor_u32(&c, &h.pnn) || cursor_u32(&c, &pid) ||
	    cursor_u8(&c, &state) || cursor_u8(&c, &h.hops) ||
	    cursor_text(&c, h.process.program, sizeof(h.process.program)) ||
	    cursor_block(&c, CORE_MAX_KEY, &key) || h.pnn >= CORE_MAX_NODES || pid > INT32_MAX)
		return control_refuse(a, "malformed data");
	if (db_id == DB_PROCESS && h.pnn == r->engine->pnn) {
		waits_samba_holder(r->clients, (pid_t)pid, &h.process);
		waits_report_send(r->clients, r->from_pnn, db_id, key, &h);
		return 0;
	}
	h.process.pid = (pid_t)pid;
	h.process.state = (char)state;
	for (char *p = h.process.program; *p != '\0'; p++)
		if ((unsigned char)*p < 0x20U || (unsigned char)*p > 0x7EU)
			*p = '?';
	t = report_find(w, db_id, key);
	if (t == NULL) {
		LIST_EACH (x, &w->reported, link)
			n++;
		t = n < REPORTS_MAX ? malloc(sizeof(*t) + key.len) : NULL;
		if (t == NULL)
			return 0;
		t->db_id = db_id;
		t->len = key.len;
		memcpy(t->key, key.p, key.len);
		LIST_INSERT_HEAD(&w->reported, t, link);
	}
	t->holder = h;
	t->until_ms = monotonic_ms() + REPORT_VALID_MS;
	return 0;
}

void waits_reports_each(struct clients *s, uint64_t now_ms,
			void (*f)(void *arg, uint32_t db_id, struct slice key,
				  const struct waits_holder *h),
			void *arg)
{
	LIST_EACH (t, &s->waits->reported, link) {
		if (t->until_ms > now_ms) {
			if (t->db_id != DB_PROCESS)
				f(arg, t->db_id, slice_of(t->key, t->len), &t->holder);
			continue;
		}
		LIST_REMOVE(t, link);
		free(t);
	}
}

void waits_reports_free(struct waits *w)
{
	LIST_EACH (t, &w->reported, link) {
		LIST_REMOVE(t, link);
		free(t);
	}
}
