/* SPDX-License-Identifier: GPL-3.0-or-later */
/* domain.c: --join. One node joins for all, because they share the machine account in secrets.tdb. */
#include "config.h"
#include "setup.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>
#include "daemon/common/child.h"
#include "lib/monotonic.h"
#include "tools/common/progress.h"
#include "tools/common/run.h"

#define NSSWITCH "/etc/nsswitch.conf"
#define JOIN_S	 300U /* including the time to type a password */

static bool nsswitch_has_winbind(const char *database)
{
	char *pattern = text_format("^%s:[^#]*winbind", database);
	char *line = command_output(WORDS("grep", "-E", pattern, NSSWITCH));
	bool is_there = line != NULL;

	free(line);
	free(pattern);
	return is_there;
}

static void workgroup_find(struct setup *s)
{
	static const char key[] = "Workgroup: ";
	char *realm = text_format("--option=realm=%s", s->realm);
	char *answer = command_output(WORDS("net", "ads", "workgroup", "--configfile=/dev/null",
					    "--option=security=ads", realm));
	const char *name = answer != NULL ? strstr(answer, key) : NULL;

	if (name != NULL) {
		name += strlen(key);
		s->workgroup = text_format("%.*s", (int)strcspn(name, "\n"), name);
	} else {
		setup_lack(
		    s,
		    "%s finds no domain controller of %s; its name server must be one of that "
		    "domain",
		    s->node, s->realm);
	}
	free(answer);
	free(realm);
}

void domain_look(struct setup *s)
{
	const char *file = s->t->option[TOOL_OPTION_authentication_file];

	if (s->realm == NULL || (s->stage == SETUP_DONE && !s->is_local))
		return;
	if (!command_exists("winbindd"))
		setup_lack(s, "%s has no winbindd; install winbind and libnss-winbind there",
			   s->node);
	else if (!nsswitch_has_winbind("passwd") || !nsswitch_has_winbind("group"))
		setup_lack(s, "add winbind to passwd and group in " NSSWITCH " of %s", s->node);
	workgroup_find(s);
	if (s->is_local)
		return;
	if (file != NULL && access(file, R_OK) != 0)
		setup_lack(s, "%s: %s", file, strerror(errno));
	if (file == NULL && !s->is_dry && (s->t->is_json || !isatty(STDIN_FILENO)))
		setup_lack(s, "without a terminal, --join needs --authentication-file");
	texts_add(&s->plan, "join the domain %s as %s", s->realm, s->name);
	texts_add(&s->notes, "Enter the addresses in the DNS of %s, under the name %s.", s->realm,
		  s->name);
}

/* net asks for the password itself, so it needs the terminal */
static int join_on_terminal(struct setup *s, const char *const *argv)
{
	int status = 0;
	pid_t pid;

	progress_clear();
	(void)fflush(stdout);
	pid = child_fork();
	if (pid == 0) {
		(void)alarm(JOIN_S);
		_exit(run_exec(argv));
	}
	if (pid < 0 || waitpid(pid, &status, 0) != pid || status != 0)
		return tool_fail(
		    s->t, TOOL_EXIT_FAILED,
		    "net ads join has failed; correct that, and run this command again");
	s->t->deadline_ms = monotonic_ms() + s->t->timeout_ms;
	return 0;
}

/* Without --no-dns-updates, net would enter this node's own addresses under the cluster's name */
int domain_join(struct setup *s)
{
	const char *file = s->t->option[TOOL_OPTION_authentication_file];
	const char *user = s->t->option[TOOL_OPTION_user];
	char *joined;
	int code = 0;

	if (s->realm == NULL)
		return 0;
	joined = command_output(WORDS("net", "ads", "testjoin", "--no-pass"));
	if (joined == NULL && file != NULL)
		code = command_change(
		    s,
		    WORDS("net", "ads", "join", "--no-dns-updates", "--authentication-file", file),
		    NULL);
	else if (joined == NULL)
		code = join_on_terminal(s, WORDS("net", "ads", "join", "--no-dns-updates", "--user",
						 user != NULL ? user : "Administrator"));
	free(joined);
	if (code == 0)
		report_step(s, "%s is a member of %s", s->name, s->realm);
	return code;
}
