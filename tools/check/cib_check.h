/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_check.h: what the files that apply the rules to a CIB (cib_*.c) share */
#ifndef COTDB_CIB_CHECK_H
#define COTDB_CIB_CHECK_H

#include "findings.h"

#define DEFAULT_TIMEOUT_MS 20000U /* of an operation, Pacemaker's */

struct check {
	const struct cib *cib;
	const struct cib_corosync *corosync;
	const struct options *options;
	struct cib_findings *f;
};

static inline const char *shown(const char *text)
{
	return text != NULL ? text : "(none)";
}

/* Whether the value is known; if it is not, that is reported */
bool check_is_known(const struct check *c, const char *id, const char *name, struct cib_value v);
/* Whether it recurs while the resource runs */
bool check_is_monitor(const struct cib_op *op);
/* Reports a resource whose failed start is never tried again */
void check_start_retry(const struct check *c, const struct cib_primitive *p);
/* Any other resource: if it mounts a filesystem, its monitor and its start */
void check_filesystem_resource(const struct check *c, const struct cib_primitive *p);
/* The options that the resource's parameters make; each that is not valid is a finding */
void check_options(const struct check *c, const struct cib_primitive *p, struct options *options);
/* A resource of ocf:cotdb:cotdbd: its clone, its operations */
void check_resource(const struct check *c, const struct cib_primitive *p);
/* Names the commands that give one option of an operation this value, and leave the others, for the finding that was
 * added last. op: NULL when it is not configured, or as good as not */
void check_fix_op(const struct check *c, const struct cib_primitive *p, const struct cib_op *op,
		  const char *op_name, const char *option, const char *value);
/* The same by cibadmin, for an operation that often has several findings: one command of pcs would undo the other */
void check_fix_op_alone(const struct check *c, const struct cib_op *op, const char *option,
			const char *value);
/* One that runs smbd: is it watched, and is a failed start tried again? */
void check_smbd_resource(const struct check *c, const struct cib_primitive *p);
/* Reports the clone that p is in, unless that is interleaved */
void check_interleave(const struct check *c, const struct cib_primitive *p);
/* The commands that remove clone-max, for the finding that was added last */
void check_cure_clone_max(const struct check *c, const struct cib_primitive *p);
/* Where Pacemaker runs the daemon, and whether it does: clone-max, remote nodes, maintenance */
void check_places(const struct check *c, const struct cib_primitive *cotdb);
/* What stands around it: filesystem, smbd, addresses */
void check_service(const struct check *c);
/* Resources that do what cotdb's agents do */
void check_old(const struct check *c);
/* What has failed of the primitives for which concerned[] is true */
void check_status(const struct check *c, const bool *concerned);

#endif
