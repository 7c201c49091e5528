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
	char text[sizeof(all->error)];

	snprintf(text, sizeof(text), "%s: %s", what, error);
	if (strcmp(text, all->error) != 0)
		core_log(
		    c, CORE_LOG_ERROR,
		    "%s; retrying; while a node is absent, commits and a cold start may wait | "
		    "error=%s",
		    what, error);
	memcpy(all->error, text, sizeof(text));
	c->ops->status_changed(c->world);
}

void floor_write_failed(struct core *c, const char *what, const char *error)
{
	c->floors->retry_ms = core_now(c) + RETRY_MS;
	floor_write_error(c, what, error);
}

static void table_save(struct core *c)
{
	struct floors *all = c->floors;
	struct writer w = floor_table_encode(all->table), members = absent_encode(c);

	if (all->saved_members_n == all->all_members.n)
		members.len = 0;
	all->saved_members_n = all->all_members.n;
	all->saving = all->to_save;
	c->ops->floors_save(c->world, slice_of(w.p, w.len), slice_of(members.p, members.len));
	free(members.p);
	free(w.p);
}

void floor_write_plan(struct core *c)
{
	struct floors *all = c->floors;

	if (!self_speaks(c, PROTOCOL_FLOOR))
		return;
	all->plan_change = all->to_save = ++all->change;
	all->retry_ms = 0;
	/* Nodes that never saw this plan count on from the witness, so their numbers need not be above its own */
	if (!c->is_active)
		all->base_generation =
		    all->witness != NULL && all->witness->generation == all->table->least_witness
			? all->witness->generation
			: all->table->generation - 1;
	if (view_member(c, c->self)->is_planned && !all->owes_plan) {
		all->owes_plan = true;
		c->membership->writing_n++;
	}
	all->has_new_members |= admission_joiners(c) > 0;
	floor_write(c);
}

/* A node that is only short of space stays, because all may be. Without a witness it has to leave if its file lacks a
 * member, without which it might then start. It also leaves if other nodes' commits wait for the file. */
static bool save_may_wait(const struct core *c, int rc)
{
	const struct floors *all = c->floors;

	return store_reason(rc) == REASON_NO_SPACE &&
	       (all->table->has_witness || !all->has_new_members) &&
	       (all->saved >= all->must_save || c->active.n == 1);
}

void core_floors_saved(struct core *c, int rc)
{
	struct floors *all = c->floors;
	uint64_t change = all->saving;

	if (c->is_retired || change == 0)
		return;
	all->saving = 0;
	all->tried = change;
	if (rc != 0 && !save_may_wait(c, rc)) {
		c->is_retired = true;
		c->ops->retire(c->world, store_reason(rc),
			       "cannot write the file floors in state_dir");
		return;
	}
	if (rc != 0) {
		all->saved_members_n = 0;
		floor_write_failed(c, "cannot write the file floors in state_dir", strerror(-rc));
	} else {
		all->saved = change;
	}
	if (all->saved >= all->plan_change)
		all->has_new_members = false;
	if (all->owes_plan && (rc != 0 || change >= all->plan_change)) {
		all->owes_plan = false;
		replica_written(c);
	}
	floor_write(c);
	core_run(c);
}

void floor_write_without_witness(struct floors *all, uint64_t change)
{
	all->witnessed = change;
	if (change > all->must_save)
		all->must_save = change;
	if (change > all->to_save)
		all->to_save = change;
}

/* The last change that no commit has to wait for */
static uint64_t change_written(const struct floors *all)
{
	if (all->tried < all->must_try)
		return 0;
	if (all->saved < all->must_save && all->saved < all->witnessed)
		return all->saved;
	return all->witnessed;
}

void floor_write(struct core *c)
{
	struct floors *all = c->floors;
	bool is_behind = all->witnessed < all->change && witness_is_written_here(c);

	if (c->is_retired)
		return;
	if (is_behind && !c->config.has_witness)
		floor_write_without_witness(all, all->change);
	else if (is_behind && all->asked == WITNESS_IDLE && all->retry_ms == 0)
		witness_ask(c, all->must_read ? WITNESS_CHECKING : WITNESS_WRITING);
	if (all->saved < all->to_save && all->saving == 0 && all->retry_ms == 0)
		table_save(c);
	if (!is_behind && all->saved >= all->to_save &&
	    !(all->is_witness_full && witness_is_written_here(c)))
		all->error[0] = '\0';
	if (view_is_led_here(c))
		floor_written(c, change_written(all));
}
