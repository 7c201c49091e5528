/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * scheduler.c: see scheduler.h. It runs crm_simulate, because libpacemaker's interface differs between Pacemaker 2.0,
 * 2.1 and 3.0, and a library can neither be interrupted nor kept from aborting. The answer is the transition graph,
 * which Pacemaker's own controller reads, and whose form does not change between these versions.
 *
 * crm_simulate works on a copy of its input, in Pacemaker's directory unless --save-output names another file
 * (setup_input()). All files here are in memory and have no name, so nothing is left behind, even after SIGKILL.
 */
#include "config.h"
#include "scheduler.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>
#include <libxml/parser.h>
#include <libxml/xmlsave.h>
#include "lib/monotonic.h"
#include "tools/common/run.h"

#define PROGRAM "crm_simulate"

static bool cib_write(xmlDoc *cib, int fd)
{
	xmlSaveCtxt *save = xmlSaveToFd(fd, "UTF-8", XML_SAVE_NO_DECL);
	bool is_saved = save != NULL && xmlSaveDoc(save, cib) >= 0;

	return save != NULL && xmlSaveClose(save) >= 0 && is_saved;
}

struct question {
	xmlDoc *cib;
	int graph_fd;
};

static int program_become(const void *arg)
{
	const struct question *q = arg;
	char cib[32], graph[32];
	const char *argv[] = { PROGRAM,		"--run", "--quiet",	 "--xml-file", cib,
			       "--save-output", cib,	 "--save-graph", graph,	       NULL };
	int cib_fd = memfd_create("cib", 0);

	if (cib_fd < 0 || !cib_write(q->cib, cib_fd) || fcntl(q->graph_fd, F_SETFD, 0) != 0)
		return EXIT_FAILURE;
	(void)snprintf(cib, sizeof(cib), "/proc/self/fd/%d", cib_fd);
	(void)snprintf(graph, sizeof(graph), "/proc/self/fd/%d", q->graph_fd);
	(void)unsetenv("CIB_shadow"); /* it would count before the file (cib_new()) */
	/* An agent's children inherit Pacemaker's log, where crm_log_init() would report the simulated fencing */
	(void)setenv("PCMK_logfile", "none", 1);
	(void)setenv("PCMK_logfacility", "none", 1);
	(void)run_exec(argv);
	argv[0] = "/usr/sbin/" PROGRAM; /* only root has that in PATH */
	return run_exec(argv);
}

xmlDoc *scheduler_ask(xmlDoc *cib, uint64_t deadline_ms, char error[SCHEDULER_ERROR_SIZE])
{
	const struct question q = { cib, memfd_create("graph", MFD_CLOEXEC) };
	struct run r =
	    run_function(program_become, &q, (unsigned int)ms_since(deadline_ms, monotonic_ms()));
	xmlDoc *graph = NULL;

	if (r.failure[0] == '\0')
		graph = xmlReadFd(q.graph_fd, NULL, NULL,
				  XML_PARSE_NONET | XML_PARSE_NOBLANKS | XML_PARSE_NOERROR |
				      XML_PARSE_NOWARNING);
	if (graph == NULL && r.failure[0] == '\0')
		(void)snprintf(r.failure, sizeof(r.failure), "no transition graph");
	if (graph == NULL && !r.has_exited && monotonic_ms() >= deadline_ms)
		(void)snprintf(error, SCHEDULER_ERROR_SIZE,
			       PROGRAM " has not finished in time; give a longer --timeout");
	else if (graph == NULL)
		run_explain(&r, PROGRAM, error, SCHEDULER_ERROR_SIZE);
	free(r.output);
	if (q.graph_fd >= 0)
		(void)close(q.graph_fd);
	return graph;
}
