/* SPDX-License-Identifier: GPL-3.0-or-later */
/* connect-probe PID FILE: runs cotdb-watch's probe once, against an smbd that needs no cluster, and prints the test's
 * JSON. The standard input is what testparm prints. FILE keeps the report for the next run. */
#include "config.h"
#include "daemon/watch/watch.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static pid_t smbd;

/* The linker puts it in the place of the function that asks the engine */
pid_t __wrap_admission_daemon(const struct watch *w, const char *program); // NOLINT
pid_t __wrap_admission_daemon(const struct watch *w, const char *program)  // NOLINT
{
	(void)w;
	(void)program;
	return smbd;
}

int main(int argc, char **argv)
{
	static struct watch w;
	struct connect_report *last = &w.connect.last;
	int out = dup(STDOUT_FILENO), file = argc == 3 ? open(argv[2], O_RDWR | O_CREAT, 0600) : -1;
	char *dump = NULL;
	size_t size = 0;

	if (out < 0 || file < 0 || getdelim(&dump, &size, '\0', stdin) < 0 ||
	    smb_conf_parse(dump, &w.conf) != 0)
		return 2;
	smbd = (pid_t)strtol(argv[1], NULL, 10);
	w.shares = must_alloc(w.conf.n_sections, sizeof(*w.shares));
	for (size_t i = 1; i < w.conf.n_sections; i++)
		if (share_has_files(&w.conf, i))
			w.shares[w.n_shares++].section = i;
	if (pread(file, last, sizeof(*last), 0) < 0 || dup2(file, STDOUT_FILENO) < 0 ||
	    connect_probe_run(&w) != 0 || pread(file, last, sizeof(*last), 0) != sizeof(*last))
		return 1;
	w.connect.admission.result = last->result;
	return dprintf(out, "%s\n",
		       json_object_to_json_string(admission_json(&w, &w.connect.admission))) < 0;
}
