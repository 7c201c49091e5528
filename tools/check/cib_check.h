/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_check.h: what the files that apply the rules to a CIB (cib_*.c) share */
#ifndef COTDB_CIB_CHECK_H
#define COTDB_CIB_CHECK_H

#include "findings.h"

#define DEFAULT_TIMEOUT_MS 20000U /* Pacemaker's default for an operation */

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
/* Whether Pacemaker runs the DLM */
bool check_has_dlm(const struct cib *cib);
/* The longest that Pacemaker waits before it uses this fencing device, by the device's own parameters */
uint64_t check_device_delay_ms(const struct cib_primitive *p);
/* Whether the operation recurs while the resource runs */
bool check_is_monitor(const struct cib_op *op);
/* Reports a resource whose failed start is never tried again */
void check_start_retry(const struct check *c, const struct cib_primitive *p);
/* Checks the monitor and the start of any other resource, if it mounts a filesystem */
void check_filesystem_resource(const struct check *c, const struct cib_primitive *p);
/* Converts the resource's parameters to options, and adds a finding for each invalid one */
void check_options(const struct check *c, const struct cib_primitive *p, struct options *options);
/* Checks the clone and the operations of a resource of ocf:cotdb:cotdbd */
void check_resource(const struct check *c, const struct cib_primitive *p);
/* Sets the last finding's fix: the commands that change one option of an operation and keep the others. op is NULL if
 * the operation is missing, or has no effect. */
void check_fix_op(const struct check *c, const struct cib_primitive *p, const struct cib_op *op,
		  const char *op_name, const char *option, const char *value);
/* Checks that a resource of smbd is monitored, and that a failed start is retried */
void check_smbd_resource(const struct check *c, const struct cib_primitive *p);
/* Reports the clone that p is in, unless that is interleaved */
void check_interleave(const struct check *c, const struct cib_primitive *p);
/* Sets the last finding's fix: the commands that remove clone-max */
void check_cure_clone_max(const struct check *c, const struct cib_primitive *p);
/* Checks where Pacemaker runs the daemon, and whether it does: clone-max, remote nodes, maintenance */
void check_places(const struct check *c, const struct cib_primitive *cotdb);
/* Checks the resources around the daemon: filesystem, smbd and addresses */
void check_service(const struct check *c);
/* Checks the resources of ocf:cotdb:nfs and ocf:cotdb:events */
void check_followers(const struct check *c);
/* Reports the orders that make addresses wait for smbd on all nodes. is_with_smbd: by primitive */
void check_start_orders(const struct check *c, const struct cib_primitive *smbd,
			const bool *is_with_smbd);
/* Reports resources that do what cotdb's agents do */
void check_old(const struct check *c);
/* Reports the failures of the primitives for which concerned[] is true */
void check_status(const struct check *c, const bool *concerned);

#endif
