/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * other_ports.c: counts the TCP connections to ports other than smbd's, such as those of NFS, for each local address.
 * A move resets them too, but their servers do not report them to the engine.
 */
#include "config.h"
#include "watch.h"

#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>

#define COUNT_EVERY_MS 2000U
#define TCP_PORT       445
#define NBT_PORT       139

/* Samba 4.23 calls them transports: "quic, tcp, nbt:1139, 4450". One with a sign changes the usual list, and QUIC is
 * not TCP (smb.conf(5)). */
static void smb_ports_read(const struct smb_conf *conf, struct listen_ports *ports)
{
	const char *list = "tcp nbt";
	char word[32];

	if (conf->n_sections > 0)
		list = smb_conf_text(conf, 0, "server smb transports",
				     smb_conf_text(conf, 0, "smb ports", list));
	while (smb_list_next(&list, word, sizeof(word))) {
		const char *colon = strrchr(word, ':');
		const unsigned long port = strtoul(colon != NULL ? colon + 1 : word, NULL, 10);
		const bool has_sign = word[0] == '+' || word[0] == '-';

		if (has_sign || strcmp(word, "tcp") == 0)
			listen_ports_add(ports, TCP_PORT);
		if (has_sign || strcmp(word, "nbt") == 0)
			listen_ports_add(ports, NBT_PORT);
		if (port <= UINT16_MAX && word[0] != '-' && strstr(word, "quic") == NULL)
			listen_ports_add(ports, (uint16_t)port);
	}
}

void other_ports_settle(struct watch *w)
{
	struct other_ports *o = &w->other_ports;
	struct listen_ports smb = { { 0 } };

	if (w->now_ms < o->due_ms)
		return;
	o->due_ms = w->now_ms + COUNT_EVERY_MS;
	smb_ports_read(&w->conf, &smb);
	o->is_known = listen_in_use(&smb, &o->use) == 0;
}

json *other_ports_json(const struct watch *w)
{
	const struct listen_use *use = &w->other_ports.use;
	json *to = w->other_ports.is_known ? json_object_new_object() : NULL;

	for (size_t i = 0; to != NULL && i < use->n; i++) {
		const union listen_address *a = &use->at[i];
		const void *ip = a->any.sa_family == AF_INET6 ? (const void *)&a->v6.sin6_addr
							      : (const void *)&a->v4.sin_addr;
		char text[INET6_ADDRSTRLEN];

		if (inet_ntop(a->any.sa_family, ip, text, sizeof(text)) != NULL)
			add_number(to, text, use->connections[i]);
	}
	return to;
}
