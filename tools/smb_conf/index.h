/* SPDX-License-Identifier: GPL-3.0-or-later */
/* index.h: finds the shares of a configuration by their names, whatever their case */
#ifndef COTDB_SAMBA_INDEX_H
#define COTDB_SAMBA_INDEX_H

#include "lib/samba/smb_conf.h"

struct samba_index {
	struct samba_index_entry {
		char *key; /* the folded name; "" for [global] */
		size_t section;
	} * of; /* by key */
	size_t n;
};

/* The result is the caller's until samba_index_free(). conf may have no sections. */
struct samba_index samba_index_make(const struct smb_conf *conf);
/* The section of the share with that name; 0: there is none */
size_t samba_index_find(const struct samba_index *index, const char *name);
void samba_index_free(struct samba_index *index);
/* The same for a single search, without an index */
size_t samba_section_find(const struct smb_conf *conf, const char *name);

#endif
