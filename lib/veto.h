/* SPDX-License-Identifier: GPL-3.0-or-later */
/* veto.h: whether Pacemaker's configuration allows the fencing of a node; the table is veto.def */
#ifndef COTDB_VETO_H
#define COTDB_VETO_H

#include <stddef.h>
#include <stdint.h>

enum veto {
#define VETO(id, name, covers, cause, fix) VETO_##id,
#include "veto.def"
#undef VETO
	VETO_COUNT
};
/* A set of vetoes is a uint16_t of these */
#define VETO_BIT(veto) ((uint16_t)(1U << (veto)))
/* Comes with the vetoes, and forbids nothing: the last action of cotdb's resource there was a stop that succeeded */
#define VETO_STOP_IS_PROVEN VETO_BIT(15)

struct veto_row {
	const char *name; /* "maintenance-mode": stable, for scripts */
	enum { VETO_COVERS_ANY, VETO_COVERS_FAILURE } covers;
	const char *cause, *fix;
};

/* The one decision about every fencing that cotdb asks for: the veto that forbids it, or NULL if it is allowed.
 * vetoes: those that hold for the node (lib/cib/cib_vetoes.c); is_in_ring: corosync still sees it. */
const struct veto_row *veto_find(uint16_t vetoes, bool is_in_ring);
/* For the admin: why the node is not fenced, and what to type */
void veto_text(const struct veto_row *veto, const char *node, bool is_in_ring, char *text,
	       size_t size);

#endif
