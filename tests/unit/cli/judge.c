/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge.c: judge json|text: for each line of facts on standard input, what cotdb health makes of them */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/json_print.h"
#include "tools/cotdb/health/health.h"

int main(int argc, char **argv)
{
	char *line = NULL;
	size_t size = 0;

	while (argc == 2 && getline(&line, &size, stdin) > 0) {
		json *facts = json_tokener_parse(line), *report = health_judge(facts);

		if (strcmp(argv[1], "text") == 0)
			health_text(report, stdout);
		else
			(void)json_print(stdout, json_object_get(report), JSON_ON_A_LINE);
		json_object_put(report);
		json_object_put(facts);
	}
	free(line);
	return argc == 2 ? 0 : 2;
}
