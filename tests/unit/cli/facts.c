/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * facts.c: facts serving|troubled|down: prints the facts of `cotdb health` as the real code writes and gathers them:
 * the engine's status, the supervisor's, and the survey of the file "cib". Runs in a directory of its own, which it
 * fills. All that would ask this machine's cluster is replaced here.
 */
#include "config.h"
#include "facts.h"

#include <sys/prctl.h>

#define cib_fetch	       mock_cib_fetch
#define cib_corosync_read      mock_corosync_read
#define cib_corosync_addresses mock_corosync_addresses
#define check_space	       mock_check_space
#define check_systemd	       mock_check_systemd
#define check_smbd	       mock_check_smbd
#define check_daemons	       mock_check_daemons
#define supervisor_ask_text    mock_supervisor_ask
#define tool_become	       mock_become
#include "daemon/supervisor/supervisor_socket.c"
#define node_json survey_node_json
#include "tools/check/survey.c"
#undef node_json
#include "tools/picture/gather.c"

static bool is_down;

/* ---- the survey ---- */

int cib_fetch(struct cib **cib, char *error, size_t error_size)
{
	return cib_of_file(is_down ? "none" : "cib", cib, error, error_size);
}

int cib_corosync_read(struct cib_corosync *c)
{
	c->own_nodeid = 1;
	c->members = malloc(sizeof(*c->members));
	if (c->members == NULL)
		return -ENOMEM;
	c->members[c->n_members++] = (struct cib_member){ .nodeid = 1, .name = "node1" };
	return 0;
}

void cib_corosync_addresses(struct cib_corosync *c)
{
	(void)c;
}

void check_space(const struct cib *cib, uint32_t nodeid, struct cib_findings *f)
{
	(void)cib;
	cib_findings_add(f, CIB_RULE_LOW_SPACE, nodeid, "/run/volatile");
}

void check_systemd(const struct cib *cib, const char *directory, uint32_t nodeid,
		   struct cib_findings *f)
{
	(void)cib, (void)directory, (void)nodeid, (void)f;
}

void check_smbd(const struct cib *cib, bool reads_storage, unsigned int timeout_ms, uint32_t nodeid,
		struct cib_findings *f)
{
	(void)reads_storage, (void)timeout_ms;
	(void)cib, (void)nodeid, (void)f;
}

json *check_daemons(const struct cib *cib, struct cib_findings *f)
{
	(void)cib, (void)f;
	return NULL;
}

/* The survey and gather.c each report an error of their own: the former without a CIB, the latter if this returns */
int tool_become(struct tool *t, const char *name)
{
	check_survey(NULL);
	if (is_down)
		_exit(0);
	return tool_fail(t, TOOL_EXIT_FAILED, "cannot run %s", name);
}

/* ---- the supervisor, whose socket would admit only root ---- */

static uint64_t world_now_ms(void *world)
{
	(void)world;
	return monotonic_ms();
}

int supervisor_ask_text(const char *run_dir, const char *request, unsigned int timeout_ms,
			char *text, size_t size)
{
	static const struct supervise_config config;
	static const struct supervise_ops ops = { .now_ms = world_now_ms };
	static struct supervisor s = { .node_name = "node1" };
	int fd[2];
	ssize_t n;

	(void)run_dir, (void)request, (void)timeout_ms;
	if (socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fd) != 0)
		return -errno;
	options_init(&s.options);
	s.machine = supervise_new(&config, &ops, NULL);
	client_answer(&s, &(struct supervisor_client){ .fd = fd[0] }, "a reload was refused");
	n = recv(fd[1], text, size - 1, MSG_DONTWAIT);
	text[n > 0 ? n : 0] = '\0';
	return 0;
}

void supervisor_after_event(struct supervisor *s)
{
	(void)s;
	abort();
}

int supervisor_reload(struct supervisor *s, const char *lines, struct start_error *e)
{
	(void)s, (void)lines, (void)e;
	abort();
}

/* Returns when it listens; it ends with this process */
static void engine_start(bool is_troubled)
{
	int ready[2];
	char byte;

	if (pipe(ready) != 0)
		abort();
	if (fork() == 0) {
		(void)prctl(PR_SET_PDEATHSIG, SIGKILL);
		facts_engine_serve(is_troubled, ready[1]);
	}
	(void)close(ready[1]);
	if (read(ready[0], &byte, 1) != 0)
		abort();
}

int main(int argc, char **argv)
{
	struct tool t = { .client_socket = "socket",
			  .has_socket = true,
			  .run_dir = ".",
			  .deadline_ms = monotonic_ms() + 60000 };

	if (argc != 2)
		return 2;
	is_down = strcmp(argv[1], "down") == 0;
	if (!is_down)
		engine_start(strcmp(argv[1], "troubled") == 0);
	return json_print(stdout, facts_gather(&t), JSON_ON_A_LINE) ? 0 : 1;
}
