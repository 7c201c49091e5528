/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * admission.h: the two tests of whether a client gets in (doc/design/serving.md).
 *
 *   admission.c      what they have in common
 *   connect.c        starts the probes that connect to smbd, and judges their results
 *   connect_probe.c  what such a probe does
 *   domain.c         starts the probes of the domain, and judges their results
 *   domain_probe.c   what such a probe does
 */
#ifndef COTDB_WATCH_ADMISSION_H
#define COTDB_WATCH_ADMISSION_H

#include "daemon/common/serving.h"
#include "daemon/common/job.h"
#include "lib/json_add.h"
#include "lib/smbd/listen.h"
#include "lib/smbd/tree_connect.h"

/* The next tick makes it 7 s */
#define ADMISSION_EVERY_MS 6500U
#define CONNECT_PROBES_MAX 32U

struct watch;

enum admission_state {
	ADMISSION_UNTESTED,
	ADMISSION_UNCHECKED, /* nothing can be tested */
	ADMISSION_OK,
	/* The rest are faults */
	ADMISSION_HANGS,
	ADMISSION_FAILED,
	ADMISSION_FULL,
	ADMISSION_NO_WINBINDD,
	ADMISSION_UNTRUSTED,
	ADMISSION_NO_ID, /* from here on, the controller works */
	ADMISSION_NO_MAPPING,
	ADMISSION_CLOCK,
	ADMISSION_KEYTAB,
};

struct admission_result {
	enum admission_state state;
	char why[SERVING_WHY_SIZE]; /* describes a fault */
	char not_tested[160];
};

struct admission {
	struct admission_result result;
	uint64_t since_ms; /* when the fault began or ended */
	uint64_t asked_ms; /* since when an answer is awaited; 0: none is */
	uint64_t due_ms;
	bool is_suspect; /* one probe has failed, and the next has to confirm it */
};

static inline bool admission_has_fault(const struct admission *a)
{
	return a->result.state >= ADMISSION_HANGS;
}

bool admission_may_probe(const struct watch *w, const struct admission *a);
/* Takes a probe's result, and sets the time of the next probe */
void admission_take(struct watch *w, struct admission *a, const struct admission_result *r);
/* Notes a hang, with that description, if the answer is overdue and cotdb is not the cause */
void admission_await(struct watch *w, struct admission *a, uint64_t limit_ms, const char *why);
enum serving_result admission_test(const struct watch *w, const struct admission *a);
/* The caller's to put */
json *admission_json(const struct watch *w, const struct admission *a);
/* In a job: the main process of the smbd or winbindd that uses the engine. 0: there is none; -1: not known */
pid_t admission_daemon(const struct watch *w, const char *program);

/* What a probe writes. The next one starts from it, so that smbd does not have to log the same denial again. */
struct connect_report {
	struct admission_result result;
	union listen_address to, from; /* AF_UNSPEC: not found yet */
	enum smb_step reached, denied;
	enum smb_step passed; /* the furthest step passed with these settings */
	unsigned long limit;  /* the lowest "max smbd processes" that smbd may go by; 0: none */
};

struct connect_test {
	struct admission admission;
	struct connect_report last;
	struct job probes[CONNECT_PROBES_MAX], *newest; /* NULL: the newest has ended */
	uint64_t plan, config_changed_ms;		/* as at its start */
};

void connect_settle(struct watch *w);
enum serving_fault connect_fault(const struct watch *w);
/* In a job; arg: the watch */
int connect_probe_run(void *arg);
/* The section with the settings of IPC$ */
size_t connect_section(const struct watch *w);

struct controller_clock {
	char address[64]; /* of the controller; "": not known */
	bool is_known;
	int64_t ahead_s;     /* this node's clock, of the controller's */
	unsigned int misses; /* questions since the last answer */
};

struct domain_report {
	struct admission_result result;
	char account[256]; /* a user to whom winbindd gives an id; "": none is known */
	uid_t uid;
	bool has_searched; /* winbindd has been asked for one, in vain */
	struct controller_clock clock;
};

struct domain_test {
	struct admission admission;
	struct domain_report last;
	struct job probe;
	bool is_thorough; /* the probe also checks the machine password */
	uint64_t thorough_due_ms;
	uint64_t secrets_version, config_changed_ms;
	uint32_t failing_elsewhere;
	bool is_common; /* during the current or last fault, there was a time when no node passed */
};

bool domain_is_member(const struct watch *w);
void domain_settle(struct watch *w);
enum serving_result domain_result(const struct watch *w);
enum serving_fault domain_fault(const struct watch *w);
/* In a job; arg: the watch */
int domain_probe_run(void *arg);

#endif
