/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * field.h: members of a JSON answer by path ("leader.name"). What is missing or of another type
 * reads as the default: an answer of another version of the daemon must never stop the tool.
 */
#ifndef COTDB_FIELD_H
#define COTDB_FIELD_H

#include <stddef.h>
#include <stdint.h>
#include <json-c/json.h>

/* Lent until the object is dropped; NULL: not there, or null */
struct json_object *field(struct json_object *object, const char *path);
/* The text; of a number its digits (lent as above) */
const char *field_text(struct json_object *object, const char *path, const char *missing);
uint64_t field_number(struct json_object *object, const char *path, uint64_t missing);
bool field_bool(struct json_object *object, const char *path, bool missing);
/* Elements of a list; 0 for what is none */
size_t field_count(struct json_object *object, const char *path);
struct json_object *field_at(struct json_object *object, const char *path, size_t i);
/* The same of a list that is at hand */
struct json_object *list_at(struct json_object *list, size_t i);

struct list_walk {
	struct json_object *list;
	size_t i;
};

/* Declares `one`, and goes over a list, which may be missing, up to its end or a null */
#define FOR_EACH_IN(one, of)                                                                       \
	for (struct list_walk one##_at = { of, 0 }; one##_at.list != NULL; one##_at.list = NULL)   \
		for (struct json_object * one; (one = list_at(one##_at.list, one##_at.i)) != NULL; \
		     one##_at.i++)

/* Of an object whose members are named by data, and which may be missing. json-c has lh_table_head() and
 * lh_entry_next() only from 0.16 on. */
static inline struct lh_entry *first_member(struct json_object *object)
{
	return json_object_is_type(object, json_type_object) ? json_object_get_object(object)->head
							     : NULL;
}

#define FOR_EACH_MEMBER(m, object)                                                                 \
	for (struct lh_entry *m = first_member(object); m != NULL; m = m->next)

static inline const char *member_name(struct lh_entry *m)
{
	return lh_entry_k(m);
}

#endif
