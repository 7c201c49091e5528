/* SPDX-License-Identifier: GPL-3.0-or-later */
/* wait.c: what the admin sees and answers: plans, the question, and waits with their reasons */
#include "config.h"
#include "change.h"

#include <signal.h>
#include <stdlib.h>
#include <unistd.h>
#include "lib/fd.h"
#include "lib/monotonic.h"
#include "lib/text.h"
#include "tools/common/progress.h"

#define PAUSE_MS      400U /* between two polls */
#define PAUSE_MOST_MS 4000U
#define LONG_MS	      10000U /* a wait this long gets a line of its own */

static volatile sig_atomic_t is_interrupted;

static void interrupt_note(int number)
{
	(void)number;
	is_interrupted = 1;
}

void interrupts_catch(void)
{
	static const int numbers[] = { SIGINT, SIGTERM, SIGHUP };
	struct sigaction note = { .sa_handler = interrupt_note }, old;

	for (size_t i = 0; i < sizeof(numbers) / sizeof(numbers[0]); i++)
		if (sigaction(numbers[i], NULL, &old) == 0 && old.sa_handler != SIG_IGN) /* nohup */
			(void)sigaction(numbers[i], &note, NULL);
}

bool interrupt_is_pending(void)
{
	return is_interrupted;
}

char *list_text(json *list)
{
	const char *between = "";
	char *text = NULL;
	size_t len;
	FILE *f = text_stream_open(&text, &len);

	FOR_EACH_IN (one, list) {
		fprintf(f, "%s%s", between, json_object_get_string(one));
		between = ", ";
	}
	text_stream_close(f);
	return text;
}

int confirm(struct operation *o)
{
	int code;

	if (o->t->option[TOOL_OPTION_yes] != NULL)
		return 0;
	if (is_interrupted)
		return tool_fail(o->t, TOOL_EXIT_FAILED, "nothing was changed");
	code = tool_confirm(o->t);
	o->input_ms = monotonic_ms();
	return code;
}

__attribute__((format(printf, 3, 0))) static void verdict_set(struct verdict *v, bool is_final,
							      const char *format, va_list args)
{
	(void)vsnprintf(v->why, sizeof(v->why), format, args);
	text_end(v->why);
	v->is_final = is_final;
}

bool not_yet(struct verdict *v, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	verdict_set(v, false, format, args);
	va_end(args);
	return false;
}

bool never(struct verdict *v, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	verdict_set(v, true, format, args);
	va_end(args);
	return false;
}

bool is_settled(struct operation *o, const void *unused, struct verdict *v)
{
	(void)unused;
	return is_idle(&o->state, NULL, v);
}

/* Each poll runs the scheduler, which takes longer with many resources. Most of the processor is left to Pacemaker. */
static uint64_t pause_ms(uint64_t read_ms)
{
	uint64_t ms = 4 * read_ms;

	return ms < PAUSE_MS ? PAUSE_MS : ms > PAUSE_MOST_MS ? PAUSE_MOST_MS : ms;
}

int wait_for(const struct wait *w, bool (*poll)(void *arg, struct verdict *v), void *arg)
{
	uint64_t said_ms = monotonic_ms(), changed_ms = said_ms;
	struct verdict said = { .why = "" }, last = { .why = "" };
	const char *advice = w->advice != NULL ? w->advice : "";

	for (;;) {
		struct verdict v = { .why = "" };
		const bool is_reached = !is_interrupted && poll(arg, &v);

		if (is_interrupted)
			return tool_fail(w->t, TOOL_EXIT_FAILED, "interrupted");
		if (is_reached) {
			progress_clear();
			return 0;
		}
		if (!is_same(last.why, v.why))
			changed_ms = monotonic_ms();
		last = v;
		if (v.is_final || (v.grace_ms > 0 && monotonic_ms() - changed_ms >= v.grace_ms))
			return tool_fail(w->t, TOOL_EXIT_FAILED, "%s: %s%s", w->failure, v.why,
					 advice);
		if (monotonic_ms() >= w->end_ms)
			return tool_fail(w->t, TOOL_EXIT_TIMEOUT, "%s after %g s: %s%s", w->failure,
					 w->t->timeout_ms / 1000.0, v.why, advice);
		if (monotonic_ms() - said_ms >= LONG_MS && !is_same(said.why, v.why)) {
			progress_say(w->t, "Still waiting: %s.", v.why);
			said = v;
			said_ms = monotonic_ms();
		}
		progress_show(w->t, "...", v.why, v.done, v.total);
		(void)fd_wait(-1, 0, monotonic_ms() + pause_ms(v.read_ms));
	}
}

struct state_poll {
	struct operation *o;
	goal *is_reached;
	const void *arg;
};

static bool state_poll(void *arg, struct verdict *v)
{
	const struct state_poll *p = arg;
	const uint64_t begin_ms = monotonic_ms();
	const bool is_read = cluster_state_read(p->o, v->why);
	const uint64_t read_ms = monotonic_ms() - begin_ms;
	const bool is_reached = is_read && p->is_reached(p->o, p->arg, v);

	v->read_ms = read_ms;
	return is_reached;
}

int await(struct operation *o, goal *is_reached, const void *arg, const char *failure)
{
	const struct wait w = { o->t, monotonic_ms() + o->t->timeout_ms, failure, NULL };

	return wait_for(&w, state_poll, &(struct state_poll){ o, is_reached, arg });
}
