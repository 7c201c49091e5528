/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * winbindd.c: a member of a domain needs winbindd, which smbd's resource runs. Both read the domain's settings only when
 * they start. A standalone server needs it for id mappings and local groups.
 */
#include "config.h"
#include "old_files.h"

#include <stdlib.h>
#include <unistd.h>

/* The other answers of winbindd_state() */
#define WITHOUT_NSS "program"
#define MISSING	    "none"

bool winbindd_is_set(const struct cib_primitive *smbd)
{
	return smbd != NULL && cib_is_true(cib_param(smbd, "winbindd").text, false);
}

/* winbindd makes its cache at each start, and leaves it (winbindd_cache_validate_and_initialize()) */
void winbindd_takeover_plan(struct setup *s)
{
	char *cache = old_file_path(&s->old.all.conf, "winbindd_cache.tdb");
	const bool has_run = access(cache, F_OK) == 0;

	free(cache);
	/* Without the program, the old server has not used its mappings either */
	s->takeover.needs_winbindd =
	    (has_run || s->takeover.has_id_mappings) && command_exists("winbindd");
	if (s->takeover.needs_winbindd)
		texts_add(&s->plan, "Pacemaker: run winbindd on all nodes, because %s",
			  has_run ? "it has run on the old server"
				  : "the old server has id mappings");
}

const char *winbindd_state(void)
{
	return domain_has_winbind()	    ? WINBIND_WITH_NSS
	       : command_exists("winbindd") ? WITHOUT_NSS
					    : MISSING;
}

void winbindd_peer_check(struct setup *s, const char *node, const char *state)
{
	if (!s->takeover.needs_winbindd || state == NULL || strcmp(state, WINBIND_WITH_NSS) == 0 ||
	    strcmp(state, winbindd_state()) == 0)
		return;
	setup_refuse(
	    s,
	    "the old server needs winbindd; %s on %s as on %s, and run cotdb setup --local "
	    "--take-over there",
	    strcmp(state, MISSING) == 0 ? "install and configure winbind"
					: "add winbind to nsswitch.conf",
	    node, s->node);
}

/* A cluster that has begun without the old server's mappings would give their ids to others */
static bool is_needed(const struct setup *s)
{
	return domain_realm(s) != NULL ||
	       (s->takeover.needs_winbindd &&
		(!s->takeover.has_served || registry_setting(s, SMB_COPIED_SETTING, NULL) != NULL));
}

static bool is_missing(const struct setup *s, const struct cib *cib)
{
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_winbindd(&cib->primitives[i]))
			return false;
	return is_needed(s) && !winbindd_is_set(owned_smbd(cib));
}

/* A member without its own winbindd may use that of systemd. Otherwise its admin has to ask for the restart. */
static bool is_wanted(const struct setup *s)
{
	return s->holds_smbd || domain_is_joined_later(s) ||
	       (s->realm != NULL && cib_param(s->owned.smbd, "winbindd").text == NULL);
}

bool winbindd_needs_restart(const struct setup *s)
{
	return domain_is_joined_later(s) || (is_missing(s, s->cib) && is_wanted(s));
}

void winbindd_compare(struct setup *s)
{
	const struct cib_primitive *smbd = s->owned.smbd;

	s->sets_winbindd = is_wanted(s);
	if (smbd != NULL && is_missing(s, s->cib) && s->sets_winbindd)
		texts_add(&s->plan, "Pacemaker: set winbindd=true for %s", smbd->id);
	else if (smbd != NULL && is_missing(s, s->cib))
		texts_add(&s->kept, "Pacemaker: %s does not run winbindd; --join would change that",
			  smbd->id);
}

int winbindd_set(struct setup *s)
{
	struct cib *cib;
	int code = pacemaker_fetch(s, &cib);

	if (code != 0)
		return code;
	if (s->sets_winbindd && is_missing(s, cib))
		code = command_change(s,
				      WORDS("crm_resource", "--resource", owned_smbd(cib)->id,
					    "--set-parameter", "winbindd", "--parameter-value",
					    "true"),
				      NULL);
	cib_free(cib);
	return code;
}
