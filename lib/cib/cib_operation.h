/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_operation.h: how an operation has ended, by its <lrm_rsc_op> in the CIB's status section */
#ifndef COTDB_CIB_OPERATION_H
#define COTDB_CIB_OPERATION_H

#include <stdlib.h>
#include "cib_xml.h"

/* OCF exit codes; 190 and 191 are degraded, 193 is an operation that has not ended */
enum {
	OCF_OK = 0,
	OCF_GENERIC_ERROR = 1,
	OCF_NOT_INSTALLED = 5,
	OCF_NOT_RUNNING = 7,
	OCF_PROMOTED = 8,
	OCF_DEGRADED = 190,
	OCF_PENDING = 193
};

static inline long number_of(const xmlNode *n, const char *name, long dflt)
{
	const char *text = attr_of(n, name);

	return text != NULL ? strtol(text, NULL, 10) : dflt;
}

static inline bool is_probe(const xmlNode *op)
{
	const char *name = attr_of(op, "operation");

	return name != NULL && strcmp(name, "monitor") == 0 && number_of(op, "interval", 0) == 0;
}

static inline bool is_stop(const xmlNode *op)
{
	const char *name = attr_of(op, "operation");

	return name != NULL && strcmp(name, "stop") == 0;
}

static inline bool has_failed(const xmlNode *op)
{
	long code = number_of(op, "rc-code", 0), status = number_of(op, "op-status", 0);

	if (status == -1 || status == 1) /* pending, cancelled */
		return false;
	if (code == OCF_NOT_RUNNING)
		return !is_probe(op) && !is_stop(op);
	return code != OCF_OK && code != OCF_PROMOTED &&
	       (code < OCF_DEGRADED || code > OCF_PENDING);
}

#endif
