/* SPDX-License-Identifier: GPL-3.0-or-later */
/* winbindd.c: a member of a domain needs winbindd, which smbd's resource runs. Both read the domain's settings only when
 * they start. */
#include "config.h"
#include "setup.h"

bool winbindd_is_set(const struct cib_primitive *smbd)
{
	return smbd != NULL && cib_is_true(cib_param(smbd, "winbindd").text, false);
}

static bool is_missing(const struct setup *s, const struct cib *cib)
{
	for (size_t i = 0; i < cib->n_primitives; i++)
		if (cib_is_winbindd(&cib->primitives[i]))
			return false;
	return domain_realm(s) != NULL && !winbindd_is_set(owned_smbd(cib));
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
