/* SPDX-License-Identifier: GPL-3.0-or-later */
/* meaning.h: what the records of Samba's persistent databases are, for a reader who does not know
 * their keys */
#ifndef COTDB_MEANING_H
#define COTDB_MEANING_H

#include "content.h"

#define MEANING_NAME_SIZE 256

enum db_kind {
#define KIND(kind, ...) KIND_##kind,
#include "lib/meaning.def"
	KINDS
};

/* The kind that explains most of its keys, and at least half of them */
enum db_kind kind_of(const struct content *c);
/* The common kind of a file and the live database: the file's kind, if that is one of Samba's */
enum db_kind kind_of_both(const struct content *file, const struct content *live);
/* What Samba expects in a database of this name */
enum db_kind kind_expected(const char *database);
/* The kind in words, such as "users" */
const char *kind_text(enum db_kind kind);
/* Samba's default name for such a database, or NULL */
const char *kind_database(enum db_kind kind, const struct content *c);

static inline bool kind_is_known(enum db_kind kind)
{
	return kind != KIND_UNKNOWN && kind != KIND_BLANK;
}

/* Whether the database belongs to winbindd, which takes an empty record for an invalid one and never maps that SID
 * again (idmap_tdb_common_sid_to_unixid() in Samba's source3/winbindd/idmap_tdb_common.c) */
static inline bool kind_is_idmap(enum db_kind kind)
{
	return kind == KIND_IDMAP || kind == KIND_AUTORID;
}

/* Whether databases of two different kinds have ids of the same sort: a group has a RID and a gid */
static inline bool kinds_share_ids(enum db_kind a, enum db_kind b)
{
	enum db_kind other = a == KIND_GROUPS ? b : b == KIND_GROUPS ? a : KIND_UNKNOWN;

	return other == KIND_PASSDB || kind_is_idmap(other);
}

enum meaning_role {
	ROLE_PLAIN,
	ROLE_SID,     /* half of a pair: its value is the key of a ROLE_ID, or a range as u32 */
	ROLE_ID,      /* the other half: its value is the key of the ROLE_SID */
	ROLE_RID,     /* half of a pair: "USER_" and its value are the key of the other */
	ROLE_GROUP,   /* its value begins with a gid as u32 */
	ROLE_COUNTER, /* the next free id, as u32 */
	ROLE_LAYOUT,  /* says which ids a range has */
	ROLE_VERSION, /* of the database's format */
	ROLE_LIST,    /* a key of the registry: its value lists the subkeys */
};
enum meaning_role meaning_role(enum db_kind kind, struct slice key);

struct meaning {
	const char *kind;	      /* "user"; lent for good; "record" where nothing is known */
	char name[MEANING_NAME_SIZE]; /* "alice", or "" */
	bool is_secret;		      /* the value may have a password in it */
};

void meaning_of(enum db_kind kind, const struct content_record *r, struct meaning *m);

/* Formats bytes as text, without the final NUL that most of Samba's keys have. Bytes that are not printable UTF-8
 * become \xNN. A text that exceeds size is cut, and ends in "...". */
void meaning_text(struct slice bytes, char *text, size_t size);
/* Formats a value; one of 4 bytes is shown as a number */
void meaning_value(struct slice value, char *text, size_t size);

#endif
