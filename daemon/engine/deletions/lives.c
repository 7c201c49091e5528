/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * lives.c: a process has ended if Samba would be given that answer (control_process.c), but nothing here waits.
 *
 * A process is known by its node, its pid and the random id that it has registered. So neither a reused pid nor a node
 * that is back after a reboot makes it live again, and the answer "ended" stays true. An smbd that has outlived its
 * engine has ended too: its databases were retired before another engine could answer for the node.
 */
#include "lives.h"

#include "daemon/engine/controls/control_forward.h"

static constexpr uint64_t ASK_AGAIN_MS = 1000; /* a question to a node that leaves is lost */

static struct life *life_find(struct lives *l, const struct samba_process *p)
{
	for (size_t i = 0; i < LIVES_MAX && i < l->questions; i++) {
		const struct samba_process *known = &l->life[i].process;

		if (known->unique_id == p->unique_id && known->pid == p->pid &&
		    known->pnn == p->pnn)
			return &l->life[i];
	}
	return nullptr;
}

/* The latest question that has used this entry. It is always about the entry's present process. */
static uint32_t life_question(const struct lives *l, const struct life *life)
{
	const uint64_t last = l->questions - 1;

	return (uint32_t)(last - (last - (size_t)(life - l->life)) % LIVES_MAX);
}

bool lives_has_ended(struct clients *s, struct lives *l, const struct samba_process *p)
{
	struct engine *e = s->engine;
	struct life *life;

	if (p->pnn == e->pnn)
		return !control_process_lives(s, p->pid, &p->unique_id);
	if (member_boot_id(e, p->pnn) == 0)
		return !core_may_live(e->core, pnn_of(p->pnn));
	life = life_find(l, p);
	if (life == nullptr) {
		life = &l->life[l->questions++ % LIVES_MAX];
		*life = (struct life){ .process = *p };
	}
	if (life->has_ended)
		return true;
	if (life->asked_ms == 0 || monotonic_ms() >= life->asked_ms + ASK_AGAIN_MS) {
		life->is_due = true;
		l->has_due = true;
	}
	return false;
}

void lives_ask(struct clients *s, struct lives *l)
{
	for (size_t i = 0; l->has_due && i < LIVES_MAX; i++) {
		struct life *life = &l->life[i];
		const struct samba_process *p = &life->process;

		if (!life->is_due)
			continue;
		life->is_due = false;
		life->asked_ms = monotonic_ms();
		control_process_ask(s, p->pnn, life_question(l, life),
				    &(struct ctdb_pid_srvid){ p->pid, p->unique_id });
	}
	l->has_due = false;
}

void lives_answered(struct lives *l, uint32_t pnn, uint32_t question, bool has_ended)
{
	struct life *life = &l->life[question % LIVES_MAX];

	if (life->asked_ms == 0 || life->process.pnn != pnn || life_question(l, life) != question)
		return;
	life->asked_ms = 0;
	life->has_ended = has_ended;
}
