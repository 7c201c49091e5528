/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * systemd.c: finds services that both systemd and Pacemaker start. "systemctl enable" links a service into the
 * directory of the unit that wants it. A masked service is a link to /dev/null.
 */
#include "config.h"
#include "check.h"

#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "tools/common/fix_text.h"

static const struct {
	const char *name;
	/* The resources that the service conflicts with, and those by which Pacemaker itself may run it through
	 * systemd */
	bool (*is_against)(const struct cib_primitive *p), (*is_own)(const struct cib_primitive *p);
} services[] = {
	{ "smbd", cib_is_smbd, cib_is_smbd }, /* Debian */
	{ "nmbd", cib_is_smbd, cib_is_nmbd },
	{ "smb", cib_is_smbd, cib_is_smbd }, /* Fedora, SUSE */
	{ "nmb", cib_is_smbd, cib_is_nmbd },
	{ "winbind", cib_is_smbd, cib_is_winbindd },
	{ "ctdb", cib_is_cotdb, cib_is_cotdb },
	/* A domain controller's service is not listed: with a cluster's smb.conf it starts nothing */
};

static bool is_masked(const char *directory, const char *name)
{
	char path[PATH_MAX], is[PATH_MAX];

	(void)snprintf(path, sizeof(path), "%s/%s.service", directory, name);
	return realpath(path, is) != NULL && strcmp(is, "/dev/null") == 0;
}

static bool is_enabled(const char *directory, const char *name)
{
	char pattern[PATH_MAX];
	bool is_there = false;
	glob_t links;

	(void)snprintf(pattern, sizeof(pattern), "%s/*.{wants,requires}/%s.service", directory,
		       name);
	if (glob(pattern, GLOB_BRACE, NULL, &links) == 0) {
		/* A removed package may have left its links */
		for (size_t i = 0; i < links.gl_pathc; i++)
			is_there = is_there || access(links.gl_pathv[i], F_OK) == 0;
		globfree(&links);
	}
	return is_there && !is_masked(directory, name);
}

static bool has_resource(const struct cib *cib, bool (*is)(const struct cib_primitive *p),
			 bool is_only_systemd)
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (is(p) && (!is_only_systemd || strcmp(p->cls, "ocf") != 0))
			return true;
	}
	return false;
}

static void name_add(char *names, size_t size, const char *name)
{
	size_t len = strlen(names);

	(void)snprintf(names + len, size - len, " %s", name);
}

/* The resource of smbd that could start winbindd but does not, or NULL. A domain member needs winbindd. */
static const struct cib_primitive *without_winbindd(const struct cib *cib)
{
	const struct cib_primitive *found = NULL;

	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (cib_is_winbindd(p))
			return NULL;
		if (cib_is_smbd(p) && strcmp(p->cls, "ocf") == 0 &&
		    !cib_is_true(cib_param(p, "winbindd").text, false))
			found = p;
	}
	return found;
}

void check_systemd(const struct cib *cib, const char *directory, uint32_t nodeid,
		   struct cib_findings *f)
{
	/* A service that Pacemaker runs through systemd is only disabled, and keeps running */
	char all[64] = "", end[64] = "", leave[64] = "", instead[3 * CIB_FIX_SIZE] = "";
	const struct cib_primitive *smbd = without_winbindd(cib);

	for (size_t i = 0; i < sizeof(services) / sizeof(services[0]); i++) {
		const char *name = services[i].name;

		if (!has_resource(cib, services[i].is_against, false) ||
		    !is_enabled(directory, name))
			continue;
		name_add(all, sizeof(all), name);
		if (has_resource(cib, services[i].is_own, true))
			name_add(leave, sizeof(leave), name);
		else
			name_add(end, sizeof(end), name);
	}
	if (*all == '\0')
		return;
	cib_findings_add(f, CIB_RULE_SYSTEMD_STARTS, nodeid, "%s", all + 1);
	if (strstr(end, " winbind") != NULL && smbd != NULL)
		(void)snprintf(instead, sizeof(instead),
			       "; then, if you have domain users, let Pacemaker start "
			       "winbindd: " FIX_SET_PARAMETER("winbindd", "true") "%s",
			       cib_word(smbd->id).text);
	cib_findings_cure(f, "%s%s%s%s%s%s", *end != '\0' ? "systemctl disable --now" : "", end,
			  *end != '\0' && *leave != '\0' ? "; " : "",
			  *leave != '\0' ? "systemctl disable" : "", leave, instead);
}
