/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * asker.c: which member asks Pacemaker for a fencing, and whether it may.
 *
 * The admin decides. Each engine learns from its own Pacemaker which vetoes hold for each node (lib/veto.def), so every
 * member can say why the cluster waits. All requests of the core go through asker_request().
 *
 * One member asks, so that a node is not fenced twice. Pacemaker may be stopped under a daemon that goes on, as for an
 * upgrade; such a member has neither a fencer nor a current configuration. It multicasts FENCER to say so, at each change
 * and before each STATE, and is passed over.
 */
#include <errno.h>
#include <stdio.h>
#include "membership.h"

const struct veto_row *asker_veto(const struct core *c, struct pnn pnn)
{
	return veto_find(c->membership->vetoes[pnn.v], core_node_is_in_ring(c, pnn));
}

bool asker_may_ask(const struct core *c, struct pnn pnn)
{
	return !c->membership->lacks_fencer && asker_veto(c, pnn) == NULL;
}

void asker_request(struct core *c, struct incarnation inc)
{
	ASSERT(I4, c->view->is_quorate); /* or both parts of a cluster might fence each other */
	if (asker_may_ask(c, inc.pnn))
		c->ops->fence_request(c->world, inc);
}

bool asker_text(const struct core *c, struct pnn pnn, char *text, size_t size)
{
	const struct veto_row *veto = asker_veto(c, pnn);
	char name[CORE_NAME_SIZE];

	awaited_name(c, pnn, name, sizeof(name));
	if (c->membership->lacks_fencer)
		snprintf(text, size,
			 "Pacemaker does not run on this node: see cotdb status on another one, "
			 "or start it: systemctl start pacemaker");
	else if (veto != NULL)
		veto_text(veto, name, core_node_is_in_ring(c, pnn), text, size);
	return !asker_may_ask(c, pnn);
}

static bool member_can_stand_in(const struct member *m)
{
	return m->is_compatible && !m->lacks_fencer && m->kept_out != REASON_EVICTED;
}

bool asker_is_self(const struct core *c)
{
	const struct view *v = c->view;
	const struct member *leader = view_member(c, v->candidate);

	if (v->fsm.state != CORE_VIEW_GATED || leader == NULL || c->is_retired)
		return false;
	for (size_t i = 0; i < v->n && leader->lacks_fencer; i++)
		if (member_can_stand_in(&v->member[i]))
			return node_is_self(c, v->member[i].pnn);
	return node_is_self(c, leader->pnn);
}

void asker_gather(struct core *c)
{
	if (c->view->n > 0 && c->membership->lacks_fencer)
		mcast_send_fencer(c);
}

int mcast_fencer_in(struct core *c, struct member *from, uint8_t type, struct cursor *s)
{
	uint64_t mark;
	uint8_t has_fencer;

	(void)type;
	if (cursor_u64(s, &mark) || cursor_u8(s, &has_fencer))
		return -EBADMSG;
	from->lacks_fencer = has_fencer == 0;
	view_lead(c);
	return 0;
}

void core_fencer(struct core *c, bool is_there)
{
	if (c->is_retired || c->membership->lacks_fencer == !is_there)
		return;
	c->membership->lacks_fencer = !is_there;
	if (c->view->n > 0)
		mcast_send_fencer(c);
	view_lead(c);
	core_run(c);
}

void core_fencing_vetoes(struct core *c, const uint16_t vetoes[CORE_MAX_NODES])
{
	memcpy(c->membership->vetoes, vetoes, sizeof(c->membership->vetoes));
	view_lead(c);
	core_run(c);
}
