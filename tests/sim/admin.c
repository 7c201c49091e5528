/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * admin.c: how an admin configures Pacemaker's fencing.
 *
 * In a third of the seeds it is forbidden now and then, for all nodes or for one (lib/veto.def), and Pacemaker is stopped
 * under daemons that go on. An engine that knows of it must not ask for a fencing.
 *
 * In a third, the device ends no process: it cuts the node off from the storage. The others may take over what that engine
 * has. Later the node is reset, or Pacemaker takes it back as it is; then no engine may run that another knows as fenced.
 *
 * It has its own random generator, so that seeds without it run as before.
 */
#include <string.h>
#include "sim.h"

static uint64_t vadmin_below(struct sim *s, uint64_t n)
{
	return random_next(&s->admins) % n;
}

/* ---- fencing that is forbidden ---- */

static void vadmin_send(struct sim *s, struct vengine *e)
{
	if (s->has_vetoes && e != NULL && e->is_running)
		vengine_ipc(s, e, VIPC_PACEMAKER, (struct incarnation){ 0 },
			    1 + vadmin_below(s, 20000));
}

/* An engine relies on it when Pacemaker says that it has stopped a daemon */
static uint16_t vadmin_vetoes(const struct vnode *n)
{
	if (n->is_wanted || vnode_has_daemon(n) ||
	    (n->engine != NULL && vengine_has_files(n->engine)))
		return n->vetoes;
	return n->vetoes | VETO_BIT(VETO_DAEMON_STOPPED) | VETO_STOP_IS_PROVEN;
}

void vadmin_deliver(struct sim *s, struct vengine *e)
{
	uint16_t vetoes[CORE_MAX_NODES] = { 0 };

	for (uint32_t i = 0; i < s->n && !e->node->lacks_pacemaker; i++)
		e->vetoes[i] = vadmin_vetoes(&s->node[i]);
	memcpy(vetoes, e->vetoes, sizeof(e->vetoes));
	core_fencing_vetoes(e->core, vetoes);
	e->lacks_fencer = e->node->lacks_pacemaker;
	core_fencer(e->core, !e->lacks_fencer);
}

void vadmin_tell_all(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++)
		vadmin_send(s, s->node[i].engine);
}

bool vadmin_forbids(uint16_t vetoes, bool is_in_ring)
{
	uint16_t of_failures = VETO_BIT(VETO_UNMANAGED) | VETO_BIT(VETO_ON_FAIL);

	return (is_in_ring ? vetoes : vetoes & ~of_failures) != 0;
}

static void vadmin_on_turn(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = &s->node[vadmin_below(s, s->n)];
	uint16_t veto =
	    (uint16_t)(vadmin_below(s, 2) == 0 ? 0 : VETO_BIT(vadmin_below(s, VETO_COUNT)));
	uint64_t what = vadmin_below(s, 4);

	(void)object;
	(void)data;
	(void)number;
	if (s->is_healing)
		return;
	event_after(s, 1 + vadmin_below(s, 4000ULL * s->timeout_ms), vadmin_on_turn, NULL, NULL, 0);
	if (what == 0) {
		n->lacks_pacemaker = !n->lacks_pacemaker;
		sim_trace(s, "admin: Pacemaker %s on node %u",
			  n->lacks_pacemaker ? "stops" : "starts", n->pnn);
	}
	for (uint32_t i = 0; i < s->n && what != 0; i++) {
		if (what == 1 && i != n->pnn)
			continue;
		s->node[i].vetoes = veto;
		sim_trace(s, "admin: the vetoes of node %u are %#x", i, veto);
	}
	vadmin_tell_all(s);
}

/* ---- fencing that ends no process ---- */

static void vadmin_on_fenced(struct sim *s, void *object, void *data, uint64_t number)
{
	struct vnode *n = object;

	(void)data;
	s->fencings_now--;
	if (!n->is_up || n->boots != number)
		return;
	if (!vnode_has_daemon(n) || vadmin_below(s, 4) == 0) {
		vnode_power_off(s, n, "is reset by the admin");
		return;
	}
	sim_trace(s, "fencer: node %u is taken back as it is", n->pnn);
	n->is_off_storage = false;
}

