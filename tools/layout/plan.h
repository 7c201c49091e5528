/* SPDX-License-Identifier: GPL-3.0-or-later */
/* plan.h: what the files of this directory share */
#ifndef COTDB_LAYOUT_PLAN_H
#define COTDB_LAYOUT_PLAN_H

#include "layout.h"

#define LAYOUT_IP_AGENT "ocf:heartbeat:IPaddr2"

struct layout_object *layout_primitive(struct layout_plan *plan, const char *id, const char *agent);
/* Adds a start and a stop with that timeout each */
void layout_start_stop(struct layout_object *o, unsigned int start_s, unsigned int stop_s);
struct layout_op *layout_monitor(struct layout_object *o, unsigned int interval_s,
				 unsigned int timeout_s);
/* Adds a location with a rule. The caller adds its resource or pattern. */
struct layout_object *layout_rule(struct layout_plan *plan, const char *id, const char *score,
				  const char *attribute, const char *comparison, const char *value);

/* The ids of the main resources, with the defaults filled in */
struct layout_ids layout_ids(const struct layout_spec *spec);
/* Sets LAYOUT_MARK on a primitive, if that is wanted */
void layout_mark(struct layout_object *o, const struct layout_spec *spec);

/* The ids of the spec's addresses, in its order, for text_list_free() (addresses.c) */
char **layout_address_ids(const struct layout_spec *spec);
/* The stem for the ids of an address's own constraints: l_ip1_link for p_ip1 */
const char *layout_address_stem(const char *id);
/* Prints the whole plan as <configuration> (xml.c) */
void layout_print_xml(FILE *out, const struct layout_plan *plan);

#endif
