/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-nfs-conf EXPORTS ADDRESS RECORDS, which only ocf:cotdb:nfs runs. It prints the configuration of that
 * address's NFS-Ganesha. The output ends with comments for the agent:
 *
 *     #cotdb end of file
 *     #cotdb export ID         for each export that Ganesha has to serve
 *     #cotdb module ceph       if an export uses that module
 *
 * If it refuses the file, it prints only one sentence, on standard error, and exits with 1.
 */
#include "config.h"

#include <stdlib.h>
#include <string.h>
#include "conf.h"

#define VERSION_TIMEOUT_MS 20000
#define EXIT_USAGE	   2

int main(int argc, char **argv)
{
	struct nfs_conf c;
	unsigned int version;
	char *text;

	if (argc != 4 || argv[2][0] == '\0' ||
	    argv[2][strspn(argv[2], "0123456789abcdefABCDEF.:")] != '\0' ||
	    strpbrk(argv[3], "\"\\\n") != NULL) {
		fputs(
		    "cotdb-nfs-conf: only ocf:cotdb:nfs runs this program; see ocf_cotdb_nfs(7)\n",
		    stderr);
		return EXIT_USAGE;
	}
	if ((version = nfs_version_find(VERSION_TIMEOUT_MS)) == 0) {
		fputs("ganesha.nfsd -v does not print a version; is NFS-Ganesha installed?\n",
		      stderr);
		return EXIT_FAILURE;
	}
	nfs_conf_read(&c, argv[1], version);
	text = nfs_conf_render(&c, argv[2], argv[3]);
	if (text != NULL && (fputs(text, stdout) < 0 || fflush(stdout) != 0))
		nfs_conf_refuse(&c, 0, "cannot write Ganesha's configuration");
	if (c.refusal[0] != '\0')
		fprintf(stderr, "%s\n", c.refusal);
	free(text);
	nfs_conf_free(&c);
	return c.refusal[0] == '\0' ? EXIT_SUCCESS : EXIT_FAILURE;
}