bool vadmin_fences_storage(struct sim *s, struct vnode *n)
{
	if (!s->has_fabric || s->is_healing || vadmin_below(s, 4) == 0)
		return false;
	sim_trace(s, "node %u: is fenced, and runs on", n->pnn);
	n->is_off_storage = true;
	if (n->engine != NULL)
		n->engine->is_fenced = true;
	s->fencings_now++;
	event_after(s, 1 + vadmin_below(s, 4000ULL * s->timeout_ms), vadmin_on_fenced, n, NULL,
		    n->boots);
	return true;
}

/* Each of two engines has had the other fenced, and both go on. Only a witness could stop the commits of one
 * (fencing.md). What both nodes have still counts, and the rest has to stay on some disk: check_stored(). */
static void vadmin_both_go_on(struct sim *s, uint32_t both)
{
	size_t kept = 0;

	if (s->witness_kind != VWITNESS_NONE && s->witness_kind != VWITNESS_UNSUPPORTED)
		return;
	for (size_t i = 0; i < s->told_n; i++)
		if ((s->told[i].holders & both) == both)
			s->told[kept++] = s->told[i];
	s->told_n = kept;
	s->is_forked = true;
}

void vadmin_take_over(struct sim *s, const struct vengine *e)
{
	if (e->core == NULL || core_generation(e->core) == e->generation)
		return;
	for (struct vengine *v = s->engines; v != NULL; v = v->next) {
		bool is_planned = false;

		for (size_t i = 0; i < e->plan_n; i++)
			is_planned |= sim_engine_of(s, e->plan[i]) == v;
		if (!v->is_fenced || is_planned)
			continue;
		v->is_taken_over = true;
		if (e->successor[v->node->pnn].engine == v)
			vadmin_both_go_on(s, 1U << e->node->pnn | 1U << v->node->pnn);
		/* A joiner has nothing, so nobody has waited for its fencing */
		if (v->first_generation != 0 && v->successor[e->node->pnn].engine != e)
			v->successor[e->node->pnn] =
			    (struct vsuccessor){ e, core_generation(e->core) };
		s->has_lost |= v->first_generation != 0 && !v->is_drained;
	}
}

static void vadmin_on_news(struct sim *s, void *object, void *data, uint64_t number)
{
	(void)object;
	(void)data;
	(void)number;
	s->fencings_now--;
}

/* The fencing of an engine that runs on is not over before that is evicted for it */
void vadmin_news(struct sim *s, struct incarnation inc, uint64_t delay_us)
{
	struct vengine *e = sim_engine_of(s, inc);

	if (e == NULL || !e->is_running)
		return;
	e->is_fenced |= s->has_fabric; /* it may have been announced then, and started since */
	s->fencings_now++;
	event_after(s, delay_us + 250ULL * s->timeout_ms, vadmin_on_news, NULL, NULL, 0);
}

static void vadmin_on_reset(struct sim *s, void *object, void *data, uint64_t number)
{
	(void)data;
	(void)number;
	vnode_power_off(s, object, "is reset by the admin");
}

/* All engines that had taken over from it have ended, or are fenced in their turn. It may go on then with its old
 * records, as the only one that has clients. The checks know one history of each record, so that is spared. */
void vadmin_planned(struct sim *s, struct vengine *e)
{
	if (!e->is_taken_over)
		return;
	for (size_t i = 0; i < e->plan_n; i++) {
		const struct vengine *v = sim_engine_of(s, e->plan[i]);

		/* One that stood still may read a plan from before that */
		if (v != NULL && e->successor[v->node->pnn].engine == v &&
		    e->successor[v->node->pnn].generation < e->plan_generation)
			sim_fail(s, "view",
				 "node %u is planned beside node %u, which took over from it",
				 e->node->pnn, v->node->pnn);
	}
	event_after(s, 0, vadmin_on_reset, e->node, NULL, 0);
}

void vadmin_begin(struct sim *s)
{
	random_seed(&s->admins, s->seed ^ 0xAD319);
	s->has_vetoes = vadmin_below(s, 3) == 0;
	s->has_fabric = vadmin_below(s, 3) == 0;
	if (s->has_vetoes)
		event_after(s, vadmin_below(s, 4 * s->fault_us), vadmin_on_turn, NULL, NULL, 0);
}

void vadmin_end(struct sim *s)
{
	for (uint32_t i = 0; i < s->n; i++) {
		s->node[i].vetoes = 0;
		s->node[i].lacks_pacemaker = false;
	}
	vadmin_tell_all(s);
}
