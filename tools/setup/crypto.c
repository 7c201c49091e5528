/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * crypto.c: a first setup refuses a corosync that is known not to encrypt, because the keys of cotdb's connections pass
 * through it. Once Pacemaker has the resources, it is left to `cotdb check` to warn.
 */
#include "config.h"
#include "setup.h"

#include "lib/cib/cib_corosync.h"
#include "lib/cib/corosync_crypto.h"
#include "tools/check/crypto.h"

#define LAST_PLAIN_BY_DEFAULT "3.1.10"

/* `corosync -v` begins with "Corosync Cluster Engine, version '3.1.7'" (main() in corosync's exec/main.c) */
static bool version_is_plain_by_default(void)
{
	char *text = command_output(WORDS("corosync", "-v")), version[32];
	const bool is_plain = text != NULL && sscanf(text, "%*[^']'%31[0-9.]'", version) == 1 &&
			      strverscmp(version, LAST_PLAIN_BY_DEFAULT) <= 0;

	free(text);
	return is_plain;
}

/* For a corosync whose configuration asks for no cipher. A newer one may encrypt all the same, which knet's counter shows
 * only with a second node, and only if no hash is named. */
static bool is_known_plain(const struct cib_corosync *corosync)
{
	cmap_handle_t cmap;
	bool is_plain;

	if (cmap_initialize(&cmap) != CS_OK)
		return false;
	if (!corosync->can_encrypt || !corosync_leaves_cipher_open(cmap))
		is_plain = true;
	else if (corosync->n_members > 1 && corosync_leaves_crypto_open(cmap))
		is_plain = !corosync_encrypts_by_default(cmap);
	else
		is_plain = version_is_plain_by_default();
	(void)cmap_finalize(cmap);
	return is_plain;
}

void crypto_check(struct setup *s)
{
	struct cib_corosync corosync;

	if (s->stage != SETUP_NEW || s->is_local ||
	    s->t->option[TOOL_OPTION_plain_corosync] != NULL)
		return;
	if (cib_corosync_read(&corosync) == 0 && corosync.is_crypto_off &&
	    is_known_plain(&corosync))
		setup_refuse(
		    s,
		    "corosync does not encrypt, so anyone on its network could pose as a node "
		    "and fetch password hashes; %s. If your site cannot do that, add "
		    "--plain-corosync",
		    check_crypto_fix(&corosync));
	cib_corosync_free(&corosync);
}
