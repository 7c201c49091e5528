/* SPDX-License-Identifier: GPL-3.0-or-later */
/* saved_text.h: text files as people save them: on Windows or an old Mac, with a byte order mark, or in UTF-16 */
#ifndef COTDB_SAVED_TEXT_H
#define COTDB_SAVED_TEXT_H

#include <stddef.h>

/* In place: UTF-16 becomes UTF-8, the mark goes, and lines end in \n. text has a NUL behind its len bytes.
 * Returns NULL, or what is wrong with the file. */
const char *saved_text_convert(char *text, size_t len);

#endif
