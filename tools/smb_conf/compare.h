/* SPDX-License-Identifier: GPL-3.0-or-later */
/* compare.h: the effective settings in which two of Samba's configurations differ */
#ifndef COTDB_SAMBA_COMPARE_H
#define COTDB_SAMBA_COMPARE_H

#include "lib/samba/smb_conf.h"

#define SAMBA_NO_SECTION ((size_t)-1)

/* The texts are lent by the configurations */
struct samba_difference {
	const char *section;
	size_t section_before, section_after; /* indexes, or SAMBA_NO_SECTION */
	const char *name;		      /* NULL: only one configuration has the section */
	const char *before, *after; /* NULL: not set, as only a parametric option can be */
};

/*
 * Calls found() for each difference; both are loaded with SAMBA_ALL. One that a share only inherits is reported once,
 * for [global].
 *
 * "include" and "copy" are not compared, because their effects are. But smbd loads a share of the registry alone, when
 * a client asks for it (find_service()), while testparm loads them all. The results differ only if a share has "copy",
 * at which smbd stops reading it. So in a registry, that setting is a difference by itself.
 */
void samba_compare(const struct smb_conf *before, const struct smb_conf *after,
		   bool is_after_registry,
		   void (*found)(const struct samba_difference *difference, void *arg), void *arg);
/* As part of a sentence: a value in quotes, or "not set". The caller frees the result. */
char *samba_value_text(const char *value);

#endif
