/* SPDX-License-Identifier: GPL-3.0-or-later */
/* version.c: asks the installed Ganesha for its version (conf.h) */
#include "config.h"
#include "conf.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/run.h"

#define BEFORE "Release = V"

unsigned int nfs_version_find(unsigned int timeout_ms)
{
	static const char *const argv[] = { "ganesha.nfsd", "-v", NULL };
	struct run r = run_function(run_exec, argv, timeout_ms);
	const char *at = r.output != NULL ? strstr(r.output, BEFORE) : NULL;
	const unsigned long version = at != NULL ? strtoul(at + strlen(BEFORE), NULL, 10) : 0;

	free(r.output);
	if (version > 0 && version < NFS_VERSION_UNNAMED)
		return (unsigned int)version;
	return r.failure[0] == '\0' ? NFS_VERSION_UNNAMED : 0;
}
