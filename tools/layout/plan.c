/* SPDX-License-Identifier: GPL-3.0-or-later */
/* plan.c: the list of objects, and single ones (layout.h) */
#include "config.h"
#include "plan.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cib/link_attribute.h"
#include "tools/common/text_list.h"

static void *grown(void *list, size_t n, size_t size)
{
	return allocated(reallocarray(list, n + 1, size));
}

void layout_set(struct layout_pairs *pairs, const char *name, const char *value)
{
	char *copy = text_copy(value);

	for (size_t i = 0; i < pairs->n; i++) {
		if (strcmp(pairs->pair[i].name, name) == 0) {
			free(pairs->pair[i].value);
			pairs->pair[i].value = copy;
			return;
		}
	}
	pairs->pair = grown(pairs->pair, pairs->n, sizeof(*pairs->pair));
	pairs->pair[pairs->n++] = (struct layout_pair){ text_copy(name), copy };
}

void layout_pairs_free(struct layout_pairs *pairs)
{
	for (size_t i = 0; i < pairs->n; i++) {
		free(pairs->pair[i].name);
		free(pairs->pair[i].value);
	}
	free(pairs->pair);
	*pairs = (struct layout_pairs){ .n = 0 };
}

struct layout_object *layout_add(struct layout_plan *plan, enum layout_kind kind, const char *id)
{
	struct layout_object *o = allocated(calloc(1, sizeof(*o)));

	o->kind = kind;
	o->id = text_copy(id);
	plan->object = grown(plan->object, plan->n, sizeof(struct layout_object *));
	plan->object[plan->n++] = o;
	return o;
}

void layout_member(struct layout_object *o, const char *id)
{
	text_list_add(&o->members, &o->n_members, "%s", id);
}

struct layout_object *layout_find(const struct layout_plan *plan, const char *id)
{
	for (size_t i = 0; i < plan->n; i++)
		if (strcmp(plan->object[i]->id, id) == 0)
			return plan->object[i];
	return NULL;
}

void layout_free(struct layout_plan *plan)
{
	for (size_t i = 0; i < plan->n; i++) {
		struct layout_object *o = plan->object[i];

		layout_pairs_free(&o->params);
		layout_pairs_free(&o->meta);
		text_list_free(o->members, o->n_members);
		free(o->id);
		free(o->agent);
		free(o->base);
		free(o->role);
		free(o->score);
		free(o->pattern);
		free(o->attribute);
		free(o->comparison);
		free(o->value);
		free(o);
	}
	free(plan->object);
	*plan = (struct layout_plan){ .n = 0 };
}

/* ---- resources ---- */

struct layout_ids layout_ids(const struct layout_spec *spec)
{
	const struct layout_ids *given = &spec->ids;

	return (struct layout_ids){
		.cotdb = given->cotdb != NULL ? given->cotdb : LAYOUT_COTDB,
		.cotdb_clone = given->cotdb_clone != NULL ? given->cotdb_clone : LAYOUT_COTDB_CLONE,
		.smbd = given->smbd != NULL ? given->smbd : LAYOUT_SMBD,
		.smbd_clone = given->smbd_clone != NULL ? given->smbd_clone : LAYOUT_SMBD_CLONE,
		.group = given->group != NULL ? given->group : LAYOUT_GROUP,
	};
}

void layout_mark(struct layout_object *o, const struct layout_spec *spec)
{
	if (spec->is_marked)
		layout_set(&o->meta, LAYOUT_MARK, "true");
}

struct layout_object *layout_primitive(struct layout_plan *plan, const char *id, const char *agent)
{
	struct layout_object *o = layout_add(plan, LAYOUT_PRIMITIVE, id);

	o->agent = text_copy(agent);
	return o;
}

static struct layout_op *op_add(struct layout_object *o, struct layout_op op)
{
	assert(o->n_ops < sizeof(o->op) / sizeof(o->op[0]));
	o->op[o->n_ops] = op;
	return &o->op[o->n_ops++];
}

