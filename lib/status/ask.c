/* SPDX-License-Identifier: GPL-3.0-or-later */
/* ask.c: see ask.h */
#include "ask.h"

#include <errno.h>
#include "lib/cotdb.h"
#include "lib/protocol.h"

#define STATUS_DEPTH 16

int status_parse(const void *data, size_t len, struct json_object **status)
{
	struct json_tokener *tokener = json_tokener_new_ex(STATUS_DEPTH);

	*status = NULL;
	if (tokener == NULL)
		return -ENOMEM;
	if (len > 0 && len < INT32_MAX)
		*status = json_tokener_parse_ex(tokener, data, (int)len);
	json_tokener_free(tokener);
	if (json_object_is_type(*status, json_type_object))
		return 0;
	json_object_put(*status);
	*status = NULL;
	return -EBADMSG;
}

int status_ask(struct cotdb *h, uint32_t pnn, struct json_object **status)
{
	struct cotdb_control c = { .pnn = pnn, .opcode = COTDB_CONTROL_STATUS };
	struct cotdb_reply reply;
	int rc = cotdb_control(h, &c, &reply);

	*status = NULL;
	if (rc != 0)
		return rc;
	return reply.status != 0 ? -EOPNOTSUPP : status_parse(reply.data, reply.len_bytes, status);
}
