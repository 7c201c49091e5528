/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * pacemaker_attribute.c: transient node attributes, so that crm_mon -A shows what this node does
 * and rules can refer to it. Pacemaker has no public interface for them but the program
 * attrd_updater: one runs at a time, bounded in time, and only what has changed is set. To start
 * one takes a processor as long as a whole recovery, so what has changed is left to settle first.
 */
#include "config.h"
#include "pacemaker.h"

#include <string.h>
#include "daemon/common/log.h"

#define RUN_LIMIT_MS 10000U
#define RETRY_MS     10000U
#define SETTLE_MS    1000U

static const char *const names[ATTRIBUTES] = { "cotdb-state", "cotdb-generation", "cotdb-leader" };

static void run_next(struct pacemaker *p);

static gboolean try_again(gpointer arg)
{
	struct pacemaker *p = arg;

	p->attributes.timer = 0;
	run_next(p);
	return G_SOURCE_REMOVE;
}

static void timer_set(struct pacemaker *p, guint timeout_ms)
{
	if (p->attributes.timer == 0)
		p->attributes.timer = g_timeout_add(timeout_ms, try_again, p);
}

static void not_set(struct pacemaker *p)
{
	p->attributes.is_set[p->attributes.current] = false;
	timer_set(p, RETRY_MS);
}

static void run_ended(struct pacemaker *p, int status)
{
	if (status == 0) {
		run_next(p);
		return;
	}
	log_info("cannot set a node attribute | name=%s error=%s", names[p->attributes.current],
		 program_failure(status));
	not_set(p);
}

static void run_next(struct pacemaker *p)
{
	struct attributes *a = &p->attributes;
	char program[] = "attrd_updater", n[] = "--name", u[] = "--update";
	unsigned int i;

	if (a->program.pid != 0 || !p->is_up)
		return;
	for (i = 0; i < ATTRIBUTES; i++) {
		if (a->is_wanted[i] && (!a->is_set[i] || strcmp(a->set[i], a->wanted[i]) != 0))
			break;
	}
	if (i == ATTRIBUTES)
		return;
	/* Remembered as it is handed over: what is wanted may change meanwhile */
	(void)g_strlcpy(a->set[i], a->wanted[i], sizeof(a->set[i]));
	a->is_set[i] = true;
	a->current = i;
	a->program.owner = p;
	a->program.ended = run_ended;
	{
		char *argv[] = { program, n, (char *)(uintptr_t)names[i], u, a->set[i], NULL };

		if (!program_run(&a->program, argv, RUN_LIMIT_MS))
			not_set(p);
	}
}

void attributes_want(struct pacemaker *p, const char *state, uint32_t generation,
		     const char *leader)
{
	struct attributes *a = &p->attributes;

	(void)g_strlcpy(a->wanted[ATTRIBUTE_STATE], state, CIB_NAME_SIZE);
	(void)g_snprintf(a->wanted[ATTRIBUTE_GENERATION], CIB_NAME_SIZE, "%u", generation);
	(void)g_strlcpy(a->wanted[ATTRIBUTE_LEADER], leader, CIB_NAME_SIZE);
	for (unsigned int i = 0; i < ATTRIBUTES; i++)
		a->is_wanted[i] = true;
	if (a->program.pid == 0)
		timer_set(p, SETTLE_MS);
}

void attributes_connected(struct pacemaker *p)
{
	memset(p->attributes.is_set, 0, sizeof(p->attributes.is_set));
	run_next(p);
}
