/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * followers.c: the NFS servers and event scripts that planned work stops, and whether they come back.
 *
 * The report's "followers" lists those that ran before the work. Only these are waited for, so one that was broken
 * already never keeps a command from working on SMB: after a failure, the same command continues without it.
 */
#include "config.h"
#include "operate.h"

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <time.h>
#include <unistd.h>
#include "lib/cib/cib_followers.h"
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "tools/cotdb/top/top.h"

/* The start of ocf:cotdb:nfs succeeds after 10 s even if it has not finished, and at once if it has to wait for a former
 * server's locks. Its monitor shows that only 30 s after the start. So a server is watched for that long and one more
 * interval, unless its start was quick and it listens. */
#define NFS_PORT       "2049"
#define CONNECT_MS     200U
#define QUICK_START_MS 5000U
#define WATCH_MS       45000U
#define DEGRADED_MS    60000U /* for a degraded one to recover */
#define IDLE_MS	       10000U /* for Pacemaker to find a reason to start one */
#define SOUND_S	       60     /* for which one has to run after a failure, to count as recovered */

#define FOR_EACH_FOLLOWER(one, list, n)                                                            \
	for (const struct cib_follower *one = (list); one < (list) + (n); one++)

static struct cib_follower *followers_read(const struct operation *o, size_t *n)
{
	return allocated(cib_followers(o->state.cib, n));
}

static const char *why_of(const struct cib_follower *one)
{
	return one->why != NULL ? one->why : "see Pacemaker's log";
}

/* One that keeps failing soon after its start seems to run most of the time */
static bool is_broken(const struct cib_follower *one)
{
	return one->state == CIB_FOLLOWER_FAILED ||
	       (one->state == CIB_FOLLOWER_RESTARTED && time(NULL) - one->since_s < SOUND_S);
}

/* On any node; 0: Pacemaker knows of none */
static uint64_t last_failure_s(const struct cib *cib, const struct cib_primitive *p)
{
	int64_t last_s = 0;

	FOR_EACH_MEMBER_NODE (n, cib) {
		const int64_t failed_s = cib_history(n, p).failed_s;

		last_s = failed_s > last_s ? failed_s : last_s;
	}
	return (uint64_t)last_s;
}

/* ---- the plan ---- */

bool nfs_runs_with(const struct operation *o, json *nodes, json *addresses)
{
	const struct cib *cib = o->state.cib;

	FOR_EACH_PRIMITIVE (p, cib) {
		const struct cib_node *n = cib_is_nfs(p) ? node_running(cib, p) : NULL;
		const struct cib_primitive *address =
		    n != NULL ? cib_followed_address(cib, p) : NULL;

		if (address != NULL &&
		    ((nodes == NULL && addresses == NULL) || list_has(nodes, n->name) ||
		     list_has(addresses, address_of(address))))
			return true;
	}
	return false;
}

void followers_announce(struct operation *o)
{
	size_t n;
	struct cib_follower *list = followers_read(o, &n);

	FOR_EACH_FOLLOWER (one, list, n) {
		if (is_broken(one))
			say(o,
			    "Note: %s has failed on %s (%s), and is not waited for. "
			    "Others may fail in the same way when they restart.",
			    one->p->id, one->node->name, why_of(one));
		else if (one->state == CIB_FOLLOWER_DEGRADED)
			say(o, "Note: %s is degraded on %s (%s), and may not start again.",
			    one->p->id, one->node->name, why_of(one));
	}
	free(list);
}

/* ---- the wait ---- */

void followers_record(struct operation *o)
{
	json *noted = add_list(o->report, "followers");
	size_t n;
	struct cib_follower *list = followers_read(o, &n);

	FOR_EACH_FOLLOWER (one, list, n) {
		json *to;

		if (is_broken(one) || one->state == CIB_FOLLOWER_STOPPED)
			continue;
		to = list_add_object(noted);
		add_text(to, "resource", one->p->id);
		add_text(to, "node", one->node->name);
		add_bool(to, "is_degraded", one->state == CIB_FOLLOWER_DEGRADED);
		add_number(to, "started", (uint64_t)one->history.started_s);
		add_number(to, "failed", last_failure_s(o->state.cib, one->p));
	}
	free(list);
}

void follower_expect(struct operation *o, const char *id)
{
	if (field(o->report, "followers") == NULL)
		(void)add_list(o->report, "followers");
	add_text(list_add_object(field(o->report, "followers")), "resource", id);
}

/* Its element of the report's "followers", or NULL */
static json *noted_find(const struct operation *o, const struct cib_follower *one)
{
	FOR_EACH_IN (noted, field(o->report, "followers"))
		if (field_is(noted, "resource", one->p->id) &&
		    (one->p->clone_id == NULL || field_is(noted, "node", one->node->name)))
			return noted;
	return NULL;
}

