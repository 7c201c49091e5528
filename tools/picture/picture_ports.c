/* SPDX-License-Identifier: GPL-3.0-or-later */
/* picture_ports.c: the connections to other ports that the nodes publish, for the commands that list or move addresses */
#include "config.h"
#include "picture.h"

uint64_t picture_other_connections(const struct picture *p, json *address)
{
	const uint64_t pnn = field_number(address, "node.pnn", UINT64_MAX);

	FOR_EACH_NODE (n, p) {
		json *counts = field(n->serving, "other_connections");

		/* An address has dots, so it is no path for field() */
		if (n->pnn == pnn && n->is_recent && json_object_is_type(counts, json_type_object))
			return json_object_get_uint64(
			    json_object_object_get(counts, field_text(address, "address", "")));
	}
	return UINT64_MAX;
}
