/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * client_service.c: messages to and from the daemon itself.
 *
 * After each recovery clients are sent RECONFIGURE and IPREALLOCATED, by their own node. CTDB sends
 * the second one when its addresses have moved, which follows each recovery; a client that looks at the
 * addresses then does so here, too. It also follows each move of an address (addresses.c), and is
 * sent once for both.
 *
 * What the ctdb command asks by a message, and waits for an answer to, until it gives up after
 * minutes: a takeover run (client_takeover.c), that there be none for a while (reloadips), a report of
 * memory (rddumpmemory). The question names node and srvid of the process that waits.
 */
#include "client_private.h"

#include <stdio.h>
#include <unistd.h>
#include "daemon/common/log.h"
#include "daemon/engine/deletions/deletions.h"
#include "daemon/engine/controls/control_forward.h"
#include "lib/compat.h"
#include "lib/payload.h"
#include "lib/smbd/crash.h"

/* Answers that wait for the end of an event; a flood of questions is not answered */
#define ANSWERS_MAX (64U << 10)

static const uint64_t service_srvids[] = {
	CTDB_SRVID_TAKEOVER_RUN,
	CTDB_SRVID_DISABLE_TAKEOVER_RUNS,
	CTDB_SRVID_DISABLE_RECOVERIES,
	CTDB_SRVID_MEM_DUMP,
	DELETIONS_SRVID,
};

void clients_service_open(struct clients *s)
{
	for (size_t i = 0; i < sizeof(service_srvids) / sizeof(service_srvids[0]); i++)
		core_register(s->engine->core, CLIENT_ID_SERVICE, service_srvids[i]);
}

static void service_queue(struct clients *s, uint32_t pnn, uint64_t srvid, struct slice data)
{
	size_t size = 16 + data.len;
	uint8_t *p =
	    s->answers.len < ANSWERS_MAX ? queue_reserve(&s->answers, &s->pool, size) : NULL;

	if (p == NULL || srvid == 0)
		return;
	struct writer w = writer_of(p, size);
	writer_u32(&w, pnn);
	writer_u64(&w, srvid);
	writer_block(&w, data.p, data.len);
	queue_commit(&s->answers, w.len);
}

/* who: a node's number, which means success */
static void service_number(struct clients *s, uint32_t who, uint32_t pnn, uint64_t srvid)
{
	uint8_t data[4];
	struct writer w = writer_of(data, sizeof(data));

	writer_u32(&w, who);
	service_queue(s, pnn, srvid, slice_of(w.p, w.len));
}

static void service_memory(struct clients *s, uint32_t pnn, uint64_t srvid)
{
	struct mallinfo2 m = mallinfo2();
	char text[128];
	int n = snprintf(text, sizeof(text),
			 "cotdb has no recovery daemon; cotdb-engine %d: %zu bytes in use\n",
			 (int)getpid(), m.uordblks);

	service_queue(s, pnn, srvid, slice_of(text, (size_t)n + 1));
}

void clients_service_message(struct clients *s, uint64_t srvid, struct slice data)
{
	struct cursor c = cursor_of(data.p, data.len);
	struct ctdb_srvid_request ask;
	struct ctdb_disable_request disable;

	if (srvid == DELETIONS_SRVID) {
		deletions_hurry(s);
		return;
	}
	if (srvid == CTDB_SRVID_TAKEOVER_RUN) /* the client's own node answers */
		return;
	if (srvid == CTDB_SRVID_MEM_DUMP) {
		if (ctdb_srvid_request_decode(&c, &ask) == 0 && c.left == 0)
			service_memory(s, ask.pnn, ask.srvid);
		return;
	}
	if (ctdb_disable_request_decode(&c, &disable) == 0 && c.left == 0)
		service_number(s, s->engine->pnn, disable.pnn, disable.srvid);
}

/* The command waits for an answer of each node that the node map does not call disconnected */
static bool service_for_absent(struct clients *s, uint32_t pnn, uint64_t srvid, struct slice data)
{
	struct cursor c = cursor_of(data.p, data.len);
	struct ctdb_disable_request disable;

	if ((srvid != CTDB_SRVID_DISABLE_TAKEOVER_RUNS && srvid != CTDB_SRVID_DISABLE_RECOVERIES) ||
	    pnn >= CORE_MAX_NODES || member_boot_id(s->engine, pnn) != 0 ||
	    control_standby_flags(s->engine, NULL, pnn, 0) == 0)
		return false;
	if (ctdb_disable_request_decode(&c, &disable) == 0 && c.left == 0)
		service_number(s, pnn, disable.pnn, disable.srvid);
	return true;
}

bool clients_service_in_place(struct client *cl, uint32_t pnn, uint64_t srvid, struct slice data)
{
	if (srvid == SMBD_CRASH_SRVID) {
		client_crash_take(cl, data);
		return true;
	}
	return srvid == CTDB_SRVID_TAKEOVER_RUN ? client_takeover_begin(cl, data)
						: service_for_absent(cl->owner, pnn, srvid, data);
}

void clients_service_answer(struct clients *s)
{
	struct byte_queue now = s->answers;
	struct slice all = queue_slice(&now), data;
	struct cursor c = cursor_of(all.p, all.len);
	uint32_t pnn;
	uint64_t srvid;

	s->answers = (struct byte_queue){ 0 };
	while (cursor_u32(&c, &pnn) == 0 && cursor_u64(&c, &srvid) == 0 &&
	       cursor_block(&c, CTDB_MAX_PACKET, &data) == 0)
		core_message(s->engine->core, pnn, srvid, data);
	queue_clear(&now, &s->pool);
}

void clients_tell_generation(struct clients *s)
{
	struct core *core = s->engine->core;

	s->has_generation_news = false;
	s->has_address_news = true;
	core_message(core, CORE_CURRENT_NODE, CTDB_SRVID_RECONFIGURE, slice_of(NULL, 0));
}

void clients_tell_addresses(struct clients *s)
{
	s->has_address_news = false;
	clients_takeovers_check(s, monotonic_ms());
	core_message(s->engine->core, CORE_CURRENT_NODE, CTDB_SRVID_IPREALLOCATED,
		     slice_of(NULL, 0));
}

void clients_addresses_changed(struct engine *e)
{
	if (e->clients != NULL)
		e->clients->has_address_news = true;
}