static bool is_moving(const struct cluster_state *state, const struct cib_primitive *p)
{
	return transition_has(&state->next, "start", p->id, NULL) ||
	       transition_has(&state->next, "stop", p->id, NULL);
}

/* A firewall between the nodes only makes the wait longer */
static bool is_listening(const char *address)
{
	const struct addrinfo hints = { .ai_flags = AI_NUMERICHOST | AI_NUMERICSERV,
					.ai_socktype = SOCK_STREAM };
	struct addrinfo *to = NULL;
	socklen_t len = sizeof(int);
	int fd, error = -1;

	if (address == NULL || getaddrinfo(address, NFS_PORT, &hints, &to) != 0)
		return false;
	fd = socket(to->ai_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd >= 0 && (connect(fd, to->ai_addr, to->ai_addrlen) == 0 || errno == EINPROGRESS) &&
	    fd_wait(fd, POLLOUT, monotonic_ms() + CONNECT_MS) == 0)
		(void)getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &len);
	if (fd >= 0)
		(void)close(fd);
	freeaddrinfo(to);
	return error == 0;
}

/* Whether its monitor would have shown by now that the start has not worked. watches has the end of that time for each
 * start. The first monitor follows a start at once. It shows a failure, but is never degraded (agent/common.sh). */
static bool is_start_proved(const struct cib_follower *one, json *watches)
{
	const struct cib_history *h = &one->history;
	char *key = text_format("%s %s %lld %d", one->p->id, one->node->name,
				(long long)h->started_s, h->is_monitored);
	json *end_ms = json_object_object_get(watches, key);

	if (end_ms == NULL) {
		const bool is_proved =
		    h->is_monitored &&
		    (!cib_is_nfs(one->p) ||
		     (h->start_ms < QUICK_START_MS && is_listening(cib_param(one->p, "ip").text)));

		end_ms = json_object_new_uint64(is_proved ? 0 : monotonic_ms() + WATCH_MS);
		json_object_object_add(watches, key, end_ms);
	}
	free(key);
	return monotonic_ms() >= json_object_get_uint64(end_ms);
}

static bool is_back(const struct operation *o, const struct cib_follower *one, json *noted,
		    json *watches, struct verdict *v)
{
	const char *id = one->p->id, *node = one->node->name;
	const bool is_starting = one->history.is_pending || is_moving(&o->state, one->p);
	/* Failures until then are old. follower_expect() has no such time. */
	const int64_t known_s =
	    (int64_t)field_number(noted, "failed", (uint64_t)(time(NULL) - SOUND_S));

	/* After a failed monitor, Pacemaker restarts it at once and without end */
	if ((one->state == CIB_FOLLOWER_FAILED && !is_starting) || one->history.failed_s > known_s)
		return never(v, "%s has failed on %s (%s); see cotdb health", id, node,
			     why_of(one));
	if (is_starting)
		return not_yet(v, "%s is starting", id);
	if (one->state == CIB_FOLLOWER_STOPPED) {
		v->grace_ms = IDLE_MS;
		return not_yet(v, "Pacemaker does not start %s on %s; see crm_mon -1rf", id, node);
	}
	if (field_bool(noted, "is_degraded", false) ||
	    (field_is(noted, "node", node) &&
	     field_number(noted, "started", 0) == (uint64_t)one->history.started_s))
		return true;
	if (one->state == CIB_FOLLOWER_DEGRADED) {
		v->grace_ms = DEGRADED_MS;
		return not_yet(v, "%s is degraded on %s (%s); see cotdb health", id, node,
			       why_of(one));
	}
	return is_start_proved(one, watches) ||
	       not_yet(v, "the monitor of %s has yet to confirm its start on %s", id, node);
}

/* A goal. One whose address is on its way has no place yet, so the scheduler's plan is read first. A final answer about
 * one of them goes before the wait for another. */
static bool are_back(struct operation *o, const void *watches, struct verdict *v)
{
	size_t n;
	struct cib_follower *list = followers_read(o, &n);

	FOR_EACH_IN (noted, field(o->report, "followers")) {
		const struct cib_primitive *p =
		    primitive_named(o->state.cib, field_text(noted, "resource", ""));

		if (p != NULL && is_moving(&o->state, p))
			(void)not_yet(v, "%s is starting", p->id);
	}
	FOR_EACH_FOLLOWER (one, list, n) {
		json *noted = noted_find(o, one);
		struct verdict own = { .why = "" };

		if (noted != NULL && !is_back(o, one, noted, (json *)(uintptr_t)watches, &own) &&
		    (v->why[0] == '\0' || (own.is_final && !v->is_final)))
			*v = own;
	}
	free(list);
	return v->why[0] == '\0';
}

int followers_await(struct operation *o, const char *failure)
{
	json *watches;
	int code;

	if (field_count(o->report, "followers") == 0)
		return 0;
	watches = json_object_new_object();
	code = await(o, are_back, watches, failure);
	json_object_put(watches);
	if (code == 0)
		followers_record(o);
	return code;
}
