/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-nfs-conf EXPORTS ADDRESS RECORDS [RUNNING], which only ocf:cotdb:nfs runs. It prints the configuration of
 * that address's NFS-Ganesha. For a reload, RUNNING is the file with its previous output. The output ends with comments:
 *
 *     #cotdb end of file
 *     #cotdb export ID         for each export that Ganesha has to serve
 *     #cotdb module ceph       if an export uses that module
 *     #cotdb error HASH        for each error in the file, for the next reload (reload.c)
 *
 * If it refuses the file, it prints only one sentence, on standard error, and exits with 1.
 */
#include "config.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "judge.h"
#include "lib/fd.h"

#define VERSION_TIMEOUT_MS 20000
#define EXIT_USAGE	   2

/* The caller's to free; NULL after a refusal */
static char *running_read(struct nfs_conf *c, const char *path)
{
	const int fd = open(path, O_RDONLY | O_CLOEXEC);
	char *text = fd >= 0 ? fd_text(fd, NULL) : NULL;

	if (text == NULL)
		nfs_conf_refuse(c, 0, "cannot read the running configuration: %s", strerror(errno));
	if (fd >= 0)
		(void)close(fd);
	return text;
}

int main(int argc, char **argv)
{
	struct nfs_conf c;
	unsigned int version;
	char *text, *running, *errors;

	if (argc < 4 || argc > 5 || argv[2][0] == '\0' ||
	    argv[2][strspn(argv[2], "0123456789abcdefABCDEF.:")] != '\0' ||
	    strpbrk(argv[3], "\"\\\n") != NULL) {
		fputs(
		    "cotdb-nfs-conf: only ocf:cotdb:nfs runs this program; see ocf_cotdb_nfs(7)\n",
		    stderr);
		return EXIT_USAGE;
	}
	if ((version = nfs_version_find(VERSION_TIMEOUT_MS)) == 0) {
		fputs("ganesha.nfsd -v has failed; is NFS-Ganesha installed?\n", stderr);
		return EXIT_FAILURE;
	}
	nfs_conf_read(&c, argv[1], version == NFS_VERSION_UNNAMED ? NFS_VERSION_NEXT : version);
	text = nfs_conf_render(&c, argv[2], argv[3]);
	running = argc == 5 ? running_read(&c, argv[4]) : NULL;
	errors = nfs_judge_reload(&c, running);
	if (c.refusal[0] == '\0' && (printf("%s%s", text, errors) < 0 || fflush(stdout) != 0))
		nfs_conf_refuse(&c, 0, "cannot write Ganesha's configuration");
	if (c.refusal[0] != '\0')
		fprintf(stderr, "%s\n", c.refusal);
	free(text);
	free(running);
	free(errors);
	nfs_conf_free(&c);
	return c.refusal[0] == '\0' ? EXIT_SUCCESS : EXIT_FAILURE;
}
