/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker_addresses.c: sends the full list of service addresses whenever it changes, if the engine wants it.
 *
 * An address in the CIB is text that an admin has typed. Invalid ones are left out, and logged once for each change of
 * their set.
 */
#include "config.h"
#include "pacemaker.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/common/log.h"
#include "lib/payload.h"

#define ADDRESSES_MAX	 500U /* so many always fit into a packet */
#define RESOURCE_SIZE	 64   /* what the engine keeps of a resource's id, with NUL */
#define COMPLAINT_LENGTH 300U

/* Writes the id, cut at a character boundary */
static void write_resource(struct writer *w, const char *id)
{
	char text[RESOURCE_SIZE];
	size_t len = g_strlcpy(text, id, sizeof(text));

	if (len >= sizeof(text)) {
		len = sizeof(text) - 1;
		while (len > 0 && ((unsigned char)id[len] & 0xC0) == 0x80)
			len--;
		text[len] = '\0';
	}
	writer_text(w, text);
}

static void complain(GString *wrong, const char *id, const char *ip)
{
	char *shown_ip = g_strescape(ip != NULL ? ip : "", NULL);

	if (wrong->len < COMPLAINT_LENGTH)
		g_string_append_printf(wrong, "%s%.64s ip=%.64s", wrong->len > 0 ? ", " : "", id,
				       shown_ip);
	g_free(shown_ip);
}

/* Writes the addresses, and returns their number. An invalid one is added to `wrong`, and cleared in is_service[]. */
static uint32_t write_addresses(struct writer *w, const struct cib *cib, bool *is_service,
				GString *wrong)
{
	char text[CTDB_ADDRESS_TEXT_SIZE];
	struct ctdb_address address;
	uint32_t n = 0;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];
		const char *ip = is_service[i] ? cib_param(p, cib_address_param(p)).text : NULL;
		const char *id = p->id != NULL ? p->id : "";

		if (!is_service[i])
			continue;
		if (ip == NULL || n == ADDRESSES_MAX || ctdb_address_parse(&address, ip, 0) != 0) {
			complain(wrong, id, ip);
			is_service[i] = false;
			continue;
		}
		ctdb_address_text(&address, text);
		writer_text(w, text);
		write_resource(w, id);
		n++;
	}
	return n;
}

static void write_nics(struct writer *w, const struct topology *t, const bool *is_service)
{
	const struct cib_node *own = cib_node_of(t->cib, t->corosync.own_nodeid);
	char nic[CIB_NIC_SIZE];

	writer_u8(w, 1);
	for (size_t i = 0; i < t->cib->n_primitives; i++) {
		if (!is_service[i])
			continue;
		writer_u8(w, (uint8_t)cib_address_nic(t->cib, &t->cib->primitives[i],
						      own != NULL ? own->name : NULL, nic));
		writer_text(w, nic);
	}
}

void addresses_tell(struct pacemaker *p)
{
	struct addresses *a = &p->addresses;
	const struct cib *cib = p->topology.cib;
	GString *wrong;
	struct writer w, number;
	bool *is_service;

	if (!a->is_wanted || cib == NULL)
		return;
	is_service = g_new0(bool, cib->n_primitives + 1);
	if (cib_movable(cib, is_service) != 0) {
		log_error("out of memory for the list of service addresses; keeping the old list");
		g_free(is_service);
		return;
	}
	wrong = g_string_new(NULL);
	w = pacemaker_begin(p, IPC_ADDRESSES);
	number = w;
	writer_u32(&w, 0);
	writer_u32(&number, write_addresses(&w, cib, is_service, wrong));
	write_nics(&w, &p->topology, is_service);
	if (wrong->len > 0 && g_strcmp0(wrong->str, a->wrong) != 0)
		log_warning("ignoring service addresses in the CIB that are invalid or too many: "
			    "%s; their clients reconnect late after a move",
			    wrong->str);
	g_free(a->wrong);
	a->wrong = g_string_free(wrong, FALSE);
	g_free(is_service);
	if (a->told != NULL && a->told_len == w.len && memcmp(a->told, w.p, w.len) == 0)
		return;
	g_free(a->told);
	a->told = g_malloc(w.len);
	memcpy(a->told, w.p, w.len);
	a->told_len = w.len;
	pacemaker_send(&w);
}

void addresses_want(struct pacemaker *p)
{
	p->addresses.is_wanted = true;
	addresses_tell(p);
}
