/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * health.c: does smbd, winbindd or samba-dcerpcd hang, so that a restart would help?
 *
 * A restart ends all connections, and what makes one node wait mostly makes all of them wait. So a silence is a
 * failure only if nothing else explains it:
 *
 * - The cluster: the daemon is not active, another node is silent, or a process there keeps a record. A silent process
 *   is asked twice, briefly and then for the rest of the time, and the daemon's state is read after each question. A
 *   wait that ends just before one of these readings has not made the other question fail.
 * - A pause of this node. It spoils one of the two questions at most; the second one does not count if the pause
 *   has taken its time, or has lasted beyond its end.
 * - The name server, which often is the domain controller. With a keytab (kerberos method), smbd before 4.21 looks
 *   its own name up in each negotiation (fill_mem_keytab_from_system_keytab(), source3/librpc/crypto/gse_krb5.c).
 *   So the second question to smbd is one that it answers before that.
 *
 * A refusal is an answer, and a restart would not change it. Nor is smbd restarted under its clients because it closes
 * new connections, as it does at "max smbd processes" (smbd_accept_connection(), source3/smbd/server.c). That holds whatever
 * smb.conf says now, because the main smbd keeps its limit until it is told to reload.
 */
#include "config.h"
#include "keeper.h"

#define STATUS_MS    1500U /* timeout for the daemon's state */
#define LATE_MS	     1000U /* waking up this late means that the node was paused */
#define CLOSED_MS    500U  /* pause after a closed connection */
#define CLOSED_TRIES 4U

struct health {
	const char *run_dir;
	const struct keeper_file *f;
	unsigned int brief_ms, status_ms;
	uint64_t last_ms; /* deadline of the last question */
	struct keeper_answer *a;
	enum keeper_holdup holdup; /* the worst holdup so far */
	char holdup_text[256];
};

/* Timeout of a second question: the remaining time, but at least what a healthy daemon needs */
static unsigned int rest_ms(const struct health *h)
{
	uint64_t now = monotonic_ms();

	return now + h->status_ms < h->last_ms ? (unsigned int)(h->last_ms - now) : h->status_ms;
}

/* Timeout of a first question. It is shorter if an earlier daemon was slow. */
static unsigned int first_ms(const struct health *h)
{
	return (unsigned int)keeper_earlier(h->brief_ms, rest_ms(h));
}

static void holdup_check(struct health *h)
{
	enum keeper_holdup holdup;

	if (h->holdup == KEEPER_HOLDUP_CLUSTER)
		return;
	holdup =
	    keeper_engine_holdup(h->run_dir, h->status_ms, h->holdup_text, sizeof(h->holdup_text));
	if (holdup > h->holdup)
		h->holdup = holdup;
}

/* Decides whether to report the failure `hangs`, after the second question has also got no answer within given_ms */
static enum keeper_reason silence_judge(struct health *h, enum keeper_reason hangs,
					unsigned int given_ms)
{
	bool was_paused = given_ms < h->brief_ms || monotonic_ms() > h->last_ms + LATE_MS;

	holdup_check(h);
	if (h->holdup != KEEPER_HOLDUP_CLUSTER)
		return was_paused ? KEEPER_PAUSED : hangs;
	(void)snprintf(h->a->text, sizeof(h->a->text), "%s", h->holdup_text);
	return KEEPER_WAITS;
}

static enum keeper_reason other_judge(struct health *h, enum keeper_daemon which,
				      enum keeper_reason hangs)
{
	unsigned int given_ms;

	if (!keeper_is_silent(h->f, which, first_ms(h)))
		return KEEPER_RUNS;
	holdup_check(h);
	given_ms = rest_ms(h);
	return keeper_is_silent(h->f, which, given_ms) ? silence_judge(h, hangs, given_ms)
						       : KEEPER_RUNS;
}

/* smbd serves connections, but does not finish a negotiation */
static enum keeper_reason slow_judge(struct health *h, unsigned int given_ms)
{
	enum keeper_reason reason = silence_judge(h, KEEPER_SILENT, given_ms);

	if (reason != KEEPER_SILENT || h->holdup == KEEPER_HOLDUP_HERE)
		return reason;
	h->a->text[0] = '\0';
	return KEEPER_SLOW;
}

/* An smbd that closes the connection and has no clients is asked again. It may have been full a moment ago, because it
 * counts a process until it has reaped it. */
static int first_ask(struct health *h)
{
	struct keeper_answer *a = h->a;

	for (unsigned int tries = 1;; tries++) {
		int error = keeper_ask(h->f, SMB_PROBE_FULL, first_ms(h), a);

		if (error != 0 || a->is_alive || a->result != SMB_PROBE_CLOSES ||
		    tries == CLOSED_TRIES || monotonic_ms() + CLOSED_MS >= h->last_ms)
			return error;
		(void)process_wait(-1, monotonic_ms() + CLOSED_MS);
	}
}

static int smbd_judge(struct health *h)
{
	struct keeper_answer *a = h->a;
	unsigned int given_ms;
	int error = first_ask(h);

	if (error == 0 && a->result == SMB_PROBE_SILENT) {
		holdup_check(h);
		given_ms = rest_ms(h);
		error = keeper_ask(h->f, SMB_PROBE_SHALLOW, given_ms, a);
		if (error == 0 && a->result == SMB_PROBE_SILENT)
			return (int)silence_judge(h, KEEPER_SILENT, given_ms);
		given_ms = rest_ms(h);
		if (error == 0)
			error = keeper_ask(h->f, SMB_PROBE_FULL, given_ms, a);
		if (error == 0 && a->result == SMB_PROBE_SILENT)
			return (int)slow_judge(h, given_ms);
	}
	if (error != 0)
		return error;
	if (!a->is_alive)
		return KEEPER_NO_ANSWER;
	if (a->result != SMB_PROBE_CLOSES)
		return KEEPER_RUNS;
	a->text[0] = '\0';
	return KEEPER_CLOSES;
}

int keeper_health(const char *run_dir, const struct keeper_file *f, unsigned int timeout_ms,
		  struct keeper_answer *a)
{
	struct health h = { .run_dir = run_dir,
			    .f = f,
			    .a = a,
			    .brief_ms = timeout_ms / 6,
			    .status_ms = (unsigned int)keeper_earlier(STATUS_MS, timeout_ms / 8) };
	enum keeper_reason reason;

	h.last_ms = monotonic_ms() + timeout_ms - h.status_ms;
	*a = (struct keeper_answer){ .result = SMB_PROBE_SILENT };
	reason = other_judge(&h, KEEPER_WINBINDD, KEEPER_WINBINDD_SILENT);
	if (reason == KEEPER_RUNS)
		reason = other_judge(&h, KEEPER_DCERPCD, KEEPER_DCERPCD_SILENT);
	return reason == KEEPER_RUNS ? smbd_judge(&h) : (int)reason;
}
