/* SPDX-License-Identifier: GPL-3.0-or-later */
/* verify.c: cotdb verify: checks the arguments, and hands them with the daemon's status to cotdb-verify */
#include "config.h"
#include "commands.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>
#include "lib/json_add.h"
#include "tools/common/ask.h"
#include "tools/common/authentication_file.h"
#include "tools/picture/picture.h"

#define TIMEOUT_MS 30000U

static bool has(const struct tool *t, enum tool_option option)
{
	return t->option[option] != NULL;
}

static int options_check(struct tool *t)
{
	const char *user = t->option[TOOL_OPTION_user];

	if (user != NULL && strchr(user, '%') != NULL)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "verify takes no password on the command line, where others can "
				 "read it; give only the user's name, or --authentication-file");
	if (user != NULL && *user == '\0')
		return tool_fail(t, TOOL_EXIT_USAGE, "--user needs a value: USER");
	if (user == NULL && !has(t, TOOL_OPTION_authentication_file) &&
	    !has(t, TOOL_OPTION_kerberos))
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "verify needs a user: -U USER, --authentication-file FILE or "
				 "--kerberos; see cotdb help verify");
	if (!has(t, TOOL_OPTION_failover))
		return tool_allow_only(t, ~(TOOL_SET(address) | TOOL_SET(yes)),
				       "without --failover");
	if (!has(t, TOOL_OPTION_yes) && (t->is_json || !isatty(STDIN_FILENO)))
		return tool_fail(t, TOOL_EXIT_FAILED,
				 "nothing was changed; --failover resets the connections of an "
				 "address: to confirm, add --yes");
	return TOOL_EXIT_OK;
}

/* The picture's nodes, each with the shares that it need not serve, and does not */
static json *nodes_json(const struct tool *t)
{
	json *nodes = json_object_new_array();
	struct picture picture;

	picture_make(&picture, picture_gather(t, true));
	FOR_EACH_NODE (n, &picture) {
		json *node = node_json(n), *excused = add_list(node, "excused");

		FOR_EACH_IN (group, n->is_tested ? field(n->serving, "shares") : NULL) {
			if (shares_state_of(n, group) != SHARES_EXCUSED)
				continue;
			FOR_EACH_MEMBER (share, field(group, "names"))
				json_object_array_add(excused,
						      json_object_new_string(member_name(share)));
		}
		json_object_array_add(nodes, node);
	}
	picture_end(&picture);
	return nodes;
}

/* Takes status. The members are those of Job in tools/verify/job.py. */
static json *job_of(const struct tool *t, json *status)
{
	json *job = json_object_new_object(), *shares = json_object_new_array();
	char *program = realpath("/proc/self/exe", NULL);

	add_text(job, "program", program != NULL ? program : "cotdb");
	free(program);
	for (int i = 0; i < t->operands.n; i++)
		json_object_array_add(shares, json_object_new_string(t->operands.word[i]));
	json_object_object_add(job, "shares", shares);
	json_object_object_add(job, "status", status);
	json_object_object_add(job, "nodes", nodes_json(t));
	add_text(job, "socket", t->client_socket);
	add_text(job, "user", t->option[TOOL_OPTION_user]);
	add_text(job, "authentication_file", t->option[TOOL_OPTION_authentication_file]);
	add_text(job, "address", t->option[TOOL_OPTION_address]);
	add_bool(job, "uses_kerberos", has(t, TOOL_OPTION_kerberos));
	add_bool(job, "is_failover", has(t, TOOL_OPTION_failover));
	add_bool(job, "is_confirmed", has(t, TOOL_OPTION_yes));
	add_bool(job, "is_json", t->is_json);
	add_number(job, "timeout_ms", t->timeout_ms);
	return job;
}

/* cotdb-verify inherits the descriptor */
static int authentication_add(struct tool *t, json *job)
{
	const char *path = t->option[TOOL_OPTION_authentication_file], *why;
	int fd;

	if (path == NULL)
		return TOOL_EXIT_OK;
	fd = authentication_file_open(path, &why);
	if (fd < 0)
		return tool_fail(t, TOOL_EXIT_FAILED, "verify: cannot read %s: %s", path, why);
	(void)fcntl(fd, F_SETFD, 0);
	add_number(job, "authentication_fd", (uint64_t)fd);
	return TOOL_EXIT_OK;
}

/* Returns only after a failure */
static int job_run(struct tool *t, json *job)
{
	int fd = memfd_create("job", 0), code;
	char number[16], *words[] = { number, NULL };
	struct tool next = *t;

	if (fd < 0 || json_object_to_fd(fd, job, JSON_C_TO_STRING_PLAIN) != 0 ||
	    lseek(fd, 0, SEEK_SET) != 0) {
		code = tool_fail(t, TOOL_EXIT_FAILED, "cannot start the test: %s", strerror(errno));
	} else {
		(void)snprintf(number, sizeof(number), "%d", fd);
		next.arguments = (struct tool_words){ words, 1 };
		code = tool_become(&next, "cotdb-verify");
	}
	if (fd >= 0)
		(void)close(fd);
	return code;
}

int command_verify(struct tool *t)
{
	json *status = NULL, *job;
	int code = options_check(t);

	if (code == TOOL_EXIT_OK)
		code = ask_status_or_fail(t, &status);
	if (code != TOOL_EXIT_OK)
		return code;
	tool_default_timeout(t, TIMEOUT_MS);
	job = job_of(t, status);
	code = authentication_add(t, job);
	if (code == TOOL_EXIT_OK)
		code = job_run(t, job);
	json_object_put(job);
	return code;
}