void layout_start_stop(struct layout_object *o, unsigned int start_s, unsigned int stop_s)
{
	(void)op_add(o, (struct layout_op){ .name = "start", .timeout_s = start_s });
	(void)op_add(o, (struct layout_op){ .name = "stop", .timeout_s = stop_s });
}

struct layout_op *layout_monitor(struct layout_object *o, unsigned int interval_s,
				 unsigned int timeout_s)
{
	return op_add(o, (struct layout_op){
			     .name = "monitor", .interval_s = interval_s, .timeout_s = timeout_s });
}

/* ---- constraints ---- */

struct layout_object *layout_order(struct layout_plan *plan, const char *id, const char *kind,
				   const char *first, const char *then)
{
	struct layout_object *o = layout_add(plan, LAYOUT_ORDER, id);

	o->score = text_copy(kind);
	o->base = text_copy(first);
	layout_member(o, then);
	return o;
}

struct layout_object *layout_stop_order(struct layout_plan *plan, const char *id,
					const char *earlier, const char *later)
{
	struct layout_object *o = layout_order(plan, id, "Optional", later, earlier);

	o->is_for_stops = true;
	return o;
}

struct layout_object *layout_colocation(struct layout_plan *plan, const char *id,
					const char *resource, const char *with)
{
	struct layout_object *o = layout_add(plan, LAYOUT_COLOCATION, id);

	o->score = text_copy("INFINITY");
	o->base = text_copy(with);
	layout_member(o, resource);
	return o;
}

struct layout_object *layout_rule(struct layout_plan *plan, const char *id, const char *score,
				  const char *attribute, const char *comparison, const char *value)
{
	struct layout_object *o = layout_add(plan, LAYOUT_LOCATION, id);

	o->score = text_copy(score);
	o->attribute = text_copy(attribute);
	o->comparison = text_copy(comparison);
	o->value = text_copy(value);
	return o;
}

/* Of the characters that an id may have, only the dot means something in a pattern */
char *layout_pattern(char *const *ids, size_t n)
{
	char *text = NULL;
	size_t size;
	FILE *out = text_stream_open(&text, &size);

	fputs("^(", out);
	for (size_t i = 0; i < n; i++) {
		fputs(i > 0 ? "|" : "", out);
		for (const char *c = ids[i]; *c != '\0'; c++)
			fprintf(out, *c == '.' ? "[%c]" : "%c", *c);
	}
	fputs(")$", out);
	text_stream_close(out);
	return text;
}

struct layout_object *layout_link_rule(struct layout_plan *plan, const char *id,
				       const char *address)
{
	char *attribute = text_format(LINK_ATTRIBUTE "%s", address);
	struct layout_object *o = layout_rule(plan, id, "-INFINITY", attribute, "eq", LINK_DOWN);

	layout_member(o, address);
	free(attribute);
	return o;
}

static struct layout_object *smbd_rule(struct layout_plan *plan, const char *id,
				       const char *address, const char *smbd_primitive,
				       const char *score, const char *comparison)
{
	char *attribute = text_format("smbd-%s", smbd_primitive);
	struct layout_object *o = layout_rule(plan, id, score, attribute, comparison, "1");

	layout_member(o, address);
	free(attribute);
	return o;
}

/* "ne" also holds where the attribute is not set (pe__eval_attr_expr() of Pacemaker 2.1.5, evaluate_attr_comparison()
 * of 3.0) */
struct layout_object *layout_ready_rule(struct layout_plan *plan, const char *id,
					const char *address, const char *smbd_primitive)
{
	return smbd_rule(plan, id, address, smbd_primitive, "-INFINITY", "ne");
}

/* The score keeps a node's sum positive, from which the addresses' colocations subtract; Pacemaker takes a negative sum
 * for a ban. It is also above the stickiness, so beside a start order an address leaves a node whose smbd is down. */
struct layout_object *layout_served_rule(struct layout_plan *plan, const char *id,
					 const char *address, const char *smbd_primitive)
{
	return smbd_rule(plan, id, address, smbd_primitive, "1000", "eq");
}
