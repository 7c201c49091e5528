/* SPDX-License-Identifier: GPL-3.0-or-later */
/* rates.c: requests, moves, commits and their latencies, as the difference between two samples */
#include "top.h"

#include <errno.h>
#include <stdlib.h>
#include "lib/status/histogram_field.h"
#include "tools/common/text_list.h"

struct load {
	uint64_t calls, received, given, commits;
	struct histogram call, commit;
};

/* A counter begins anew when its database is detached and attached again */
static uint64_t growth(uint64_t before, uint64_t now)
{
	return now >= before ? now - before : now;
}

static uint64_t field_growth(json *before, json *now, const char *path)
{
	return growth(field_number(before, path, 0), field_number(now, path, 0));
}

static struct histogram histogram_growth(json *before, json *now, const char *path)
{
	struct histogram was = histogram_of_field(field(before, path));
	struct histogram h = histogram_of_field(field(now, path));

	for (size_t i = 0; i < HISTOGRAM_BUCKETS; i++)
		h.bucket[i] = growth(was.bucket[i], h.bucket[i]);
	h.sum_us = growth(was.sum_us, h.sum_us);
	return h;
}

/* The load of an element of "databases", or of "records" */
static struct load load_between(json *before, json *now)
{
	return (struct load){ .calls = field_growth(before, now, "calls"),
			      .received = field_growth(before, now, "handoffs_in"),
			      .given = field_growth(before, now, "handoffs_out"),
			      .commits = field_growth(before, now, "commits"),
			      .call = histogram_growth(before, now, "call_duration"),
			      .commit = histogram_growth(before, now, "commit_duration") };
}

static void load_merge(struct load *l, const struct load *more)
{
	l->calls += more->calls;
	l->received += more->received;
	l->given += more->given;
	l->commits += more->commits;
	histogram_merge(&l->call, &more->call);
	histogram_merge(&l->commit, &more->commit);
}

static bool load_is_idle(const struct load *l)
{
	return (l->calls | l->received | l->given | l->commits) == 0 &&
	       histogram_count(&l->call) == 0;
}

static void latency_add(json *to, const char *name, const struct histogram *h)
{
	uint64_t n = histogram_count(h), below = h->bucket[0];
	size_t i = 0;
	json *latency;

	if (n == 0)
		return;
	while (below < n - n / 100 && i + 2 < HISTOGRAM_BUCKETS) /* the last one has no limit */
		below += h->bucket[++i];
	latency = json_object_new_object();
	add_number(latency, "mean_us", h->sum_us / n);
	add_number(latency, "p99_us", histogram_limit_us[i]);
	json_object_object_add(to, name, latency);
}

static void load_add(json *to, const struct load *l, uint64_t ms)
{
	add_number(to, "calls_per_second", (l->calls * 1000 + ms / 2) / ms);
	add_number(to, "received_per_second", (l->received * 1000 + ms / 2) / ms);
	add_number(to, "given_per_second", (l->given * 1000 + ms / 2) / ms);
	add_number(to, "commits_per_second", (l->commits * 1000 + ms / 2) / ms);
	latency_add(to, "call_latency", &l->call);
	latency_add(to, "commit_latency", &l->commit);
}

static void database_add(json *list, json *db, const struct load *l, uint64_t ms)
{
	json *to = list_add_object(list);

	add_text(to, "name", field_text(db, "name", "?"));
	add_text(to, "db_id", field_text(db, "db_id", ""));
	load_add(to, l, ms);
}

/* The place of a database in a status, which is mostly the same on all nodes; the number of databases if it is not
 * there */
static size_t database_place(json *status, json *db, size_t guess)
{
	size_t n = field_count(status, "databases");

	for (size_t i = 0; i < n; i++)
		if (strcmp(field_text(field_at(status, "databases", (guess + i) % n), "db_id", ""),
			   field_text(db, "db_id", "")) == 0)
			return (guess + i) % n;
	return n;
}

/* A node's earlier status; NULL: there is none of the same engine */
static json *status_before(const struct top *t, const struct node_answer *node)
{
	for (size_t i = 0; i < t->before.nodes.n; i++) {
		json *status = t->before.nodes.of[i].answer;

		if (strcmp(field_text(status, "node.boot_id", "none"),
			   field_text(node->answer, "node.boot_id", "")) == 0 &&
		    t->before.nodes.of[i].pnn == node->pnn)
			return status;
	}
	return NULL;
}

/* total: by the places in this node's status, and one more for the databases that it lacks */
static void node_add(const struct top *t, json *to, const struct node_answer *node,
		     struct load *total, uint64_t ms)
{
	json *before = status_before(t, node), *now = node->answer, *databases;
	bool is_silent = now == NULL && node->error != -EHOSTDOWN;
	struct load all = { 0 };

	add_text(to, "name", node->name);
	add_number(to, "pnn", node->pnn);
	add_text(to, "state", is_silent ? "no-answer" : field_text(node->node, "state", "absent"));
	if (before == NULL || ms == 0)
		return;
	databases = add_list(to, "databases");
	for (size_t i = 0; i < field_count(now, "databases"); i++) {
		json *db = field_at(now, "databases", i);
		struct load l =
		    load_between(field_at(before, "databases", database_place(before, db, i)), db);

		if (load_is_idle(&l))
			continue;
		database_add(databases, db, &l, ms);
		load_merge(&total[database_place(t->now.status, db, i)], &l);
		load_merge(&all, &l);
	}
	load_add(to, &all, ms);
}

static uint64_t database_weight(const void *element)
{
	json *db = *(json *const *)element;

	return field_number(db, "calls_per_second", 0) + field_number(db, "commits_per_second", 0);
}

static int database_compare(const void *a, const void *b)
{
	return (database_weight(a) < database_weight(b)) -
	       (database_weight(a) > database_weight(b));
}

void rates_report(const struct top *t, json *report)
{
	json *nodes = add_list(report, "nodes"), *databases = add_list(report, "databases");
	uint64_t ms = field_number(report, "interval_ms", 0);
	size_t n = field_count(t->now.status, "databases");
	struct load *total = allocated(calloc(n + 1, sizeof(*total)));

	for (size_t i = 0; i < t->now.nodes.n; i++)
		node_add(t, list_add_object(nodes), &t->now.nodes.of[i], total, ms);
	for (size_t i = 0; i < n && ms > 0; i++)
		if (!load_is_idle(&total[i]))
			database_add(databases, field_at(t->now.status, "databases", i), &total[i],
				     ms);
	json_object_array_sort(databases, database_compare);
	free(total);
}
