/* SPDX-License-Identifier: GPL-3.0-or-later */
/* veto.c: whether Pacemaker's configuration allows the fencing of a node (veto.h) */
#include "veto.h"

#include <stdio.h>
#include <string.h>
#include "shell_word.h"

#define NODE "NODE"

static const struct veto_row rows[VETO_COUNT] = {
#define VETO(id, name, covers, cause, fix) { name, VETO_COVERS_##covers, cause, fix },
#include "veto.def"
#undef VETO
};
static_assert(VETO_COUNT <= 15, "a set of vetoes has 16 bits, and the last is taken");

const struct veto_row *veto_find(uint16_t vetoes, bool is_in_ring)
{
	for (unsigned int i = 0; i < VETO_COUNT; i++)
		if ((vetoes & VETO_BIT(i)) != 0 &&
		    (rows[i].covers == VETO_COVERS_ANY || is_in_ring))
			return &rows[i];
	return NULL;
}

void veto_text(const struct veto_row *veto, const char *node, bool is_in_ring, char *text,
	       size_t size)
{
	const char *word = strstr(veto->fix, NODE);
	size_t before = word != NULL ? (size_t)(word - veto->fix) : strlen(veto->fix);
	const struct shell_word quoted = shell_word(node);

	(void)snprintf(text, size, "%s is not fenced: %s; to continue: %.*s%s%s%s", node,
		       veto->cause, (int)before, veto->fix, word != NULL ? quoted.text : "",
		       is_in_ring ? "" : ", or if it is off: cotdb confirm-off ",
		       is_in_ring ? "" : quoted.text);
}
