/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tunable_table.c: see tunable_table.h */
#include "tunable_table.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define SEPARATORS " ,"

const struct tunable_row tunable_table[TUNABLE_COUNT] = {
#define TUNABLE(name, place, dflt, is_obsolete)                                                    \
	[TUNABLE_##name] = { #name, place, dflt, is_obsolete },
#include "tunable.def"
#undef TUNABLE
};

int tunable_by_name(struct slice name)
{
	size_t len = name.len > 0 ? strnlen((const char *)name.p, name.len) : 0;

	for (size_t i = 0; i < TUNABLE_COUNT; i++)
		if (strlen(tunable_table[i].name) == len &&
		    strncasecmp(tunable_table[i].name, (const char *)name.p, len) == 0)
			return (int)i;
	return -ENOENT;
}

int tunable_setting_next(const char **list, struct tunable_setting *setting)
{
	const char *name = *list + strspn(*list, SEPARATORS);
	const char *equals = name + strcspn(name, "=" SEPARATORS);
	unsigned long long value;
	char *end;
	int id;

	if (*name == '\0')
		return 0;
	if (*equals != '=' || equals[1] < '0' || equals[1] > '9')
		return -EINVAL;
	value = strtoull(equals + 1, &end, 10);
	if (value > UINT32_MAX || strcspn(end, SEPARATORS) != 0)
		return -EINVAL;
	id = tunable_by_name(slice_of(name, (size_t)(equals - name)));
	if (id < 0)
		return id;
	*setting = (struct tunable_setting){ (enum tunable_id)id, (uint32_t)value };
	*list = end;
	return 1;
}
