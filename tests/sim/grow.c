/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * grow.c: what a cluster of any size would reach, by what was measured on a small one (grow.h).
 *
 *   grow [--nodes N] [--records N] [--clients N] [--turns N] [--seconds S] [--processors N]
 *        [--wake US] [--send US] [--wire US] [--client US] [--group US] [--store US]
 *        [--entry US]
 *
 * One node more is there, without records, and is lost. Prints how long it takes until the others
 * serve again, and until all know where each record is; then how many records move in a second, how
 * long a client waits for one, and what that takes.
 *
 * Clients: so many on each node, which want any record; or, with --turns, the first so many nodes
 * have one each that fetches 1000 records, after the one before has had them, as `cotdb-bench
 * fetch` does. Processors: of the whole cluster; 0: each process has its own.
 *
 * In microseconds: to wake a process that waits, and to read what there is; to send; on the way
 * between two nodes; what a client does with a record; a message to all over corosync; to write a
 * record into the file; what a recovery takes for each record, of who reads it and of its lmaster.
 */
#include <errno.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "grow.h"
#include "lib/jenkins.h"

enum { TURN_RECORDS = 1000, LATENCIES = 1U << 24 };

struct grow_options grow_options = {
	.nodes = 3,
	.records = 100000,
	.clients = 1,
	.wake = 4000,
	.send = 6000,
	.wire = 5000,
	.client = 5000,
	.group = 200000,
	.store = 2000,
	.entry = 500,
};
static uint32_t turns;
static double seconds = 2;

struct client {
	struct process process;
	uint32_t pnn, number; /* of the record that it wants */
	uint64_t random, begun;
};
static struct client *client;
static uint32_t clients_n;
static uint32_t *latency;
static size_t answers;
static bool is_over;
static uint32_t generation; /* before a node is lost */

/* ---- clients ---- */

static void client_asks(uint32_t pnn, uint64_t id)
{
	uint8_t key[GROW_KEY];

	core_call(node_core(pnn), id, 1,
		  &(struct core_call){ .db_id = jenkins_db_id(GROW_DB),
				       .callid = CALL_NULL,
				       .key = record_key(client[id - 1].number, key) });
}

static void request_arrives(void *object, uint64_t id)
{
	struct client *c = object;

	node_do(c->pnn, client_asks, id);
}

static void client_begin(struct client *c)
{
	if (turns == 0) {
		c->random = c->random * 6364136223846793005ULL + 1442695040888963407ULL;
		c->number = (uint32_t)((c->random >> 32) * grow_options.records >> 32);
	}
	c->begun = grow_now();
	process_spend(grow_options.send);
	grow_after(0, request_arrives, c, (uint64_t)(c - client) + 1);
}

/* It has an answer, or begins */
static bool client_step(struct process *p)
{
	struct client *c = (struct client *)p;

	process_spend(grow_options.wake);
	if (c->begun != 0 && answers < LATENCIES)
		latency[answers++] = (uint32_t)(grow_now() - c->begun);
	process_spend(grow_options.client);
	if (is_over)
		return false;
	if (turns > 0 && c->begun != 0 && ++c->number == TURN_RECORDS) {
		c->number = 0;
		c->begun = 0;
		process_wake(&client[(size_t)(c - client + 1) % clients_n].process);
		return false;
	}
	client_begin(c);
	return false;
}

static void answer_arrives(void *object, uint64_t number)
{
	(void)number;
	process_wake(&((struct client *)object)->process);
}

void client_answered(uint64_t id, bool is_error)
{
	if (is_error)
		exit(1);
	grow_after(0, answer_arrives, &client[id - 1], 0);
}

static void clients_begin(void)
{
	clients_n = turns > 0 ? turns : (grow_options.nodes - 1) * grow_options.clients;
	client = calloc(clients_n, sizeof(*client));
	latency = malloc(LATENCIES * sizeof(*latency));
	if (client == NULL || latency == NULL)
		abort();
	for (uint32_t i = 0; i < clients_n; i++) {
		client[i] = (struct client){ .process.step = client_step,
					     .pnn = i % (grow_options.nodes - 1),
					     .random = i * 0x9E3779B97F4A7C15ULL };
		if (turns == 0 || i == 0)
			process_wake(&client[i].process);
	}
}

/* ---- the story ---- */

/* In the next generation */
static bool is_active(void)
{
	for (uint32_t i = 0; i + 1 < grow_options.nodes; i++)
		if (core_generation(node_core(i)) == generation ||
		    !core_node_is_active(node_core(i), pnn_of(i)))
			return false;
	return true;
}

