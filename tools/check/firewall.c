/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * firewall.c: a firewall that was saved with cotdb-forward's tables (check.h).
 *
 * nft loads a file as one transaction. It fails while the process that owns these tables runs. With Linux 6.1 it also
 * fails if an interface that they name does not exist yet, as at a boot, so this applies without keep_connections too.
 */
#include "config.h"
#include "check.h"

#include "keeping.h"
#include "nft_conf.h"

#define INCLUDE_DIR "/etc"

/* What nftables.service loads: on Debian, and on Fedora and its relatives */
static const char *const configurations[] = { "/etc/nftables.conf",
					      "/etc/sysconfig/nftables.conf" };

static void file_report(const struct nft_conf_file *file, const char *configuration,
			uint32_t nodeid, struct cib_findings *f)
{
	cib_findings_add(f, CIB_RULE_FIREWALL_SAVED, nodeid, "%s", file->path);
	if (file->is_as_listed)
		cib_findings_cure(f,
				  "delete them, and load the firewall again if it has failed: "
				  "sed -i --follow-symlinks " KEEPING_SED
				  " %s && nft --check -f %s",
				  cib_word(file->path).text, configuration);
}

void check_firewall(const struct cib *cib, uint32_t nodeid, struct cib_findings *f)
{
	for (size_t i = 0; i < sizeof(configurations) / sizeof(configurations[0]); i++) {
		struct nft_conf conf;

		nft_conf_read(configurations[i], INCLUDE_DIR, &conf);
		for (size_t k = 0; k < conf.n; k++)
			file_report(&conf.files[k], configurations[i], nodeid, f);
		/* The firewall of a cluster that does not keep connections is not our concern */
		if (conf.problem != NULL && keeping_is_on(cib))
			cib_findings_add(f, CIB_RULE_FIREWALL_UNCHECKED, nodeid, "%s",
					 conf.problem);
		nft_conf_free(&conf);
	}
}
