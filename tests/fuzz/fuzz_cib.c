/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_cib.c: a CIB from anywhere: read, also when it is compressed, and all rules applied. The seeds
 * are those of the unit tests.
 */
#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include "tools/check/findings.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void rules_apply(struct cib *cib)
{
	static struct cib_member members[] = { { 1, "node1", false }, { 2, "node2", true } };
	static const struct cib_corosync corosync = {
		.is_known = true, .own_nodeid = 1, .members = members, .n_members = 2
	};
	struct cib_findings f = { 0 };
	struct cib_standby standby;
	char text[CIB_TEXT_SIZE];

	cib_check(cib, &corosync, NULL, &f);
	(void)cib_verdict(cib, &corosync, false, text, sizeof(text));
	for (size_t i = 0; i < f.n; i++) {
		if (strlen(f.list[i].text) == 0 || strlen(cib_finding_cure(&f.list[i])) == 0)
			abort();
	}
	cib_findings_free(&f);
	cib_standby(cib, 1, 0, &standby);
	(void)cib_cluster_vetoes(cib);
	(void)cib_node_vetoes(cib, 1);
	cib_free(cib);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char error[CIB_TEXT_SIZE] = "", path[64], *text = strndup((const char *)data, size);
	struct cib *cib = NULL;
	int fd;

	/* Times come in as they are written */
	if (cib_time_ms(text, 7) > UINT32_MAX || cib_timeout_ms(text, 7) > UINT32_MAX)
		abort();
	free(text);
	if (size < 3 || memcmp(data, "BZh", 3) != 0) {
		if (cib_of_text((const char *)data, size, &cib, error, sizeof(error)) == 0)
			rules_apply(cib);
		else if (error[0] == '\0')
			abort();
		return 0;
	}
	fd = memfd_create("cib", 0);
	(void)snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	if (fd >= 0 && write(fd, data, size) == (ssize_t)size &&
	    cib_of_file(path, &cib, error, sizeof(error)) == 0)
		rules_apply(cib);
	(void)close(fd);
	return 0;
}
