/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: the simulator's command line.
 *
 *   sim [--seeds A-B] [--nodes N] [--steps N] [--focus NAME] [--twice]
 *           runs seeds, and stops at the first that fails
 *   sim --trace SEED [...]
 *           one seed, with all that happens
 *
 * A failing seed is run once more to tell the end of its story; it is the same story.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>
#include "daemon/common/fatal.h"
#include "sim.h"

enum { TAIL_LINES = 60, SEED_SECONDS = 60 };

static const char *const focuses[] = {
	[SIM_FOCUS_NONE] = "none",	 [SIM_FOCUS_READERS] = "readers",
	[SIM_FOCUS_LEAVERS] = "leavers", [SIM_FOCUS_LINKS] = "links",
	[SIM_FOCUS_WIPES] = "wipes",	 [SIM_FOCUS_DETACHES] = "detaches",
	[SIM_FOCUS_LOSSES] = "losses",	 [SIM_FOCUS_SOURCES] = "sources",
	[SIM_FOCUS_DOUBTS] = "doubts",
};
enum { FOCUSES = sizeof(focuses) / sizeof(focuses[0]) };

struct arguments {
	uint64_t first, last, trace_seed;
	bool is_trace, is_twice, is_going_on;
	size_t tail;
	struct sim_options options;
};

static char crash_text[200];

/* A core that aborts or does not come back: say which seed it was */
static void on_crash(int signo)
{
	ssize_t n = write(STDERR_FILENO, crash_text, strlen(crash_text));

	(void)n;
	signal(signo, SIG_DFL);
	raise(signo);
}

static void usage(FILE *f)
{
	fputs("usage: sim [--seeds A-B] [--nodes N] [--steps N] [--focus NAME] [--trace SEED] "
	      "[--tail N] [--twice]\n"
	      "  --seeds A-B   run these seeds (1-200)\n"
	      "  --nodes N     1, 2, 3 or 5 nodes; otherwise drawn from the seed\n"
	      "  --steps N     events until the faults end (8000)\n"
	      "  --focus NAME  every seed has more of this (none)\n"
	      "  --trace SEED  run one seed and print everything\n"
	      "  --tail N      lines of its trace that a failing seed prints (60)\n"
	      "  --keep-going  one line for each failing seed, and on\n"
	      "  --twice       run each seed twice: both must be the same\n"
	      "  --unchecked   only the core's own assertions make a seed fail\n"
	      "focus:",
	      f);
	for (int i = 0; i < FOCUSES; i++)
		fprintf(f, " %s", focuses[i]);
	fputc('\n', f);
}

static void tell_command(const struct sim *s)
{
	printf("again: tests/sim/run --trace %llu --steps %llu", (unsigned long long)s->seed,
	       (unsigned long long)s->options.steps);
	if (s->options.nodes != 0)
		printf(" --nodes %u", s->options.nodes);
	if (s->options.focus != SIM_FOCUS_NONE)
		printf(" --focus %s", focuses[s->options.focus]);
	if (s->options.is_unchecked)
		printf(" --unchecked");
	putchar('\n');
}

/* In CPU time, so that a busy machine fails no seed. 0: no limit */
static void time_limit(time_t seconds)
{
	setitimer(ITIMER_PROF, &(struct itimerval){ .it_value.tv_sec = seconds }, NULL);
}

/* An assertion of the core has failed: the run cannot go on, nor be repeated in this process */
static void on_bug(void *arg, const char *text)
{
	const struct sim *s = arg;

	printf("seed %llu failed after %llu steps, %u nodes\nbug: %s", (unsigned long long)s->seed,
	       (unsigned long long)s->step, s->n, text);
	if (s->ignored > 0)
		printf(" (after %s)", s->failure);
	putchar('\n');
	tell_command(s);
	_exit(1);
}

