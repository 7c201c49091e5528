/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tests.c: sums up what cotdb-watch knows as the few tests by which a node is judged (daemon/common/serving_judge.h) */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include "lib/monotonic.h"

bool socket_is_there(const struct watch *w)
{
	struct stat st;

	return stat(w->options.text[OPTION_socket], &st) == 0 && S_ISSOCK(st.st_mode);
}

static void test_add(struct serving_tests *t, const char *name, enum serving_result result,
		     const char *why, enum serving_fault fault, bool is_shared)
{
	struct serving_test *one = &t->list[t->n];

	if (t->n == SERVING_TESTS_MAX || strlen(name) >= sizeof(one->name))
		return;
	*one = (struct serving_test){
		.result = result,
		.effect = serving_effects[result == SERVING_FAILS ? fault : FAULT_STORAGE],
		.is_shared = is_shared
	};
	(void)snprintf(one->name, sizeof(one->name), "%s", name);
	(void)snprintf(one->why, sizeof(one->why), "%s", result == SERVING_FAILS ? why : "");
	t->n++;
}

/* Counts of the shares that are not optional, by state */
struct tally {
	size_t all, working, of[STATE_NOT_MOUNTED + 1];
	bool has_directory;
};

static bool is_absent(const struct storage *s)
{
	return !s->is_mounted || s->is_automount;
}

/* Shares that hang or fail do not count: that may be a fault of all nodes */
static bool has_any_directory(const struct watch *w)
{
	for (const struct share *s = w->shares; s < w->shares + w->n_shares; s++)
		if (!share_is_optional(s) && share_state(s) != STATE_MISSING &&
		    (share_state(s) < STATE_FAILED || !is_absent(s->storage)))
			return true;
	return false;
}

/* A cluster may have a mount that only some nodes are meant to have, and those must not get all addresses */
static bool is_expected(const struct watch *w, const struct storage *s)
{
	return json_object_object_get_ex(w->had, s->directory, NULL) ||
	       2 * serving_mount_find(&w->elsewhere, s->directory)->having > w->elsewhere.nodes + 1;
}

static bool is_slow(const struct watch *w, const struct storage *s)
{
	return ms_since(w->now_ms, s->progress_ms) >= PROBE_SLOW_MS ||
	       ms_since(w->now_ms, s->doubted_ms) >= PROBE_SLOW_MS;
}

/* The storage's fault as its shares show it, or NULL. Their results may be older than the storage's. */
static const char *shares_fault(const struct storage *s)
{
	size_t absent = 0, present = 0;

	for (const struct share *share = s->first; share != NULL; share = share->next) {
		if (share_is_optional(share))
			continue;
		if (share->state == STATE_READ_ONLY &&
		    (s->seen.is_read_only || share->seen.dev != s->seen.dev))
			return "is read-only";
		if (share->state == STATE_MISSING || share->state == STATE_FAILED)
			absent++;
		else if (share->state != STATE_UNCHECKED || probe_is_denied(s, share->seen.error))
			present++;
	}
	/* A single missing path may be a typo */
	return absent > 1 && present == 0 ? "has none of its shares" : NULL;
}

/* Gluster's client goes on without a silent brick after network.ping-timeout, 42 s by default, or else fails. Ceph's
 * clients turn to another monitor after mon_client_ping_timeout, 30 s; reads and writes need none. */
static bool may_recover(const struct storage *s)
{
	return s->state == STATE_HANGS &&
	       (s->awaits_monitor || strcmp(s->type, "fuse.glusterfs") == 0);
}

/* A share without a known directory, such as [homes], is probably on the same storage as the rest. Debian's smb.conf has
 * [print$] on the local disk. */
bool share_may_work(const struct watch *w, const struct share *s)
{
	if (s->reach > SHARE_PARENT)
		return s->reach == SHARE_VFS_CEPH || s->reach == SHARE_VFS_GLUSTERFS;
	return share_state(s) < STATE_MISSING &&
	       strcasecmp(w->conf.sections[s->section].name, "print$") != 0;
}

static enum serving_fault storage_fault(const struct storage *s, const struct tally *n)
{
	const struct share *share = s->first;

