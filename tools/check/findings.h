/* SPDX-License-Identifier: GPL-3.0-or-later */
/* findings.h: the rules of `cotdb check`, and the list of what it has found */
#ifndef COTDB_CHECK_FINDINGS_H
#define COTDB_CHECK_FINDINGS_H

#include "daemon/common/options.h"
#include "lib/cib/cib.h"

/* The daemon's rules come first, so each has the number of its enum cib_refusal */
enum cib_rule {
#define CIB_RULE(id, name, severity, reason, sentence, affected, cure) CIB_RULE_##id,
#include "lib/cib/cib_rules.def"
#undef CIB_RULE
#define CHECK_RULE(id, name, severity, sentence, affected, cure) CIB_RULE_##id,
#include "rules.def"
#undef CHECK_RULE
	CIB_RULE_COUNT
};

const struct cib_rule_row *cib_rule_row(enum cib_rule rule);
const char *cib_severity_name(enum cib_severity severity);

#define CIB_FIX_SIZE 1024

struct cib_finding {
	enum cib_rule rule;
	enum cib_severity severity; /* the rule's, or milder where allow_unfenced=true accepts it */
	uint32_t nodeid;	    /* the affected node; 0: the cluster */
	char text[CIB_TEXT_SIZE];   /* sentence and particulars */
	char cure[CIB_FIX_SIZE];    /* what to type; "": the rule's own fix */
};

struct cib_findings {
	struct cib_finding *list;
	size_t n;
	bool is_out_of_memory; /* incomplete */
};

/* Checks the whole CIB. options: the running daemon's; NULL: those that the CIB gives it. Adds to
 * *f, which starts zeroed and is the caller's until cib_findings_free(). */
void cib_check(const struct cib *cib, const struct cib_corosync *corosync,
	       const struct options *options, struct cib_findings *f);
void cib_findings_add(struct cib_findings *f, enum cib_rule rule, uint32_t nodeid, const char *fmt,
		      ...) __attribute__((format(printf, 4, 5)));
/* Sets the fix of the finding that was added last. If it is too long, the rule's own stays. */
void cib_findings_cure(struct cib_findings *f, const char *fmt, ...)
    __attribute__((format(printf, 2, 3)));
const char *cib_finding_cure(const struct cib_finding *finding);
void cib_findings_free(struct cib_findings *f);

/* A node's name in corosync's nodelist; "": none */
const char *check_node_name(const struct cib_corosync *c, uint32_t nodeid);

/* A text from the CIB, quoted as one word for a shell */
struct cib_word {
	char text[CIB_FIX_SIZE];
};
struct cib_word cib_word(const char *text);

/* Validates the shape of each cotdb primitive and clone against the RELAX NG schema in that file; adds
 * CIB_RULE_SCHEMA findings. Returns 0 or -errno (the schema itself cannot be read). */
int cib_schema_check(const struct cib *cib, const char *schema_path, struct cib_findings *f);

/* Looks up the addresses of corosync's nodelist; may wait for the resolver */
void cib_corosync_addresses(struct cib_corosync *c);

#endif
