/* SPDX-License-Identifier: GPL-3.0-or-later */
/* content.h: what the core needs of content.c, besides what core_types.h has for everyone */
#ifndef COTDB_CORE_CONTENT_H
#define COTDB_CORE_CONTENT_H

#include "core_types.h"

/* Whether the version can be distinguished from others */
bool content_is_named(const struct core_content *a);
bool content_is_none(const struct core_content *a);
/* Whether the records came from elsewhere, without a sequence number */
bool content_is_unnumbered(const struct core_content *a);
/* As content_covers(), but also an empty b has to be in a's history */
bool content_descends(const struct core_content *a, const struct core_history *past,
		      const struct core_content *b);
void history_add(struct core_history *past, struct core_epoch e);
/* Turns a's history into that of its successor in another generation */
void history_next(struct core_history *past, const struct core_content *a);

#endif
