/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * kerberos.h: what a member of an Active Directory needs so that clients find it, and log in with a ticket
 * (doc/design/serving.md). winbindd works without any of it.
 *
 *   kerberos.c     the settings that matter, from smb.conf and krb5.conf
 *   clock_probe.c  compares the clock with the controller's, in the probe of the domain
 *   keytab.c       compares smbd's keytab with the machine password
 *   dns_name.c     has the server's name tested and renewed
 */
#ifndef COTDB_WATCH_KERBEROS_H
#define COTDB_WATCH_KERBEROS_H

#include <limits.h>
#include "admission.h"
#include "task.h"

/* Whether smbd is started, in a member of an Active Directory */
bool kerberos_is_used(const struct watch *w);
/* In a job: stores the address of a library's function in *function, and returns whether there is one */
bool function_load(void *library, const char *name, void *function);
/* In a job: by how much a client's clock may differ from this node's */
int64_t kerberos_skew_s(void);
/* In a job: the name of the system's keytab, such as FILE:/etc/krb5.keytab */
void kerberos_default_keytab(char name[PATH_MAX]);

/* In a job: the time in a controller's answer, in seconds since 1970 */
bool clock_answer_parse(struct slice answer, int64_t *time_s);
/* In a job: renews r->clock. If this node is off, it sets r->result and returns false. controller: a name, an address,
 * or "" if none is known */
bool clock_probe(const struct watch *w, const char *controller, struct domain_report *r);

struct keytab_test {
	struct task task;
	struct admission_result result; /* the probe of the domain passes it on */
	uint64_t secrets_version;
};

void keytab_settle(struct watch *w);

struct dns_name_test {
	struct task task;
	json *result;
	bool is_renewing;
	uint64_t renewal_due_ms, config_changed_ms;
};

void dns_name_settle(struct watch *w);

#endif