static void crash_prepare(uint64_t seed, const struct sim_options *o)
{
	snprintf(crash_text, sizeof(crash_text),
		 "the core crashed or did not come back\nagain: tests/sim/run --trace %llu --steps "
		 "%llu%s%s\n",
		 (unsigned long long)seed, (unsigned long long)o->steps,
		 o->focus != SIM_FOCUS_NONE ? " --focus " : "",
		 o->focus != SIM_FOCUS_NONE ? focuses[o->focus] : "");
	time_limit(SEED_SECONDS);
}

static void tell_failure(struct sim *s, const struct arguments *a)
{
	struct sim_options o = s->options;
	uint64_t seed = s->seed;
	struct trace t = { .size = a->tail };
	char failure[sizeof(s->failure)];

	memcpy(failure, s->failure, sizeof(failure));
	printf("seed %llu failed after %llu steps, %llu nodes\n%s\n", (unsigned long long)seed,
	       (unsigned long long)s->step, (unsigned long long)s->n, failure);
	t.line = calloc(t.size, sizeof(*t.line));
	if (t.line == NULL)
		abort();
	o.trace = &t;
	crash_prepare(seed, &o);
	sim_run(s, seed, &o);
	for (size_t i = t.n > t.size ? t.n - t.size : 0; i < t.n; i++)
		puts(t.line[i % t.size]);
	if (strcmp(failure, s->failure) != 0)
		printf("THE SECOND RUN IS ANOTHER ONE: %s\n", s->failure);
	free(t.line);
	sim_free(s);
	tell_command(s);
}

/* The first failing seed, or 0 */
static uint64_t run_seeds(struct sim *s, const struct arguments *a)
{
	const struct sim_options *o = &a->options;
	uint64_t steps = 0, digest, reads = 0, writes = 0, turns = 0, lost = 0, fences = 0,
		 views = 0, commits = 0, losses = 0, failed = 0, vacuumed = 0, wiped = 0,
		 drained = 0, resweeps = 0, generations = 0, changes = 0, deltas = 0, refused = 0;

	for (uint64_t seed = a->first; seed <= a->last; seed++) {
		crash_prepare(seed, o);
		if (sim_run(s, seed, o) != 0 && !o->is_unchecked) {
			sim_free(s);
			if (a->is_going_on) {
				printf("seed %llu: %s\n", (unsigned long long)seed, s->failure);
				failed = seed;
				continue;
			}
			tell_failure(s, a);
			return seed;
		}
		sim_free(s);
		steps += s->step;
		turns += s->turns;
		lost += s->turns_lost;
		reads += s->reads;
		writes += s->writes;
		fences += s->fences;
		commits += s->commits;
		vacuumed += s->vacuumed;
		wiped += s->wiped;
		deltas += s->deltas;
		refused += s->deltas_refused;
		drained += s->drained;
		losses += s->lost;
		views += s->activations;
		resweeps += s->resweeps;
		generations += s->generations_begun;
		changes += s->changes;
		if (!a->is_twice)
			continue;
		digest = s->digest;
		crash_prepare(seed, o);
		sim_run(s, seed, o);
		sim_free(s);
		if (s->digest != digest) {
			printf("seed %llu: two runs differ\n", (unsigned long long)seed);
			return seed;
		}
	}
	time_limit(0);
	if (failed != 0)
		return failed;
	printf("seeds %llu-%llu passed: %llu steps, %llu reads, %llu writes, %llu of %llu turns "
	       "lost, %llu deletions, %llu files wiped, %llu commits, %llu activations (%llu in "
	       "the middle of a sweep) of %llu generations for %llu changes of a group, %llu "
	       "drained, %llu records lost, %llu fencings, %llu differences, %llu refused\n",
	       (unsigned long long)a->first, (unsigned long long)a->last, (unsigned long long)steps,
	       (unsigned long long)reads, (unsigned long long)writes, (unsigned long long)lost,
	       (unsigned long long)turns, (unsigned long long)vacuumed, (unsigned long long)wiped,
	       (unsigned long long)commits, (unsigned long long)views, (unsigned long long)resweeps,
	       (unsigned long long)generations, (unsigned long long)changes,
	       (unsigned long long)drained, (unsigned long long)losses, (unsigned long long)fences,
	       (unsigned long long)deltas, (unsigned long long)refused);
	return 0;
}

