/* SPDX-License-Identifier: GPL-3.0-or-later */
/* pacemaker.h: Pacemaker's part of the picture (picture.h), for programs that have the CIB */
#ifndef COTDB_PICTURE_PACEMAKER_H
#define COTDB_PICTURE_PACEMAKER_H

#include "lib/cib/cib.h"
#include "lib/json_add.h"

/* The fact "pacemaker"; the caller's to put */
json *facts_of_pacemaker(const struct cib *cib);
/* Whether the resource is cotdb, or one of Samba's daemons */
static inline bool is_service(const struct cib_primitive *p)
{
	return cib_is_cotdb(p) || cib_is_smbd(p) || cib_is_winbindd(p) || cib_is_nmbd(p) ||
	       cib_is_witness(p);
}

/* Whether `cotdb addresses empty --until-reboot` keeps the addresses off it */
bool node_stays_empty(const struct cib_node *node);

#endif
