/* SPDX-License-Identifier: GPL-3.0-or-later */
/* forecast.c: asks Pacemaker's scheduler about a change before it is committed (compare.h) */
#include "config.h"
#include "compare.h"

#include <stdlib.h>
#include "tools/check/failover.h"

#define SCHEDULER_MIN_MS 120000U

static unsigned int scheduler_ms(const struct setup *s)
{
	return s->t->timeout_ms > SCHEDULER_MIN_MS ? s->t->timeout_ms : SCHEDULER_MIN_MS;
}

void forecast_disturbances(struct setup *s, xmlDoc *after, const struct texts *expected)
{
	struct cib *planned = edit_read(after);
	struct forecast_effects effects = { .n = 0 };

	if (!forecast_effects_find(planned, scheduler_ms(s), &effects))
		setup_refuse(s, "cannot tell what Pacemaker would do: %s", effects.error);
	for (const struct forecast_effect *e = effects.list; e < effects.list + effects.n; e++) {
		char *step = text_format("Pacemaker: as a result, %s %s, which runs on %s", e->verb,
					 e->resource, e->node);

		if (!texts_have(expected, e->resource))
			texts_add_once(&s->plan, step);
		free(step);
	}
	for (const struct forecast_effect *e = effects.list; e < effects.list + effects.n; e++) {
		const struct cib_primitive *p = primitive_named(planned, e->resource);

		if (p != NULL && cib_is_nfs(p))
			texts_add_once(&s->plan, NFS_PAUSE);
	}
	forecast_effects_free(&effects);
	cib_free(planned);
}

static bool findings_have(const struct cib_findings *f, const struct cib_finding *one)
{
	for (size_t i = 0; i < f->n; i++)
		if (f->list[i].rule == one->rule && f->list[i].nodeid == one->nodeid)
			return true;
	return false;
}

/* What is wrong without the change, too, must not keep setup from repairing the rest */
void forecast_failover(struct setup *s, xmlDoc *after)
{
	struct cib *planned = edit_read(after);
	struct cib_findings then = { .n = 0 }, now = { .n = 0 };

	check_failover_planned(planned, scheduler_ms(s), &then);
	if (then.n > 0 && s->stage != SETUP_NEW)
		check_failover_planned(s->cib, scheduler_ms(s), &now);
	for (const struct cib_finding *f = then.list; f < then.list + then.n; f++) {
		if (f->severity == CIB_INFO)
			continue;
		if (findings_have(&now, f))
			texts_add(&s->notes, "Warning: %s; %s", f->text, cib_finding_cure(f));
		else
			setup_refuse(s, "with setup's changes, %s; %s", f->text,
				     cib_finding_cure(f));
	}
	cib_findings_free(&then);
	cib_findings_free(&now);
	cib_free(planned);
}
