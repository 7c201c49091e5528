/* SPDX-License-Identifier: GPL-3.0-or-later */
/* crypto.h: the fix of the rule crypto-off (cib_cluster.c), which `cotdb setup` prints too */
#ifndef COTDB_CHECK_CRYPTO_H
#define COTDB_CHECK_CRYPTO_H

#include "lib/cib/cib.h"

/* How to make that corosync encrypt */
const char *check_crypto_fix(const struct cib_corosync *corosync);

#endif
