/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_passive.h: the layout without a cluster filesystem (doc/filesystems.md) */
#ifndef COTDB_CIB_PASSIVE_H
#define COTDB_CIB_PASSIVE_H

#include <string.h>
#include "cib.h"

/* Whether there is one smbd, and neither it nor some Filesystem resource is a clone. The nodes then take turns with
 * the filesystem, so no shared one can hold a lock. */
static inline bool cib_is_active_passive(const struct cib *cib)
{
	bool has_moving_filesystem = false;
	size_t n = 0;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (cib_is_smbd(p) && p->clone_id != NULL)
			return false;
		n += cib_is_smbd(p);
		if (p->clone_id == NULL && p->type != NULL && strcmp(p->type, "Filesystem") == 0)
			has_moving_filesystem = true;
	}
	return n == 1 && has_moving_filesystem;
}

#endif
