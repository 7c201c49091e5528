/* SPDX-License-Identifier: GPL-3.0-or-later */
/* json_add.h: members of a JSON object, of the types that answers have */
#ifndef COTDB_JSON_ADD_H
#define COTDB_JSON_ADD_H

#include <json-c/json.h>
#include <stdint.h>

typedef struct json_object json;

static inline void add_text(json *to, const char *name, const char *text)
{
	json_object_object_add(to, name, text ? json_object_new_string(text) : NULL);
}

static inline void add_number(json *to, const char *name, uint64_t n)
{
	json_object_object_add(to, name, json_object_new_uint64(n));
}

/* UINT64_MAX means unknown, and becomes null */
static inline void add_count(json *to, const char *name, uint64_t n)
{
	json_object_object_add(to, name, n != UINT64_MAX ? json_object_new_uint64(n) : NULL);
}

static inline void add_bool(json *to, const char *name, bool is_so)
{
	json_object_object_add(to, name, json_object_new_boolean(is_so));
}

/* A new, empty list in an object; lent */
static inline json *add_list(json *to, const char *name)
{
	json *list = json_object_new_array();

	json_object_object_add(to, name, list);
	return list;
}

#endif
