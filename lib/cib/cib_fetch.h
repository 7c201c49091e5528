/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_fetch.h: the running cluster's CIB, through libcib (blocks) */
#ifndef COTDB_CIB_FETCH_H
#define COTDB_CIB_FETCH_H

#include "cib.h"

/* As cib_of_tree(); -ENOTCONN: no CIB manager answers */
[[nodiscard]] int cib_fetch(struct cib **cib, char *error, size_t error_size);

/*
 * The file that CIB_file names, as for Pacemaker's own tools; NULL: none. It is for cib_of_file(): libcib refuses every
 * file in a program that has not loaded Pacemaker's schemas (load_file_cib(), 2.1.5).
 */
const char *cib_file_named(void);

#endif
