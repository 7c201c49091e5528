/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * loss.c: an admin overrules a floor, by a command or by the option accept_loss. LOSS removes the floor on all active
 * members alike, and the next generation serves the best replica that it has. The table keeps the version that was
 * given up until a node brings it back, or the admin has it forgotten.
 */
#include <errno.h>
#include "floor.h"

enum loss_kind { LOSS_BY_COMMAND, LOSS_BY_OPTION, LOSS_FORGET, LOSS_KINDS };

static bool loss_concerns(const struct core *c, const struct core_floor *f, enum loss_kind kind,
			  uint32_t db_id)
{
	const struct db *db = db_get(c, f->db_id);

	if (db == NULL || (db_id != CORE_ALL_DBS && db_id != f->db_id))
		return false;
	return kind == LOSS_FORGET ? content_is_set(&f->given_up.version)
				   : db->replica->is_lost && content_is_set(&f->floor.version);
}

static bool loss_is_any(const struct core *c, enum loss_kind kind, uint32_t db_id)
{
	const struct floor_table *t = c->floors->table;

	for (size_t i = 0; i < t->n; i++)
		if (loss_concerns(c, &t->db[i], kind, db_id))
			return true;
	return kind == LOSS_FORGET && db_id == CORE_ALL_DBS && t->skipped.n > 0;
}

static void loss_send(struct core *c, enum loss_kind kind, uint32_t db_id)
{
	struct writer w = mcast_view(c, MCAST_LOSS, 5);

	writer_u8(&w, (uint8_t)kind);
	writer_u32(&w, db_id);
	mcast_send(c, &w);
}

static int loss_ask(struct core *c, enum loss_kind kind, uint32_t db_id)
{
	if (c->is_retired || c->view->fsm.state != CORE_VIEW_ACTIVE)
		return -EAGAIN;
	if (!loss_is_any(c, kind, db_id))
		return -ENOENT;
	loss_send(c, kind, db_id);
	mcast_send_restart(c);
	return 0;
}

/* While the data gate is closed, LOSS only says that it is a loss, and who has decided */
static void loss_open_gate(struct core *c, enum loss_kind kind)
{
	loss_send(c, kind, CORE_ALL_DBS);
	mcast_send_begin(c);
}

int core_accept_loss(struct core *c, uint32_t db_id)
{
	if (c->is_retired || c->membership->gate[CORE_GATE_DATA].is_open ||
	    c->floors->gate.awaited.n == 0)
		return loss_ask(c, LOSS_BY_COMMAND, db_id);
	if (db_id != CORE_ALL_DBS)
		return -EINVAL;
	loss_open_gate(c, LOSS_BY_COMMAND);
	return 0;
}

int core_forget_loss(struct core *c, uint32_t db_id)
{
	return loss_ask(c, LOSS_FORGET, db_id);
}

void loss_give_up(struct core *c, struct core_floor *f)
{
	core_log(c, CORE_LOG_WARNING,
		 "loss accepted: an older version of a database will be served "
		 "| db=%s missing_version=%u.%llu",
		 f->name, f->floor.version.generation, (unsigned long long)f->floor.version.seq);
	f->given_up = f->floor;
	f->floor = (struct core_held){ 0 };
	db_get(c, f->db_id)->replica->is_outvoted = false;
}

int loss_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	struct floors *all = c->floors;
	uint32_t db_id;
	uint8_t kind;

	(void)from, (void)type;
	if (cursor_u8(s, &kind) || kind >= LOSS_KINDS || cursor_u32(s, &db_id))
		return -EBADMSG;
	if (kind != LOSS_FORGET) {
		all->losses.was_by_option = kind == LOSS_BY_OPTION;
		c->view->is_loss_accepted = true;
	}
	if (c->view->fsm.state != CORE_VIEW_ACTIVE || !loss_is_any(c, kind, db_id))
		return 0;
	all->losses.n += kind != LOSS_FORGET;
	for (struct core_floor *f = all->table->db; f < all->table->db + all->table->n; f++) {
		if (!loss_concerns(c, f, kind, db_id))
			continue;
		if (kind == LOSS_FORGET)
			f->given_up = (struct core_held){ 0 };
		else
			loss_give_up(c, f);
	}
	if (kind == LOSS_FORGET && db_id == CORE_ALL_DBS)
		node_set_clear(&all->table->skipped);
	c->ops->status_changed(c->world);
	return 0;
}

void loss_restored(struct core *c, const struct db *db)
{
	struct core_floor *f = floor_find(c->floors->table, db->db_id);

	if (f == NULL || f->floor.holders.n == 0)
		return;
	f->given_up = f->floor;
	c->floors->losses.n++;
	c->floors->losses.was_by_option = false;
	c->ops->status_changed(c->world);
}

void loss_activate(struct core *c)
{
	c->floors->losses.accept_ms = 0;
	if (c->floors->losses.is_forced) {
		c->floors->losses.n++;
		core_log(c, CORE_LOG_WARNING,
			 "loss accepted: this generation has begun without nodes that may have "
			 "newer persistent databases | generation=%u",
			 c->active.generation);
	}
	if (loss_is_any(c, LOSS_BY_OPTION, CORE_ALL_DBS))
		loss_await(c);
}

/* ---- the option ---- */

/* Each view gives the missing nodes fence_grace to start */
void loss_await(struct core *c)
{
	if (c->floors->losses.is_option_on && c->floors->losses.accept_ms == 0)
		c->floors->losses.accept_ms = core_now(c) + c->config.fence_grace_ms;
}

void core_accept_losses(struct core *c, bool is_on)
{
	c->floors->losses.is_option_on = is_on;
	c->floors->losses.accept_ms = 0;
	loss_await(c);
}

void loss_tick(struct core *c)
{
	if (c->floors->losses.accept_ms == 0 || core_now(c) < c->floors->losses.accept_ms)
		return;
	c->floors->losses.accept_ms = 0;
	if (view_is_led_here(c))
		(void)loss_ask(c, LOSS_BY_OPTION, CORE_ALL_DBS);
	else if (view_is_leading(c) &&
		 c->membership->gate[CORE_GATE_DATA].reason == REASON_COLD_START)
		loss_open_gate(c, LOSS_BY_OPTION);
}
