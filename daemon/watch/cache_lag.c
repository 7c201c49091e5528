/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cache_lag.c: whether the nodes' caches can still explain how their accounts from a directory service differ.
 *
 * Each difference has its own clock, so a series of everyday changes never adds up to one that lasts. A clock also begins
 * again when this node gets another answer, and when cotdb-watch starts. Both nodes time a difference, and health goes by
 * the one that has seen it for longer.
 *
 * The clocks are { LABEL: { ANSWER: since_ms } }, by account_label() and by what this node has.
 */
#include "config.h"
#include "watch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LAG_SETTING "cotdb:account cache seconds"
/* sssd keeps an entry for 90 minutes, and its clients for five more (entry_cache_timeout and memcache_timeout in
 * sssd.conf(5)) */
#define LAG_S	    7200U
#define LOOKS_MIN   10U /* comparisons within that time */
#define OVERDUE_MAX 100 /* accounts that are listed */

struct clocks {
	json *before, *now;
	uint64_t now_ms;
};

/* A value that is not a number of seconds is ignored */
static uint64_t limit_ms(const struct watch *w)
{
	const char *text =
	    w->conf.n_sections > 0 ? smb_conf_text(&w->conf, 0, LAG_SETTING, "") : "";
	const size_t digits = strspn(text, "0123456789");
	const bool is_number = digits > 0 && digits <= 9 && text[digits] == '\0';

	return 1000 * (is_number ? (uint64_t)strtoul(text, NULL, 10) : LAG_S);
}

static void clock_run(struct clocks *c, const char *label, const char *answer)
{
	json *since = json_object_object_get(json_object_object_get(c->before, label), answer);
	json *of_account = json_object_object_get(c->now, label);

	if (of_account == NULL)
		json_object_object_add(c->now, label, of_account = json_object_new_object());
	add_number(of_account, answer, since != NULL ? json_object_get_uint64(since) : c->now_ms);
}

static void difference_note(const struct account_difference *d, void *arg)
{
	char answer[300];

	if (!d->may_be_cached)
		return;
	if (d->kind == ACCOUNT_MEMBER)
		(void)snprintf(answer, sizeof(answer), "%s %s",
			       d->is_ours_lacking ? "without" : "with", d->member);
	else
		(void)snprintf(answer, sizeof(answer), "gid %s", field_text(d->ours, "gid", ""));
	clock_run(arg, account_difference_label(d).text, answer);
}

static bool is_overdue(json *of_account, uint64_t now_ms, uint64_t lag_ms)
{
	FOR_EACH_MEMBER (m, of_account)
		if (now_ms - json_object_get_uint64(lh_entry_v(m)) >= lag_ms)
			return true;
	return false;
}

void cache_lag_judge(const struct watch *w, json *table, json *scope,
		     const struct account_peers *peers, json *result)
{
	struct clocks c = { w->cache_clocks, json_object_new_object(), w->now_ms };
	json *lag = json_object_new_object(), *overdue = json_object_new_object();
	const uint64_t lag_ms = limit_ms(w);

	FOR_EACH_IN (facts, peers->facts) {
		json *theirs = account_table_unpack(facts);

		account_tables_compare(table, theirs, scope, difference_note, &c);
		json_object_put(theirs);
	}
	/* A node that has not answered, or whose cotdb-watch has just started, may still differ */
	if (peers->has_silent || peers->has_unknown) {
		FOR_EACH_MEMBER (account, c.before)
			FOR_EACH_MEMBER (answer, lh_entry_v(account))
				clock_run(&c, member_name(account), member_name(answer));
	}
	FOR_EACH_MEMBER (account, c.now)
		if (is_overdue(lh_entry_v(account), w->now_ms, lag_ms) &&
		    json_object_object_length(overdue) < OVERDUE_MAX)
			add_bool(overdue, member_name(account), true);
	json_object_object_add(lag, "overdue", overdue);
	json_object_object_add(result, "cache_lag", lag);
	json_object_object_add(result, "cache_clocks", c.now);
}

void cache_lag_take(struct watch *w)
{
	json *clocks = field(w->accounts_json, "cache_clocks");

	if (clocks == NULL)
		return;
	json_object_put(w->cache_clocks);
	w->cache_clocks = json_object_get(clocks);
	json_object_object_del(w->accounts_json, "cache_clocks");
}

uint64_t cache_lag_pause_ms(const struct watch *w)
{
	return limit_ms(w) / LOOKS_MIN;
}
