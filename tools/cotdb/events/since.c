/* SPDX-License-Identifier: GPL-3.0-or-later */
/* since.c: see since.h */
#include "config.h"
#include "since.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include "lib/duration.h"

#define MOST_UNITS 100000

/* duration_parse() accepts at most a day */
static int ago_parse(const char *text, time_t *seconds)
{
	unsigned int ms;
	char *unit;
	long n = strtol(text, &unit, 10);

	if (duration_parse(text, &ms) == 0)
		*seconds = ms / 1000;
	else if (n > 0 && n <= MOST_UNITS && (strcmp(unit, "h") == 0 || strcmp(unit, "d") == 0))
		*seconds = (time_t)n * (*unit == 'h' ? 3600 : 86400);
	else
		return -EINVAL;
	return 0;
}

int since_parse(const char *text, time_t now, time_t *since)
{
	static const char *const formats[] = {
		"%H:%M",
		"%H:%M:%S",
		"%Y-%m-%d",
		"%Y-%m-%d %H:%M",
		"%Y-%m-%d %H:%M:%S",
		"%Y-%m-%dT%H:%M",
		"%Y-%m-%dT%H:%M:%S",
	};
	time_t seconds;

	if (ago_parse(text, &seconds) == 0) {
		*since = now - seconds;
		return 0;
	}
	for (size_t i = 0; i < sizeof(formats) / sizeof(formats[0]); i++) {
		struct tm tm, typed;
		const char *end;

		(void)localtime_r(&now, &tm);
		tm.tm_hour = tm.tm_min = tm.tm_sec = 0;
		tm.tm_isdst = -1;
		end = strptime(text, formats[i], &tm);
		if (end == NULL || *end != '\0')
			continue;
		typed = tm;
		*since = mktime(&tm);
		if (tm.tm_mday != typed.tm_mday) /* as the 31st of April */
			return -EINVAL;
		if (*since > now && formats[i][1] == 'H') {
			typed.tm_mday--;
			*since = mktime(&typed);
		}
		return 0;
	}
	return -EINVAL;
}