static int parse_number(const char *text, uint64_t *value)
{
	char *end;

	if (text == NULL || *text < '0' || *text > '9')
		return -1;
	*value = strtoull(text, &end, 10);
	return *end == '\0' ? 0 : -1;
}

static int parse_seeds(const char *text, struct arguments *a)
{
	char *end;

	if (text == NULL || *text < '0' || *text > '9')
		return -1;
	a->first = a->last = strtoull(text, &end, 10);
	return *end == '\0' ? 0 : *end == '-' ? parse_number(end + 1, &a->last) : -1;
}

static int parse_focus(const char *text, enum sim_focus *focus)
{
	for (int i = 0; text != NULL && i < FOCUSES; i++) {
		if (strcmp(text, focuses[i]) == 0) {
			*focus = (enum sim_focus)i;
			return 0;
		}
	}
	return -1;
}

static int parse(int argc, char **argv, struct arguments *a)
{
	for (int i = 1; i < argc; i++) {
		const char *value = i + 1 < argc ? argv[i + 1] : NULL;
		uint64_t number = 0;
		int rc = 0;

		if (strcmp(argv[i], "--twice") == 0) {
			a->is_twice = true;
			continue;
		}
		if (strcmp(argv[i], "--unchecked") == 0) {
			a->options.is_unchecked = true;
			continue;
		}
		if (strcmp(argv[i], "--keep-going") == 0) {
			a->is_going_on = true;
			continue;
		}
		if (strcmp(argv[i], "--seeds") == 0) {
			rc = parse_seeds(value, a);
		} else if (strcmp(argv[i], "--focus") == 0) {
			rc = parse_focus(value, &a->options.focus);
		} else if (strcmp(argv[i], "--trace") == 0) {
			rc = parse_number(value, &a->trace_seed);
			a->is_trace = true;
		} else if (strcmp(argv[i], "--steps") == 0) {
			rc = parse_number(value, &a->options.steps);
		} else if (strcmp(argv[i], "--tail") == 0) {
			rc = parse_number(value, &number) != 0 || number == 0 || number > 1000000
				 ? -1
				 : 0;
			a->tail = (size_t)number;
		} else if (strcmp(argv[i], "--nodes") == 0) {
			rc = parse_number(value, &number) != 0 || number == 0 || number > SIM_NODES
				 ? -1
				 : 0;
			a->options.nodes = (uint32_t)number;
		} else {
			rc = -1;
		}
		if (rc != 0)
			return -1;
		i++;
	}
	return 0;
}

int main(int argc, char **argv)
{
	struct arguments a = { .first = 1, .last = 200, .tail = TAIL_LINES, .options.steps = 8000 };
	struct trace t = { .is_printing = true };
	struct sim *s;
	int rc;

	if (argc == 2 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)) {
		usage(stdout);
		return 0;
	}
	if (parse(argc, argv, &a) != 0) {
		usage(stderr);
		return 2;
	}
	setvbuf(stdout, NULL, _IOLBF, 0);
	signal(SIGSEGV, on_crash);
	signal(SIGABRT, on_crash);
	signal(SIGPROF, on_crash);
	s = calloc(1, sizeof(*s));
	if (s == NULL)
		return 2;
	fatal_ways_set(&(struct fatal_ways){ .on_bug = on_bug, .arg = s });
	if (a.is_trace) {
		a.options.trace = &t;
		crash_prepare(a.trace_seed, &a.options);
		rc = sim_run(s, a.trace_seed, &a.options);
		sim_free(s);
		printf(rc != 0 ? "failed: %s\n" : "passed%s\n", s->failure);
	} else {
		rc = run_seeds(s, &a) != 0;
	}
	free(s);
	return rc;
}
