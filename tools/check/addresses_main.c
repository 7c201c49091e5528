/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * addresses_main.c: cotdb-smbd-addresses RESOURCE: prints a line for each address that Pacemaker keeps where
 * this smbd runs, and at which it does not listen. The agent logs them. This is a separate program because
 * Pacemaker's libraries take long to load, and most smbds listen everywhere.
 */
#include "config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "findings.h"
#include "lib/cib/cib_fetch.h"
#include "smbd.h"

int main(int argc, char **argv)
{
	struct cib_findings f = { 0 };
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;

	if (argc != 2) {
		fprintf(stderr, "Usage: cotdb-smbd-addresses RESOURCE\n");
		return 2;
	}
	if (cib_fetch(&cib, error, sizeof(error)) != 0) {
		fprintf(stderr, "cotdb-smbd-addresses: %s\n", error);
		return EXIT_FAILURE;
	}
	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (strcmp(cib->primitives[i].id, argv[1]) == 0)
			check_smbd_addresses(cib, &cib->primitives[i], 0, &f);
	}
	for (size_t i = 0; i < f.n; i++)
		printf("%s; %s\n", f.list[i].text, cib_rule_row(f.list[i].rule)->cure);
	cib_findings_free(&f);
	cib_free(cib);
	return EXIT_SUCCESS;
}
