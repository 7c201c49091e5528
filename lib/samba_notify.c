/* SPDX-License-Identifier: GPL-3.0-or-later */
/* samba_notify.c: see samba_notify.h */
#include "samba_notify.h"

#include <errno.h>
#include <time.h>

/* ---- the header: message_hdr_put(), source3/lib/messages_util.c ---- */

static void party_write(struct writer *w, const struct samba_party *p)
{
	writer_le64(w, p->pid);
	writer_le32(w, 0);
	writer_le32(w, p->pnn);
	writer_le64(w, p->unique_id);
}

static bool party_read(struct cursor *in, struct samba_party *p)
{
	return !cursor_le64(in, &p->pid) && !cursor_skip(in, 4) && !cursor_le32(in, &p->pnn) &&
	       !cursor_le64(in, &p->unique_id);
}

void samba_message_write(struct writer *w, const struct samba_message *m)
{
	party_write(w, &m->to);
	party_write(w, &m->from);
	writer_le32(w, m->type);
}

int samba_message_parse(struct slice bytes, struct samba_message *m)
{
	struct cursor in = cursor_of(bytes.p, bytes.len);

	if (!party_read(&in, &m->to) || !party_read(&in, &m->from) || cursor_le32(&in, &m->type))
		return -EBADMSG;
	m->data = slice_of(in.p, in.left);
	return 0;
}

/* ---- the list: notifyd_get_db(), source3/smbd/notifyd/notifyd.c ---- */

static bool block_read(struct cursor *in, struct slice *block)
{
	uint64_t len;

	return !cursor_le64(in, &len) && len <= in->left && !cursor_bytes(in, (size_t)len, block);
}

/* An entry has a struct notifyd_instance for each handle, in the host's layout. It begins with a server_id and a
 * time. The rest differs between versions, so these are searched for. A wrong find lacks the random unique_id of a real process. */
static void entry_visit(struct slice path, struct slice entry, uint32_t pnn,
			samba_watch_visit *visit, void *arg)
{
	struct cursor at = cursor_of(entry.p, entry.len);

	do {
		struct cursor in = at;
		struct samba_process p = { 0 };
		struct timespec since;
		struct slice bytes;
		uint32_t task;
		uint64_t pid;

		if (cursor_u64(&in, &pid) || cursor_u32(&in, &task) || cursor_u32(&in, &p.pnn) ||
		    cursor_u64(&in, &p.unique_id) || cursor_bytes(&in, sizeof(since), &bytes))
			return;
		memcpy(&since, bytes.p, sizeof(since));
		p.pid = (int32_t)(pid & INT32_MAX);
		if (pid > 0 && pid <= INT32_MAX && task == 0 && p.pnn == pnn)
			visit(arg, path, &p,
			      (uint64_t)since.tv_sec * 1000000 + (uint64_t)since.tv_nsec / 1000);
	} while (!cursor_skip(&at, sizeof(uint32_t)));
}

int samba_watches_parse(struct slice data, uint32_t pnn, samba_watch_visit *visit, void *arg)
{
	struct cursor in = cursor_of(data.p, data.len);
	struct slice path, entry;

	if (cursor_skip(&in, sizeof(uint64_t))) /* the number of its next broadcast */
		return -EBADMSG;
	while (in.left > 0) {
		if (!block_read(&in, &path) || !block_read(&in, &entry))
			return -EBADMSG;
		entry_visit(path, entry, pnn, visit, arg);
	}
	return 0;
}
