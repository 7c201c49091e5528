/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * options.c: the parameters in the CIB against the options that the daemons run with (check.h).
 *
 * Pacemaker restarts or reloads a resource whose parameters have changed. After a refresh in maintenance it takes the
 * new ones for those in force, and the difference shows only when one node is restarted.
 */
#include "config.h"
#include "check.h"

#include <stdio.h>
#include <string.h>
#include "lib/status/field.h"

#define VALUE_SHOWN 72

/* The value that a node runs with; NULL if its release does not report it */
static const char *in_force(struct json_object *status, enum option_id id)
{
	/* Other nodes report encrypt only if it was given (status_options_json()) */
	return field_text(field(status, "options"), option_table[id].name,
			  id == OPTION_encrypt && field(status, "options") != NULL
			      ? option_table[id].dflt
			      : NULL);
}

/* What a node has if the CIB says nothing. Before release 0.8, encrypt was off. */
static const char *default_on(struct json_object *status, enum option_id id)
{
	return id == OPTION_encrypt && strverscmp(field_text(status, "version", "0.8"), "0.8") < 0
		   ? "false"
		   : option_table[id].dflt;
}

/* Also returns false if the text is not a valid value of that option */
static bool number_of(enum option_id id, const char *text, uint64_t *number)
{
	char arg[128], error[CIB_TEXT_SIZE];
	struct options o;

	options_init(&o);
	if (snprintf(arg, sizeof(arg), "--%s=%s", option_table[id].name, text) >=
		(int)sizeof(arg) ||
	    options_parse(&o, arg, error, sizeof(error)) != 0)
		return false;
	*number = o.number[id];
	return true;
}

/* 10s is 10000ms, and yes is true */
static bool is_same(enum option_id id, const char *a, const char *b)
{
	enum option_type type = option_table[id].type;
	uint64_t x, y;

	if (strcmp(a, b) == 0)
		return true;
	return (type == OPTION_MS || type == OPTION_BOOL || type == OPTION_COUNT ||
		type == OPTION_PORT) &&
	       number_of(id, a, &x) && number_of(id, b, &y) && x == y;
}

/* Lists the nodes, from `first` on, that have the same value as that node. False: an earlier node has it too. */
static bool nodes_with(struct json_object *statuses, size_t first, enum option_id id, char *names,
		       size_t size)
{
	const char *value = in_force(json_object_array_get_idx(statuses, first), id);

	names[0] = '\0';
	for (size_t i = 0; i < json_object_array_length(statuses); i++) {
		struct json_object *status = json_object_array_get_idx(statuses, i);
		const char *other = in_force(status, id);
		size_t len = strlen(names);

		if (other == NULL || strcmp(other, value) != 0)
			continue;
		if (i < first)
			return false;
		(void)snprintf(names + len, size - len, "%s%s", len > 0 ? ", " : "",
			       field_text(status, "node.name", "?"));
	}
	return true;
}

/* A node that has started with the CIB's lock got it, and has taken that for a fault of its filesystem */
static void failures_explain(const struct cib_primitive *p, const char *old, struct cib_findings *f)
{
	for (struct cib_finding *x = f->list; x < f->list + f->n; x++) {
		char *blame = strstr(x->text, ": start returned");
		const char *id = x->text + strlen(cib_rule_row(x->rule)->sentence) + 2;

		if (x->rule != CIB_RULE_RESOURCE_FAILED || blame == NULL ||
		    strncmp(id, p->id, strlen(p->id)) != 0 ||
		    strstr(blame, "recovery lock not shared") == NULL)
			continue;
		(void)snprintf(blame, sizeof(x->text) - (size_t)(blame - x->text),
			       ": it cannot join nodes that still use the recovery lock %.*s",
			       VALUE_SHOWN, old);
	}
}

static void difference_name_fix(const struct cib_primitive *p, enum option_id id,
				struct cib_findings *f)
{
	const struct cib_word clone = cib_word(p->clone_id != NULL ? p->clone_id : p->id);

	if (id != OPTION_recovery_lock && id != OPTION_port)
		return;
	cib_findings_cure(f,
			  "a restarted node cannot join the others, so restart all nodes at once, "
			  "which disconnects the clients: crm_resource --restart -r %s",
			  clone.text);
}

static void option_compare(const struct cib_primitive *p, enum option_id id,
			   struct json_object *statuses, struct cib_findings *f)
{
	struct cib_value v = cib_param(p, option_table[id].name);

	for (size_t i = 0; i < json_object_array_length(statuses) && v.open_set == NULL; i++) {
		struct json_object *status = json_object_array_get_idx(statuses, i);
		const char *is = in_force(status, id);
		const char *wanted = v.text != NULL ? v.text : default_on(status, id);
		char names[CIB_TEXT_SIZE / 4];

		if (is == NULL || is_same(id, is, wanted) ||
		    !nodes_with(statuses, i, id, names, sizeof(names)))
			continue;
		if (id == OPTION_recovery_lock)
			failures_explain(p, is, f);
		cib_findings_add(f, CIB_RULE_NOT_IN_FORCE, 0, "%s is '%.*s' %s, but '%.*s' on %s",
				 option_table[id].name, VALUE_SHOWN, wanted,
				 v.text != NULL ? "in the CIB" : "by default", VALUE_SHOWN, is,
				 names);
		difference_name_fix(p, id, f);
	}
}

void check_in_force(const struct cib *cib, struct json_object *statuses, struct cib_findings *f)
{
	const struct cib_primitive *p = cib_cotdb(cib);

	/* The fix for a difference is a restart, which would fail on every node */
	for (size_t i = 0; i < f->n; i++)
		if (f->list[i].rule == CIB_RULE_BAD_PARAMETER)
			return;
	for (int id = 0; id < OPTION_COUNT_OF && p != NULL && p->id != NULL; id++)
		option_compare(p, (enum option_id)id, statuses, f);
}
