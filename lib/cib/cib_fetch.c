/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_fetch.c: asks Pacemaker's CIB manager once for the whole CIB, its status included */
#include "config.h"
#include "cib_fetch.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <libxml/tree.h>
#include <crm/crm.h>
#include <crm/cib.h>
#include <crm/common/xml.h>

const char *cib_file_named(void)
{
	const char *file = getenv("CIB_file");

	return file != NULL && *file != '\0' ? file : NULL;
}

/* A shadow is a file, too: see cib_file_named() */
static const char *failure_hint(void)
{
	const char *shadow = getenv("CIB_shadow");

	if (shadow != NULL && *shadow != '\0')
		return "; CIB_shadow is set: leave that shell, or unset it";
	return geteuid() != 0 ? "; it needs root, or the group haclient" : "";
}

int cib_fetch(struct cib **cib, char *error, size_t error_size)
{
	cib_t *connection = cib_new();
	xmlNode *answer = NULL;
	int rc;

	if (connection == NULL) {
		(void)snprintf(error, error_size, "out of memory");
		return -ENOMEM;
	}
	rc = connection->cmds->signon(connection, "cotdb", cib_query);
	if (rc == pcmk_ok)
		rc = connection->cmds->query(connection, NULL, &answer,
					     cib_sync_call | cib_scope_local);
	if (rc == pcmk_ok) {
		rc = cib_of_tree(answer, cib, error, error_size);
	} else {
		(void)snprintf(error, error_size, "cannot read Pacemaker's CIB: %s%s",
			       pcmk_strerror(rc), failure_hint());
		rc = -ENOTCONN;
	}
	if (answer != NULL)
		free_xml(answer);
	(void)connection->cmds->signoff(connection);
	cib_delete(connection);
	return rc;
}
