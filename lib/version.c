/* SPDX-License-Identifier: GPL-3.0-or-later */
/* version.c: see version.h */
#include "config.h"
#include "version.h"

#include <stdio.h>

const char *version_text(void)
{
	static char text[128];

	if (version_commit[0] == '\0')
		return PACKAGE_VERSION;
	(void)snprintf(text, sizeof(text), "%s (commit %s)", PACKAGE_VERSION, version_commit);
	return text;
}
