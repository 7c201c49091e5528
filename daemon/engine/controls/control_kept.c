/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * control_kept.c: the connections that this node keeps for service addresses on other nodes, for the commands that empty
 * it (daemon/engine/addresses/kept.h).
 *
 * KEPT:
 *  { "count": 1, "list": [ { "pid": 300, "client": "192.0.2.77", "client_port": 40000, "address": "192.0.2.10",
 *                            "state": "served" | "held" | "quiet" }, ... (KEPT_CHANGE_MAX at most) ],
 *    "idle_ms": KEPT_IDLE_MS, "booted_us": 1700000000000000 (since 1970),
 *    "failed_ms_ago": 5000, "failed_why": "..." (the last failure to keep a connection, if any) }
 *
 * KEPT_CHANGE takes u32 enum kept_change, and to the end u32 pids. One without a kept connection is ignored.
 */
#include "control_handlers.h"

#include <time.h>
#include "daemon/engine/addresses/connections.h"
#include "lib/json_add.h"
#include "lib/monotonic.h"

int32_t control_next_hops(struct control_request *r, struct control_answer *a)
{
	if (r->client != NULL)
		return control_refuse(a, "this control is for nodes, not for clients");
	if (connections_take_hops(r->engine, r->from_pnn, r->data) != 0)
		return control_refuse(a, "malformed data");
	return 0;
}

static json *kept_json(const struct client *cl, const struct conn *x)
{
	static const char *const states[] = { [CONN_KEPT] = "served",
					      [CONN_HELD] = "held",
					      [CONN_QUIET] = "quiet" };
	json *to = json_object_new_object();
	char text[CTDB_ADDRESS_TEXT_SIZE];
	struct ctdb_connection c;

	conn_describe(x, &c);
	add_number(to, "pid", (uint64_t)cl->pid);
	ctdb_address_text(&c.src, text);
	add_text(to, "client", text);
	add_number(to, "client_port", c.src.port);
	ctdb_address_text(&c.dst, text);
	add_text(to, "address", text);
	add_text(to, "state", states[x->keeping]);
	return to;
}

/* When CLOCK_BOOTTIME was 0. In this order it is never too early, which would make a watch seem older than its handle. */
static uint64_t booted_us(void)
{
	struct timespec up, now;

	(void)clock_gettime(CLOCK_BOOTTIME, &up);
	(void)clock_gettime(CLOCK_REALTIME, &now);
	return (uint64_t)((int64_t)(now.tv_sec - up.tv_sec) * 1000000 +
			  (now.tv_nsec - up.tv_nsec) / 1000);
}

int32_t control_kept(struct control_request *r, struct control_answer *a)
{
	json *to = json_object_new_object(), *list = add_list(to, "list");
	const struct kept *kept = connections_kept(r->engine);
	uint64_t n = 0;

	LIST_EACH (p, &kept->conns->table.places, link) {
		LIST_EACH (x, &p->conns, link) {
			const struct client *cl =
			    x->keeping != CONN_NOT_KEPT ? client_find(r->clients, x->owner) : NULL;

			if (cl != NULL && n++ < KEPT_CHANGE_MAX)
				json_object_array_add(list, kept_json(cl, x));
		}
	}
	add_number(to, "count", n);
	add_number(to, "idle_ms", KEPT_IDLE_MS);
	add_number(to, "booted_us", booted_us());
	if (kept->failed_ms != 0) {
		add_number(to, "failed_ms_ago", monotonic_ms() - kept->failed_ms);
		add_text(to, "failed_why", kept->failed_why);
	}
	return control_answer_json(a, to);
}

int32_t control_kept_change(struct control_request *r, struct control_answer *a)
{
	struct cursor c = cursor_of(r->data.p, r->data.len);
	uint32_t change, pids[KEPT_CHANGE_MAX];
	size_t n = 0;

	if (cursor_u32(&c, &change) || change < KEPT_HOLD || change > KEPT_HOLD_BUSY)
		return control_refuse(a, "unknown change");
	while (n < KEPT_CHANGE_MAX && c.left >= sizeof(pids[0]))
		(void)cursor_u32(&c, &pids[n++]);
	if (c.left != 0)
		return control_refuse(a, "malformed data, or more than %u processes",
				      KEPT_CHANGE_MAX);
	connections_change_kept(r->engine, (enum kept_change)change, pids, n);
	return 0;
}
