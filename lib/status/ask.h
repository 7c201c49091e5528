/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask.h: the status of a node's engine, by a control of cotdb's own */
#ifndef COTDB_STATUS_ASK_H
#define COTDB_STATUS_ASK_H

#include <stddef.h>
#include <stdint.h>
#include <json-c/json.h>

struct cotdb;

/* The status of that node's engine, asked through this one's; the caller's to put. 0, -errno of the
 * connection, -EBADMSG: no JSON object, -EOPNOTSUPP: not a cotdb daemon. *status is NULL then */
[[nodiscard]] int status_ask(struct cotdb *h, uint32_t pnn, struct json_object **status);
/* Parses one JSON object, with or without a final NUL, into *status as above. 0, -EBADMSG or -ENOMEM */
[[nodiscard]] int status_parse(const void *data, size_t len, struct json_object **status);

#endif
