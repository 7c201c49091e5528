/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * hold.c: location constraints that last no longer than the command.
 *
 * They are used instead of standby, which would move all of a node's resources, and instead of `crm_resource --move`, which
 * would replace the admin's own constraint of that kind. A guard process removes them when the command ends, even by
 * SIGKILL. If the whole node is lost they expire, and the next command's guard removes them.
 *
 * The id of each is CIB_HOLD_ID, its end in seconds since 1970, the command's pid, and a count. Only one command at
 * a time has a hold, since each has asked the scheduler about its own alone.
 */
#include "config.h"
#include "change.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>
#include "lib/compat.h"
#include "lib/fd.h"
#include "lib/monotonic.h"

#define SPARE_S	   60 /* beyond --timeout: for the last poll, and for clocks that differ */
#define END_FORMAT "%Y-%m-%d %H:%M:%SZ"
#define RETRY_MS   1000U

void hold_init(const struct operation *o, struct hold *h, unsigned int n_waits)
{
	const uint64_t lifetime_ms =
	    (uint64_t)n_waits * o->t->timeout_ms + SPARE_S * UINT64_C(1000);
	time_t end = time(NULL) + (time_t)(lifetime_ms / 1000);
	struct tm tm;

	if (o->outer_hold != NULL && o->outer_hold->end_s == end) /* the ids have to differ */
		end++;
	*h = (struct hold){ .constraints = xmlNewNode(NULL, BAD_CAST "constraints"),
			    .end_s = end,
			    .lifetime_ms = lifetime_ms };
	if (h->constraints == NULL || gmtime_r(&end, &tm) == NULL)
		abort();
	(void)strftime(h->end, sizeof(h->end), END_FORMAT, &tm);
	(void)snprintf(h->id, sizeof(h->id), CIB_HOLD_ID "%lld-%d-", (long long)end, (int)getpid());
	(void)snprintf(
	    h->removal, sizeof(h->removal),
	    "cibadmin --delete-all --force --xpath \"//rsc_location[starts-with(@id, '%s')]\"",
	    h->id);
}

static void attr_add(xmlNode *n, const char *name, const char *value)
{
	if (xmlNewProp(n, BAD_CAST name, BAD_CAST value) == NULL)
		abort();
}

static xmlNode *part_add(const struct hold *h, xmlNode *parent, const char *element,
			 unsigned long k, const char *suffix)
{
	xmlNode *n = xmlNewChild(parent, NULL, BAD_CAST element, NULL);
	char *id = text_format("%s%lu%s", h->id, k, suffix);

	attr_add(n, "id", id);
	free(id);
	return n;
}

void hold_add(struct hold *h, const char *resource, const char *node, const char *score)
{
	unsigned long k = xmlChildElementCount(h->constraints);
	xmlNode *location = part_add(h, h->constraints, "rsc_location", k, "");
	xmlNode *rule = part_add(h, location, "rule", k, "-rule"), *e;

	attr_add(location, "rsc", resource);
	attr_add(rule, "score", score);
	if (node != NULL) {
		e = part_add(h, rule, "expression", k, "-node");
		attr_add(e, "attribute", "#uname");
		attr_add(e, "operation", "eq");
		attr_add(e, "value", node);
	}
	e = part_add(h, rule, "date_expression", k, "-end");
	attr_add(e, "operation", "lt");
	attr_add(e, "end", h->end);
}

/* It matches no node, because with symmetric-cluster=false even a score of 0 lets a resource run */
void hold_claim(const struct operation *o, struct hold *h)
{
	hold_add(h, outermost(cib_cotdb(o->state.cib)), "#none", "0");
}

void hold_drop_last(struct hold *h)
{
	xmlNode *last = xmlLastElementChild(h->constraints);

	edit_delete(last);
}

xmlDoc *hold_trial(const struct operation *o, const struct hold *h)
{
	xmlDoc *trial = edit_copy(o->state.cib->doc);

	FOR_EACH_CHILD (location, h->constraints, NULL)
		(void)xmlAddChild(edit_section(trial, "constraints"),
				  xmlDocCopyNode(location, trial, 1));
	return trial;
}

bool hold_forecast(const struct operation *o, const struct hold *h, struct transition *f,
		   char why[WHY_SIZE])
{
	xmlDoc *trial = hold_trial(o, h);
	bool is_made = forecast_make(o, trial, f, why);

	xmlFreeDoc(trial);
	return is_made;
}

int hold_effects(const struct operation *o, const struct hold *h, struct forecast_effects *e)
{
	xmlDoc *trial = hold_trial(o, h);
	struct cib *cib = NULL;
	bool is_known;

	*e = (struct forecast_effects){ .n = 0 };
	is_known =
	    cib_of_tree(xmlDocGetRootElement(trial), &cib, e->error, sizeof(e->error)) == 0 &&
	    forecast_effects_find(cib, answer_ms(o), e);
	cib_free(cib);
	xmlFreeDoc(trial);
	return is_known ? 0 : tool_fail(o->t, TOOL_EXIT_FAILED, "%s", e->error);
}

/* When a constraint expires, in seconds since 1970; 0: it is not of a hold */
static long long end_of(const xmlNode *location)
{
	const char *id = attr_of(location, "id");

	if (id == NULL || strchr(id, '\'') != NULL) /* it goes into an XPath */
		return 0;
	if (strncmp(id, CIB_HOLD_ID, strlen(CIB_HOLD_ID)) == 0)
		return strtoll(id + strlen(CIB_HOLD_ID), NULL, 10);
	return 0;
}