static bool is_attached(void)
{
	struct core_db_info info;

	for (uint32_t i = 0; i < grow_options.nodes; i++)
		if (core_db_info(node_core(i), 0, &info) != 0)
			return false;
	return true;
}

/* The time that it took, in ns */
static uint64_t run_until(bool (*is_so)(void), const char *what)
{
	uint64_t begin = grow_now();

	while (!is_so())
		if (grow_now() - begin > 600000000000ULL || !grow_run()) {
			(void)fprintf(stderr, "grow: not %s\n", what);
			exit(1);
		}
	return grow_now() - begin;
}

static void attach(uint32_t pnn, uint64_t number)
{
	(void)number;
	core_attach(node_core(pnn), GROW_DB, 0);
}

static int compare(const void *a, const void *b)
{
	uint32_t x = *(const uint32_t *)a, y = *(const uint32_t *)b;

	return (x > y) - (x < y);
}

static void measure_recovery(void)
{
	uint64_t active, whole;

	generation = core_generation(node_core(0));
	node_kill(grow_options.nodes - 1);
	active = run_until(is_active, "active again");
	whole = active + run_until(nodes_are_whole, "whole again");
	printf("recovery: active after %.1f ms, all records known after %.1f ms\n",
	       (double)active / 1e6, (double)whole / 1e6);
	(void)fflush(stdout);
}

static void measure_moves(void)
{
	size_t middle, late;
	uint64_t begin = grow_now(), spent = process_spent(), packets = grow_packets,
		 bytes = grow_bytes;
	double n, took;

	clients_begin();
	while (grow_now() - begin < (uint64_t)(seconds * 1e9) && grow_run())
		;
	is_over = true;
	n = (double)answers;
	took = (double)(grow_now() - begin) / 1e9;
	qsort(latency, answers, sizeof(*latency), compare);
	middle = answers / 2;
	late = answers * 99 / 100;
	printf("records: %.0f a second; %.1f us, %.1f at most for 99 of 100; %.1f packets, %.0f "
	       "bytes, "
	       "%.1f us of processors each\n",
	       n / took, (double)latency[middle] / 1e3, (double)latency[late] / 1e3,
	       (double)(grow_packets - packets) / n, (double)(grow_bytes - bytes) / n,
	       (double)(process_spent() - spent) / 1e3 / n);
}

/* ---- the command line ---- */

static const struct {
	const char *name;
	uint32_t *count;
	uint64_t *time;
} rows[] = {
	{ "nodes", &grow_options.nodes, NULL },
	{ "records", &grow_options.records, NULL },
	{ "clients", &grow_options.clients, NULL },
	{ "turns", &turns, NULL },
	{ "processors", &grow_options.processors, NULL },
	{ "wake", NULL, &grow_options.wake },
	{ "send", NULL, &grow_options.send },
	{ "wire", NULL, &grow_options.wire },
	{ "client", NULL, &grow_options.client },
	{ "group", NULL, &grow_options.group },
	{ "store", NULL, &grow_options.store },
	{ "entry", NULL, &grow_options.entry },
};

static bool option_take(const char *name, const char *value)
{
	char *end;
	double x = strtod(value, &end);

	if (*value == '\0' || *end != '\0' || x < 0)
		return false;
	if (strcmp(name, "--seconds") == 0) {
		seconds = x;
		return true;
	}
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		if (strncmp(name, "--", 2) != 0 || strcmp(name + 2, rows[i].name) != 0)
			continue;
		if (rows[i].count != NULL)
			*rows[i].count = (uint32_t)x;
		else
			*rows[i].time = (uint64_t)(x * 1000);
		return true;
	}
	return false;
}

int main(int argc, char **argv)
{
	for (int i = 1; i < argc; i += 2)
		if (i + 1 == argc || !option_take(argv[i], argv[i + 1])) {
			(void)fprintf(stderr, "grow: %s: see the head of tests/sim/grow.c\n",
				      argv[i]);
			return 2;
		}
	if (grow_options.nodes < 1 || grow_options.nodes >= CORE_MAX_NODES ||
	    turns > grow_options.nodes || grow_options.records < TURN_RECORDS)
		return 2;
	grow_options.nodes++;
	nodes_begin();
	run_until(nodes_are_whole, "active");
	node_do(0, attach, 0);
	run_until(is_attached, "attached");
	files_fill();
	measure_recovery();
	measure_moves();
	return 0;
}
