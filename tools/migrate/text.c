/* SPDX-License-Identifier: GPL-3.0-or-later */
/* text.c: the lines of a configuration file, without the blanks at their ends */
#include <string.h>
#include "migrate.h"

char *migrate_line(char **text, unsigned int *line)
{
	char *begin = *text, *end;

	if (*begin == '\0')
		return NULL;
	end = begin + strcspn(begin, "\n");
	*text = *end != '\0' ? end + 1 : end;
	*end = '\0';
	(*line)++;
	begin += strspn(begin, " \t\v\f");
	while (end > begin && strchr(" \t\v\f", end[-1]) != NULL)
		*--end = '\0';
	return begin;
}
