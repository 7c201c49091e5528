/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_sbd_conf.c: any file of SBD's is refused with a reason, or gives settings; and what it holds is read in full */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include "tools/check/sbd_conf.h"
#include "tools/common/text_list.h"

/* Ends a continued line. The file may leave a quote open, which nothing can be sure to close. */
#define LAST "\n\nSBD_OPTS=-d/dev/last"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void require(int is_true)
{
	if (!is_true)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char *text = calloc(1, size + 1);
	struct sbd_conf c;

	require(text != NULL);
	memcpy(text, data, size);
	sbd_conf_parse(text, size, &c);
	require(c.problem == NULL || (c.watchdog_s == 0 && c.uses_disk == NULL));
	require(c.device[0] == '\0' || c.uses_disk != NULL);
	if (c.problem == NULL && strpbrk(text, "'\"") == NULL) {
		char *longer = text_format("%s" LAST, text);

		sbd_conf_parse(longer, strlen(longer), &c);
		free(longer);
		require(c.problem == NULL && strcmp(c.device, "/dev/last") == 0);
	}
	free(text);
	return 0;
}
