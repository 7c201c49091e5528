/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * watches.c: see the header.
 *
 * No database has the watches. smbd registers a handle with its node's notifyd at the first notify, until the handle is
 * closed (change_notify_create(), source3/smbd/notify.c). This asks for that list as `smbstatus --notify` does, which
 * itself reaches only the local notifyd, and cannot be relied on after an update (census.c).
 *
 * If a watched directory is renamed, its entry outlives the handle, because smbd removes it under the new name
 * (fsp_unbind_smb(), source3/smbd/files.c). So a watch accounts only for a handle that was opened before it.
 */
#include "config.h"
#include "watches.h"

#include <inttypes.h>
#include <limits.h>
#include <unistd.h>
#include "lib/monotonic.h"
#include "lib/protocol.h"
#include "lib/samba_notify.h"
#include "tools/common/ask.h"

#define BROADCAST_MS	1500U
#define SEARCH_AGAIN_MS 5000U
#define ANSWER_MS	1000U
#define SAME_PATH_MAX	64U /* further watches of a process and path are not counted */
#define KEY_SIZE	32
/* Differs from the srvid of a traverse, which may be under way (ask_records.c) */
#define OWN_SRVID (CTDB_SRVID_TOOL | UINT64_C(1) << 32 | (uint64_t)getpid())

/* Those of one process and path */
struct watch_list {
	uint64_t *since_us; /* since 1970 */
	size_t n;
};

/* ---- the list ---- */

static const xmlChar *process_key(const struct samba_process *p, char key[KEY_SIZE])
{
	(void)snprintf(key, KEY_SIZE, "%" PRId32 ":%" PRIx64, p->pid, p->unique_id);
	return BAD_CAST key;
}

/* A share's root is PATH/. in locking.tdb, and with or without the dot in notifyd, depending on the version */
static const xmlChar *path_key(char *path)
{
	const size_t len = strlen(path);

	if (len >= 2 && strcmp(path + len - 2, "/.") == 0)
		path[len - 2] = '\0';
	return BAD_CAST path;
}

static void watch_add(void *watches, struct slice name, const struct samba_process *p,
		      uint64_t uptime_us)
{
	char key[KEY_SIZE], *path;
	struct watches *w = watches;
	struct watch_list *list;

	if (name.len >= PATH_MAX)
		return;
	path = text_format("%.*s", (int)name.len, (const char *)name.p);
	list = xmlHashLookup2(w->lists, process_key(p, key), path_key(path));
	if (list == NULL) {
		list = zeroed(1, sizeof(*list));
		if (xmlHashAddEntry2(w->lists, BAD_CAST key, BAD_CAST path, list) != 0)
			abort();
	}
	free(path);
	if (list->n == SAME_PATH_MAX)
		return;
	list->since_us = allocated(reallocarray(list->since_us, list->n + 1, sizeof(uint64_t)));
	list->since_us[list->n++] = w->booted_us + uptime_us;
}

/* It takes the oldest that fits, which leaves the newer ones for newer handles */
bool watches_take(struct watches *w, const struct samba_open *open, const struct samba_file *file)
{
	char key[KEY_SIZE], *path = text_format("%s/%s", file->directory, file->path);
	struct watch_list *list =
	    xmlHashLookup2(w->lists, process_key(&open->process, key), path_key(path));
	uint64_t *best = NULL;

	free(path);
	for (size_t i = 0; list != NULL && i < list->n; i++)
		if (list->since_us[i] >= open->opened_us &&
		    (best == NULL || list->since_us[i] < *best))
			best = &list->since_us[i];
	if (best != NULL)
		*best = list->since_us[--list->n];
	return best != NULL;
}

static void list_free(void *list, const xmlChar *unused)
{
	(void)unused;
	free(((struct watch_list *)list)->since_us);
	free(list);
}

void watches_end(struct watches *w)
{
	xmlHashFree(w->lists, list_free);
	w->lists = NULL;
}

/* ---- notifyd ---- */

/* The next message of that type and node. Its data is lent until the next use of h. */
static bool message_await(struct cotdb *h, uint32_t type, uint32_t pnn, uint64_t end_ms,
			  struct samba_message *m)
{
	struct cotdb_event e;

	for (uint64_t left_ms; (left_ms = ms_since(end_ms, monotonic_ms())) > 0;) {
		if (cotdb_event_wait(h, &e, (int)left_ms) != 1)
			return false;
		if (samba_message_parse(slice_of(e.data, e.len_bytes), m) == 0 && m->type == type &&
		    m->from.pnn == pnn)
			return true;
	}
	return false;
}

static void notifyd_search(struct watches *w, struct cotdb *h, uint32_t pnn)
{
	struct samba_message m;

	if (cotdb_register(h, CTDB_SRVID_SAMBA_NOTIFY_PROXY) == 0 &&
	    message_await(h, SAMBA_NOTIFY_REC_CHANGES, pnn, monotonic_ms() + BROADCAST_MS, &m))
		w->notifyd = m.from.pid;
	w->searched_ms = monotonic_ms();
}

/* Samba answers a process of its own node through a socket that we do not have, unless that node has another number
 * (messaging_send_iov_from(), source3/lib/messages.c). The unique_id tells the answer from a late one. */
static bool notifyd_ask(struct watches *w, struct cotdb *h, uint32_t pnn)
{
	const uint64_t end_ms = monotonic_ms() + ANSWER_MS;
	const struct samba_message question = {
		.to = { .pid = w->notifyd, .pnn = pnn },
		.from = { .pid = OWN_SRVID,
			  .pnn = cotdb_pnn(h) != pnn ? cotdb_pnn(h) : COTDB_CURRENT_NODE,
			  .unique_id = monotonic_ns() },
		.type = SAMBA_NOTIFY_GET_DB,
	};
	uint8_t bytes[SAMBA_MESSAGE_BYTES];
	struct writer out = writer_of(bytes, sizeof(bytes));
	struct samba_message answer;

	samba_message_write(&out, &question);
	if (cotdb_register(h, OWN_SRVID) != 0 ||
	    cotdb_message_send(h, pnn, w->notifyd, bytes, out.len) != 0)
		return false;
	while (message_await(h, SAMBA_NOTIFY_DB, pnn, end_ms, &answer))
		if (answer.to.unique_id == question.from.unique_id)
			return samba_watches_parse(answer.data, pnn, watch_add, w) == 0;
	return false;
}

void watches_read(struct watches *w, const struct operation *o, uint32_t pnn, bool may_search)
{
	struct tool t = tool_brief(o);
	struct cotdb *h = NULL;

	w->lists = xmlHashCreate(1024);
	may_search &= w->searched_ms == 0 || monotonic_ms() - w->searched_ms >= SEARCH_AGAIN_MS;
	if ((w->notifyd == 0 && !may_search) || ask_connect(&t, &h) != 0)
		return;
	if (w->notifyd == 0)
		notifyd_search(w, h, pnn);
	if (w->notifyd != 0 && !notifyd_ask(w, h, pnn)) {
		w->notifyd = 0;
		watches_end(w);
		w->lists = xmlHashCreate(1);
	}
	cotdb_close(h);
}
