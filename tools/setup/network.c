/* SPDX-License-Identifier: GPL-3.0-or-later */
/* network.c: the interface for each address, and whether the address is free */
#include "config.h"
#include "setup.h"

#include <stdlib.h>

/* Sets is_configured[k] if Pacemaker has that address */
static void resources_compare(struct setup *s, bool *is_configured)
{
	bool *is_movable = calloc(s->cib->n_primitives + 1, sizeof(*is_movable));

	if (is_movable == NULL || cib_movable(s->cib, is_movable) != 0)
		abort();
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];
		const char *param = cib_address_param(p);
		const char *text = param != NULL ? cib_param(p, param).text : NULL;

		for (size_t k = 0; text != NULL && k < s->addresses.n; k++) {
			if (!public_address_is(&s->addresses.of[k], text))
				continue;
			is_configured[k] = true;
			if (!is_movable[i])
				setup_lack(
				    s,
				    "%s is in use: the resource %s has it; choose a free address",
				    text, p->id);
		}
	}
	free(is_movable);
}

void network_look(struct setup *s)
{
	const size_t lacks = s->lacks.n;
	bool is_configured[PUBLIC_ADDRESSES_MAX] = { false };
	char error[PUBLIC_ADDRESS_ERROR_SIZE];

	resources_compare(s, is_configured);
	for (size_t i = 0; i < s->addresses.n; i++) {
		struct public_address *a = &s->addresses.of[i];

		if (!public_address_place(a, s->t->option[TOOL_OPTION_interface], error))
			setup_lack(s, "%s: %s", s->node, error);
		else if (!s->is_local && s->stage != SETUP_NEW && !is_configured[i])
			setup_lack(
			    s, "the cluster was set up without %s; add it with cotdb addresses add",
			    a->text);
	}
	if (!s->is_local && s->stage == SETUP_NEW && s->lacks.n == lacks &&
	    !public_addresses_are_free(&s->addresses, error))
		setup_lack(s, "%s", error);
}
