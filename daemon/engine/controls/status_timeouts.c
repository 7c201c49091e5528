/* SPDX-License-Identifier: GPL-3.0-or-later */
/* status_timeouts.c: the time-outs that are in force, also those that follow corosync's token (cluster/times.h) */
#include "status_json.h"

json *status_timeouts_json(const struct engine *e)
{
	json *to = json_object_new_object();

	for (size_t i = 0; i < OPTION_COUNT_OF; i++)
		if (option_table[i].type == OPTION_MS)
			add_number(to, option_table[i].name, e->options->number[i]);
	return to;
}
