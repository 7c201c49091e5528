/* SPDX-License-Identifier: GPL-3.0-or-later */
/* meaning.h: what the records of Samba's persistent databases are, for a reader who does not know
 * their keys */
#ifndef COTDB_MEANING_H
#define COTDB_MEANING_H

#include <stdbool.h>
#include "content.h"

#define MEANING_NAME_SIZE 256

struct meaning {
	const char *kind;	      /* "user"; lent for good; "record" where nothing is known */
	char name[MEANING_NAME_SIZE]; /* "alice", or "" */
	bool is_secret;		      /* the value is a password, or has one in it */
};

void meaning_of(const char *database, const struct content_record *r, struct meaning *m);

/* Bytes as text: without the NUL at the end that most of Samba's keys have; what is no printable
 * UTF-8 as \xNN. At most size, then it ends in "..." */
void meaning_text(struct slice bytes, char *text, size_t size);
/* A value: a number of 4 bytes as such */
void meaning_value(struct slice value, char *text, size_t size);

#endif