bool hold_is_free(const struct cib *cib, const struct hold *own, struct verdict *v)
{
	const time_t now = time(NULL);

	FOR_EACH_CHILD (location, edit_section(cib->doc, "constraints"), "rsc_location")
		if (end_of(location) >= now &&
		    (own == NULL ||
		     strncmp(attr_of(location, "id"), own->id, strlen(own->id)) != 0))
			return never(
			    v,
			    "another cotdb command is at work, with the constraint %s; wait until "
			    "it has finished, or its constraint has expired in %lld s",
			    attr_of(location, "id"), end_of(location) - now + 1);
	return true;
}

/* An XPath for this hold's constraints, and for those of the other holds in the CIB, which are its outer one or have
 * expired; the caller's to free() */
static char *xpath_of(const struct operation *o, const struct hold *h)
{
	char *xpath = text_format("//constraints/rsc_location[starts-with(@id, '%s')]", h->id);

	FOR_EACH_CHILD (location, edit_section(o->state.cib->doc, "constraints"), "rsc_location") {
		char *shorter = xpath;

		if (end_of(location) <= 0)
			continue;
		xpath = text_format("%s | //constraints/rsc_location[@id='%s']", shorter,
				    attr_of(location, "id"));
		free(shorter);
	}
	return xpath;
}

/* The closing of the socket alone would not do: the command's other children have it too, and may hang in a filesystem */
static void release_await(int release, int command, uint64_t end_ms)
{
	struct pollfd fds[] = { { .fd = release, .events = POLLIN },
				{ .fd = command, .events = POLLIN } };

	while (monotonic_ms() < end_ms && poll(fds, 2, (int)RETRY_MS) <= 0)
		continue;
}

/* The guard keeps no directory and no output of the command: Pacemaker kills what keeps a filesystem from being
 * unmounted */
static int guard_run(const struct operation *o, const struct hold *h, int release, int command)
{
	uint64_t end_ms = monotonic_ms() + h->lifetime_ms;
	char why[WHY_SIZE], *xpath = xpath_of(o, h);

	(void)setpgid(0, 0);
	(void)fd_detach(-1);
	if (chdir("/") != 0)
		return EXIT_FAILURE;
	release_await(release, command, end_ms);
	for (end_ms = monotonic_ms() + answer_ms(o); !pacemaker_delete(o, xpath, why);) {
		if (monotonic_ms() >= end_ms)
			return EXIT_FAILURE;
		(void)fd_wait(-1, 0, monotonic_ms() + RETRY_MS);
	}
	return EXIT_SUCCESS;
}

/* The guard is no job, because it has to outlive the command. It inherits the handlers of interrupts_catch(), so these
 * signals do not end it. */
int hold_begin(struct operation *o, struct hold *h)
{
	long epoch = cluster_state_epoch(&o->state);
	char why[WHY_SIZE], unused[WHY_SIZE];
	int ends[2];
	struct verdict v;
	pid_t command = getpid(), pid;

	if (!hold_is_free(o->state.cib, o->outer_hold, &v))
		return tool_fail(o->t, TOOL_EXIT_FAILED, "%s", v.why);
	(void)fflush(stdout);
	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0 || (pid = fork()) < 0)
		return tool_fail(o->t, TOOL_EXIT_FAILED, "cannot start a process: %s",
				 strerror(errno));
	if (pid == 0) {
		(void)close(ends[1]);
		_exit(guard_run(o, h, ends[0], pidfd_open(command, 0)));
	}
	(void)setpgid(pid, pid); /* so that a kill of the command's group spares it from now on */
	(void)close(ends[0]);
	h->guard = pid;
	h->release = ends[1];
	if (pacemaker_constrain(o, h->constraints, why))
		return 0;
	if (cluster_state_read(o, unused) && cluster_state_epoch(&o->state) != epoch)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "someone else has just changed Pacemaker's configuration; run "
				 "this command again");
	return tool_fail(o->t, TOOL_EXIT_FAILED, "cannot add a constraint: %s", why);
}

int hold_lift_first(struct operation *o, const struct hold *h)
{
	char why[WHY_SIZE], *xpath = text_format("//constraints/rsc_location[@id='%s0']", h->id);
	bool is_gone = pacemaker_delete(o, xpath, why);

	free(xpath);
	return is_gone ? 0
		       : tool_fail(o->t, TOOL_EXIT_FAILED, "cannot remove a constraint: %s", why);
}

int hold_end(struct operation *o, struct hold *h, int code)
{
	int status = 0;

	xmlFreeNode(h->constraints);
	h->constraints = NULL;
	if (h->guard == 0)
		return code;
	(void)shutdown(h->release, SHUT_WR);
	(void)close(h->release);
	while (waitpid(h->guard, &status, 0) < 0 && errno == EINTR)
		continue;
	h->guard = 0;
	if (status == 0)
		return code;
	return tool_fail(o->t, TOOL_EXIT_FAILED,
			 "cannot remove the constraints %s*, which expire at %s; to remove them "
			 "now, on any node: %s",
			 h->id, h->end, h->removal);
}
