/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_passive.h: the layout without a cluster filesystem (doc/filesystems.md) */
#ifndef COTDB_CIB_PASSIVE_H
#define COTDB_CIB_PASSIVE_H

#include "cib.h"

/* There is one smbd, and it is no clone. The nodes then take turns with the filesystem, so there is none for a lock. */
static inline bool cib_is_active_passive(const struct cib *cib)
{
	size_t n = 0;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (cib_is_smbd(&cib->primitives[i]) && cib->primitives[i].clone_id != NULL)
			return false;
		n += cib_is_smbd(&cib->primitives[i]);
	}
	return n == 1;
}

#endif
