/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_failures.c: resources that have failed on a node and are not tried again, or are blocked, by the
 * history of operations that Pacemaker keeps in the CIB's status section.
 *
 * A resource's current state is the result of its last operation (by call-id). After a failed start that is
 * a successful stop, so the fail count counts as well: at INFINITY the resource is banned from that node.
 */
#include "config.h"
#include "cib_check.h"

#include <stdio.h>
#include <strings.h>
#include <libxml/hash.h>
#include "lib/cib/cib_operation.h"
#include "lib/cib/cib_status.h"
#include "tools/common/fix_text.h"

struct status {
	const struct check *c;
	const bool *concerned;	 /* by primitive */
	xmlHashTable *primitive; /* by id: its number + 1 */
};

/* The number of the primitive that a history belongs to, or SIZE_MAX */
static size_t primitive_of(const struct status *s, const xmlNode *history)
{
	const struct cib_id id = cib_history_owner(history);
	const void *known = xmlHashLookup(s->primitive, (const xmlChar *)id.text);

	return known != nullptr ? (size_t)(uintptr_t)known - 1 : SIZE_MAX;
}

/* Whether the resource is blocked: by on-fail=block, or by a failed stop for which its node may not be fenced */
static bool is_blocked(const struct status *s, const struct cib_primitive *p, const xmlNode *op)
{
	const char *name = attr_of(op, "operation");
	uint64_t interval_ms = (uint64_t)number_of(op, "interval", 0);
	const struct cib_op *configured = NULL;
	struct cib_value v;

	if (name == NULL)
		return false;
	for (size_t i = 0; i < p->n_ops && configured == NULL; i++) {
		if (p->ops[i].name != NULL && strcmp(p->ops[i].name, name) == 0 &&
		    cib_time_ms(p->ops[i].interval, 0) == interval_ms)
			configured = &p->ops[i];
	}
	v = cib_op_value(s->c->cib, p, configured, name, "on-fail");
	return v.text != NULL ? strcasecmp(v.text, "block") == 0
			      : strcmp(name, "stop") == 0 && !cib_is_fencing_enabled(s->c->cib);
}

static void report(const struct status *s, const xmlNode *node, const struct cib_primitive *p,
		   const xmlNode *op, bool is_stuck)
{
	const char *id = attr_of(node, "id"), *name = attr_of(node, "uname");
	const char *why = op != NULL ? attr_of(op, "exit-reason") : NULL;
	char what[64] = "it failed too often";

	if (op != NULL)
		(void)snprintf(what, sizeof(what), "%.20s returned exit code %ld",
			       shown(attr_of(op, "operation")), number_of(op, "rc-code", 0));
	cib_findings_add(s->c->f, is_stuck ? CIB_RULE_RESOURCE_BLOCKED : CIB_RULE_RESOURCE_FAILED,
			 id != NULL ? (uint32_t)strtoul(id, NULL, 10) : 0, "%s on %s: %s%s%s",
			 shown(p->id), shown(name), what, why != NULL && why[0] != '\0' ? ": " : "",
			 why != NULL ? why : "");
	cib_findings_cure(s->c->f, "fix the cause, then: " FIX_CLEAN_UP, cib_word(p->id).text,
			  cib_word(name).text);
}

/* Pacemaker probes a resource on all nodes, even where it may never run and need not be installed */
static bool is_of_no_use(const struct status *s, const xmlNode *node, size_t primitive,
			 const xmlNode *op)
{
	const char *name = attr_of(node, "uname");

	return is_probe(op) && number_of(op, "rc-code", 0) == OCF_NOT_INSTALLED && name != NULL &&
	       cib_keeps_off(s->c->cib, primitive, name);
}

static void history_check(const struct status *s, const xmlNode *node, const xmlNode *resource)
{
	const size_t primitive = primitive_of(s, resource);
	const struct cib_primitive *p;
	const xmlNode *failed;
	bool is_last;

	if (primitive == SIZE_MAX || !s->concerned[primitive])
		return;
	p = &s->c->cib->primitives[primitive];
	failed = cib_history_failure(resource, &is_last);
	if (failed != NULL && is_of_no_use(s, node, primitive, failed))
		return;
	if (is_last || cib_fail_count_is_infinite(node, p->id, nullptr))
		report(s, node, p, failed, failed != NULL && is_blocked(s, p, failed));
}

void check_status(const struct check *c, const bool *concerned)
{
	const xmlNode *status = child_of(xmlDocGetRootElement(c->cib->doc), "status");
	struct status s = { c, concerned, xmlHashCreate(64) };

	for (size_t i = 0; i < c->cib->n_primitives && s.primitive != NULL; i++)
		(void)xmlHashAddEntry(s.primitive, (const xmlChar *)c->cib->primitives[i].id,
				      (void *)(uintptr_t)(i + 1));
	FOR_EACH_CHILD (node, s.primitive != NULL ? status : NULL, "node_state") {
		const char *state = attr_of(node, "crmd");

		/* The history of a node that has left is out of date. From Pacemaker 2.1.7 on this attribute is the
		 * time at which the node came online (unpack_node_online()) */
		if (state != NULL && (strcmp(state, "offline") == 0 || strcmp(state, "0") == 0))
			continue;
		FOR_EACH_HISTORY (resource, node)
			history_check(&s, node, resource);
	}
	if (s.primitive == NULL)
		c->f->is_out_of_memory = true;
	xmlHashFree(s.primitive, NULL);
}
