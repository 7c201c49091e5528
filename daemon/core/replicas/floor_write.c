/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * floor_write.c: making the table of floors durable. Each member saves the table of a plan on its own disk before it
 * accepts the plan. The leader then writes that table and each change to the witness (floor_witness.c). A floor's first
 * rise in a generation goes to its own disk too, with the witness's generation, in case the witness is lost. A full disk
 * holds up commits only where there is no witness.
 */
#include <stdio.h>
#include <stdlib.h>
#include "floor.h"

#define RETRY_MS 1000

void floor_write_error(struct core *c, const char *what, const char *error)
{
	struct floors *all = c->floors;
	char text[sizeof(all->writes.error)];

	snprintf(text, sizeof(text), "%s: %s", what, error);
	if (strcmp(text, all->writes.error) != 0)
		core_log(c, CORE_LOG_ERROR,
			 "%s; retrying; while a node is absent, commits and a cold start may "
			 "wait | error=%s",
			 what, error);
	memcpy(all->writes.error, text, sizeof(text));
	c->ops->status_changed(c->world);
}

void floor_write_failed(struct core *c, const char *what, const char *error)
{
	c->floors->writes.retry_ms = core_now(c) + RETRY_MS;
	floor_write_error(c, what, error);
}

static void table_save(struct core *c)
{
	struct floors *all = c->floors;
	struct writer w = floor_table_encode(all->table), members = absent_encode(c);

	if (all->writes.saved_members_n == all->all_members.n)
		members.len = 0;
	all->writes.saved_members_n = all->all_members.n;
	all->writes.saving = all->writes.to_save;
	c->ops->floors_save(c->world, slice_of(w.p, w.len), slice_of(members.p, members.len));
	free(members.p);
	free(w.p);
}

void floor_write_plan(struct core *c)
{
	struct floors *all = c->floors;

	ASSERT(I9, all->table->generation == c->membership->generation);
	all->writes.plan_change = all->writes.to_save = ++all->writes.change;
	all->writes.retry_ms = 0;
	/* Nodes that never saw this plan count on from the witness, so their numbers need not be above its own */
	if (!c->is_active)
		all->witness.base_generation =
		    all->gate.witness != NULL &&
			    all->gate.witness->generation == all->table->least_witness
			? all->gate.witness->generation
			: all->table->generation - 1;
	if (view_member(c, c->self)->is_planned && !all->writes.owes_plan) {
		all->writes.owes_plan = true;
		c->membership->writing_n++;
	}
	all->writes.has_new_members |= admission_joiners(c) > 0;
	floor_write(c);
}

/* A node that is only short of space stays, because all may be. Without a witness it has to leave if its file lacks a
 * member, without which it might then start. It also leaves if other nodes' commits wait for the file. */
static bool save_may_wait(const struct core *c, int rc)
{
	const struct floors *all = c->floors;

	return store_reason(rc) == REASON_NO_SPACE &&
	       (all->table->has_witness || !all->writes.has_new_members) &&
	       (all->writes.saved >= all->writes.must_save || c->active.n == 1);
}

void core_floors_saved(struct core *c, int rc)
{
	struct floors *all = c->floors;
	uint64_t change = all->writes.saving;

	if (c->is_retired || change == 0)
		return;
	all->writes.saving = 0;
	all->writes.tried = change;
	if (rc != 0 && !save_may_wait(c, rc)) {
		c->is_retired = true;
		c->ops->retire(c->world, store_reason(rc),
			       "cannot write the file floors in state_dir");
		return;
	}
	if (rc != 0) {
		all->writes.saved_members_n = 0;
		floor_write_failed(c, "cannot write the file floors in state_dir", strerror(-rc));
	} else {
		all->writes.saved = change;
	}
	if (all->writes.saved >= all->writes.plan_change)
		all->writes.has_new_members = false;
	if (all->writes.owes_plan && (rc != 0 || change >= all->writes.plan_change)) {
		all->writes.owes_plan = false;
		replica_written(c);
	}
	floor_write(c);
	core_run(c);
}

void floor_write_without_witness(struct floors *all, uint64_t change)
{
	all->writes.witnessed = change;
	if (change > all->writes.must_save)
		all->writes.must_save = change;
	if (change > all->writes.to_save)
		all->writes.to_save = change;
}

/* The last change that no commit has to wait for */
static uint64_t change_written(const struct floors *all)
{
	if (all->writes.tried < all->writes.must_try)
		return 0;
	if (all->writes.saved < all->writes.must_save && all->writes.saved < all->writes.witnessed)
		return all->writes.saved;
	return all->writes.witnessed;
}

void floor_write(struct core *c)
{
	struct floors *all = c->floors;
	bool is_behind = all->writes.witnessed < all->writes.change && view_is_led_here(c);

	if (c->is_retired)
		return;
	/* No change counts as durable before it is made */
	ASSERT(I9, all->writes.saved <= all->writes.to_save &&
		       all->writes.to_save <= all->writes.change);
	ASSERT(I9, all->writes.witnessed <= all->writes.change);
	if (is_behind && !c->config.has_witness)
		floor_write_without_witness(all, all->writes.change);
	else if (is_behind && all->witness.fsm.state == WITNESS_IDLE && all->writes.retry_ms == 0)
		witness_ask(c, all->witness.must_read ? WITNESS_CHECKING : WITNESS_WRITING);
	if (all->writes.saved < all->writes.to_save && all->writes.saving == 0 &&
	    all->writes.retry_ms == 0)
		table_save(c);
	if (!is_behind && all->writes.saved >= all->writes.to_save &&
	    !(all->witness.is_full && view_is_led_here(c)))
		all->writes.error[0] = '\0';
	if (view_is_led_here(c))
		floor_written(c, change_written(all));
}