	while (share != NULL && share_is_optional(share))
		share = share->next;
	if (share == NULL && s->first != NULL)
		return FAULT_OPTIONAL_SHARES;
	if (n->working > 0)
		return FAULT_SOME_SHARES;
	return may_recover(s) ? FAULT_STORAGE_RECOVERING : FAULT_STORAGE;
}

/* Adds the test only if its result is the wanted one */
static void storage_test_add(const struct watch *w, const struct storage *s, const struct tally *n,
			     enum serving_result wanted, struct serving_tests *t)
{
	enum serving_result result = SERVING_UNKNOWN;
	const char *why = s->state == STATE_OK ? shares_fault(s) : NULL;
	char text[SERVING_WHY_SIZE];

	(void)snprintf(text, sizeof(text), "has failed (%.48s)", strerror(s->seen.error));
	if (s->state > STATE_OK)
		why = s->state == STATE_HANGS	 ? "does not answer"
		      : s->state == STATE_FAILED ? text
						 : "is not mounted";
	if (why == NULL && s->state == STATE_OK && !is_slow(w, s))
		result = SERVING_WORKS;
	else if (why != NULL && (!is_absent(s) || is_expected(w, s) || !n->has_directory))
		result = SERVING_FAILS;
	if (result == wanted)
		test_add(t, s->directory, result, why, storage_fault(s, n), s->is_shared);
}

static void admission_tests_add(const struct watch *w, struct serving_tests *t)
{
	const struct admission *connect = &w->connect.admission, *domain = &w->domain.admission;

	if (connect->result.state != ADMISSION_UNCHECKED)
		test_add(t, SERVING_CONNECT, admission_test(w, connect), connect->result.why,
			 connect_fault(w), false);
	if (domain_is_member(w) && domain->result.state != ADMISSION_UNCHECKED)
		test_add(t, SERVING_DOMAIN, domain_result(w), domain->result.why, domain_fault(w),
			 false);
}

static void accounts_test_add(const struct watch *w, struct serving_tests *t)
{
	const char *name = field_text(w->accounts_json, "agreement.result", "");
	enum serving_result result = SERVING_FAILS;

	while (result > SERVING_UNKNOWN && strcmp(name, serving_result_names[result]) != 0)
		result--;
	if (w->accounts_json != NULL || w->accounts.error[0] == '\0')
		test_add(t, SERVING_ACCOUNTS, result, "its Unix accounts differ from the cluster's",
			 FAULT_ACCOUNTS, false);
}

static int test_compare(const void *a, const void *b)
{
	return strcmp(((const struct serving_test *)a)->name,
		      ((const struct serving_test *)b)->name);
}

void report_tests(const struct watch *w, struct serving_tests *t)
{
	/* If a mount's test does not fit into the list, the other nodes go by that of the mount above it */
	static const enum serving_result order[] = { SERVING_FAILS, SERVING_UNKNOWN,
						     SERVING_WORKS };
	struct tally n = { .has_directory = has_any_directory(w) };

	t->n = 0;
	if (w->smbd != SMBD_STARTED)
		return;
	for (size_t i = 0; i < w->n_shares; i++) {
		if (share_is_optional(&w->shares[i]))
			continue;
		n.of[share_state(&w->shares[i])]++;
		n.working += share_may_work(w, &w->shares[i]);
		n.all++;
	}
	test_add(t, SERVING_SOCKET, socket_is_there(w) ? SERVING_WORKS : SERVING_FAILS,
		 "cotdb's socket is missing", FAULT_SOCKET, false);
	if (w->other_mounts.are_asked)
		test_add(t, "other-mounts", w->other_mounts.hangs ? SERVING_FAILS : SERVING_WORKS,
			 "smbd waits for a mount other than the share's own",
			 w->other_mounts.awaited.fault, false);
	test_add(t, SERVING_SHARES,
		 n.of[STATE_OK] > 0			     ? SERVING_WORKS
		 : n.all > 0 && n.of[STATE_MISSING] == n.all ? SERVING_FAILS
							     : SERVING_UNKNOWN,
		 "no share has its directory", FAULT_STORAGE, false);
	admission_tests_add(w, t);
	accounts_test_add(w, t);
	for (size_t i = 0; i < sizeof(order) / sizeof(order[0]); i++)
		TAILQ_EACH (s, &w->storages, link)
			storage_test_add(w, s, &n, order[i], t);
	qsort(t->list, t->n, sizeof(*t->list), test_compare);
}
