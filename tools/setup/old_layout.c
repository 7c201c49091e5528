/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * old_layout.c: all that setup knows about the CIBs of earlier releases, which it converts. Other commands refuse those
 * that they would misread.
 *
 *   0.4        No resource has the mark. Two rules with a pattern stand for each address's own, the bans have that pattern
 *              too, and the colocation that spreads the addresses has a score whose sum outweighs their stickiness.
 *   up to 0.5  An order starts the addresses after smbd.
 */
#include "config.h"
#include "old_layout.h"

#include "tools/change/address_config.h"

bool old_layout_is_unmarked(const struct setup_owned *owned)
{
	return owned->is_by_setup && !owned->has_marks;
}

bool old_layout_has_address(const struct cib *cib, const struct setup_owned *owned,
			    size_t primitive)
{
	return old_layout_is_unmarked(owned) && owned->is_tied[primitive] &&
	       cib_pattern_matches(LAYOUT_OLD_PATTERN, cib->primitives[primitive].id);
}

bool old_layout_matches_name(const struct constraint *c, const char *id)
{
	return constraint_has_old_pattern(c->xml) && cib_pattern_matches(LAYOUT_OLD_PATTERN, id);
}

bool old_layout_is_obsolete(const struct setup *s, const struct constraint *c,
			    const struct constraints *wanted)
{
	const bool is_apart =
	    is_element(c->xml, "rsc_colocation") && c->score == LAYOUT_OLD_APART_SCORE;

	if (s->owned.has_marks || s->stage == SETUP_NEW ||
	    !(is_apart || attr_is(c->xml, "rsc-pattern", LAYOUT_OLD_PATTERN)))
		return false;
	for (const struct constraint *w = wanted->of; w < wanted->of + wanted->n; w++)
		if (is_apart ? is_element(w->xml, "rsc_colocation")
			     : strcmp(w->options, c->options) == 0)
			return true;
	return false;
}

bool old_layout_is_start_order(const struct constraint *c, const struct constraint *wanted)
{
	const char *symmetrical = attr_of(c->xml, "symmetrical");

	return strcmp(wanted->id, LAYOUT_IPS_ORDER) == 0 && is_element(c->xml, "rsc_order") &&
	       attr_is(c->xml, "kind", "Optional") &&
	       (symmetrical == nullptr || is_same(symmetrical, "true")) &&
	       is_same(c->action, "start") && is_same(c->base, wanted->base);
}
