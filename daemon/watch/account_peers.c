/* SPDX-License-Identifier: GPL-3.0-or-later */
/* account_peers.c: asks the other nodes for their Unix accounts, in the job of accounts.c */
#include "config.h"
#include "watch.h"

#include <string.h>
#include "lib/cotdb.h"
#include "lib/protocol.h"
#include "lib/status/ask.h"

#define ASK_MS 3000

static void peer_ask(struct cotdb *h, uint32_t pnn, struct account_peers *peers)
{
	const struct cotdb_control question = { .pnn = pnn, .opcode = COTDB_CONTROL_SERVING };
	struct cotdb_reply reply;
	json *facts = NULL;

	if (cotdb_control(h, &question, &reply) != 0) {
		peers->has_silent = true;
	} else if (reply.status != 0 || status_parse(reply.data, reply.len_bytes, &facts) != 0) {
		peers->has_unknown = true;
	} else if (strcmp(field_text(facts, "smbd", ""), "none") != 0) {
		peers->has_unknown |= field(facts, "agreement") == NULL;
		if (field(facts, "users") != NULL)
			json_object_array_add(peers->facts, json_object_get(facts));
	}
	json_object_put(facts);
}

void account_peers_ask(const struct watch *w, struct account_peers *peers)
{
	struct cotdb *h = NULL;
	json *status = NULL;

	*peers = (struct account_peers){ .facts = json_object_new_array() };
	peers->has_silent = !w->is_active ||
			    cotdb_connect(&h, w->options.text[OPTION_socket], ASK_MS) != 0 ||
			    status_ask(h, w->pnn, &status) != 0;
	FOR_EACH_IN (node, field(status, "nodes"))
		if (field_number(node, "pnn", w->pnn) != w->pnn &&
		    strcmp(field_text(node, "state", ""), "active") == 0)
			peer_ask(h, (uint32_t)field_number(node, "pnn", 0), peers);
	json_object_put(status);
	if (h != NULL)
		cotdb_close(h);
}
