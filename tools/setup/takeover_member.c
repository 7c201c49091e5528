/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover_member.c: an old server that is a member of Active Directory (takeover.h).
 *
 * Under the old name, the cluster gets the machine account with secrets.tdb, and the domain notices nothing. Under
 * another name it joins with an account of its own, and the old one stays as it is, for --undo. In both cases the users
 * keep their ids, because the id mappings go by SID.
 */
#include "config.h"
#include "takeover.h"

#include <limits.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>
#include "tools/common/name.h"

#define IDMAP_RANGE "idmap config * : range"

static const char *setting(const struct setup *s, const char *name)
{
	return smb_conf_text(&s->old.all.conf, 0, name, "");
}

/* Whether the first labels of two host names are equal */
static bool is_same_host(const char *a, const char *b)
{
	const size_t len = strcspn(a, ".");

	return len > 0 && len == strcspn(b, ".") && strncasecmp(a, b, len) == 0;
}

/* A node needs its name in DNS for its own address, and the cluster needs its name for the service addresses */
static bool is_name_of_node(const struct setup *s, const char *name)
{
	char host[HOST_NAME_MAX + 1] = "";

	for (size_t i = 0; i < s->cib->n_nodes; i++)
		if (s->cib->nodes[i].name != NULL && is_same_host(name, s->cib->nodes[i].name))
			return true;
	return gethostname(host, sizeof(host) - 1) == 0 && is_same_host(name, host);
}

/* ---- ids ---- */

static bool has_suffix(const char *text, const char *suffix)
{
	return strlen(text) >= strlen(suffix) &&
	       strcmp(text + strlen(text) - strlen(suffix), suffix) == 0;
}

/* These backends have their mappings in a database that is copied, compute them, or get them from the domain. The
 * others ask a program, a library or a server that setup cannot compare between the nodes. */
void takeover_idmap_check(struct setup *s)
{
	const struct smb_section *global = &s->old.all.conf.sections[0];

	for (const struct smb_setting *at = global->settings; at < global->settings + global->n;
	     at++)
		if (strncmp(at->name, "idmap", strlen("idmap")) == 0 &&
		    (has_suffix(at->name, "script") ||
		     (has_suffix(at->name, "backend") &&
		      !smb_list_has("tdb tdb2 autorid rid ad", at->value))))
			setup_refuse(s,
				     "with \"%s = %.200s\", setup cannot tell that each node gives "
				     "the users their ids" TAKEOVER_BY_HAND,
				     at->name, at->value);
	if (s->takeover.is_member && (setting(s, IDMAP_RANGE)[0] == '\0' || !domain_has_winbind()))
		setup_refuse(
		    s, "the old server's users do not get their ids from winbindd, which needs "
		       "\"" IDMAP_RANGE "\" and winbind in nsswitch.conf" TAKEOVER_BY_HAND);
}

/* ---- Kerberos ---- */

/* With any method but the default, a join or a new password rewrites the node's keytab for the cluster's account
 * (ads_keytab_create_default(); sync_pw2keytabs() in Samba 4.25). With two of them, smbd reads tickets only with the
 * keytab (gse_krb5_get_server_keytab()). */
static void keytab_check(struct setup *s)
{
	const char *method = setting(s, KERBEROS_METHOD);

	if (strstr(method, "keytab") == NULL)
		return;
	if (s->takeover.has_new_name)
		texts_add(&s->plan,
			  "\"" KERBEROS_METHOD
			  " = %s\" is not taken over: smbd needs no keytab, and "
			  "the node's stays that of the old account",
			  method);
	else if (!name_equal(method, "secrets and keytab"))
		setup_refuse(
		    s,
		    "with \"" KERBEROS_METHOD " = %s\", a node without the old server's "
		    "keytab refuses Kerberos logins; change that to \"secrets and keytab\"",
		    method);
	else
		texts_add(
		    &s->plan,
		    "the keytab is not copied, and smbd needs none. From Samba 4.21 on, a node "
		    "that changes the machine password replaces its own keytab; see "
		    "\"Keytabs\" in domain.md");
}

/* ---- the name ---- */

/* A join claims these names for the new account (libnet_join_set_machine_spn()), and writes these keytabs */
static void old_account_check(struct setup *s)
{
	static const char *const names[] = { "netbios aliases", "additional dns hostnames",
					     "dns hostname", "sync machine password to keytab",
					     "sync machine password script" };

	for (size_t i = 0; i < COUNT(names); i++) {
		const char *value = smb_conf_text(&s->old.conf, 0, names[i], "");

		if (value[0] != '\0')
			setup_refuse(s,
				     "\"%s = %.200s\" belongs to the old machine account, which "
				     "stays; delete that line, and set it in the cluster later",
				     names[i], value);
	}
}

static void rename_plan(struct setup *s, const char *old, bool may_keep)
{
	const char *realm = s->takeover.realm;

	old_account_check(s);
	if (s->realm == NULL)
		setup_refuse(
		    s,
		    "under the name %s, the cluster needs a machine account of its own; add "
		    "--join %s%s%s",
		    s->name, realm, may_keep ? ", or keep the old one with --name " : "",
		    may_keep ? old : "");
	texts_add(&s->plan,
		  "the name %s %s: clients must change \\\\%s to \\\\%s in drive mappings, "
		  "policies, DFS links and the paths of homes and profiles. The account %s$ stays "
		  "in %s, unchanged",
		  old, may_keep ? "is not kept" : "cannot be kept, because it is a node's own", old,
		  s->name, old, realm);
}

void takeover_member_plan(struct setup *s)
{
	const char *old = setting(s, "netbios name");
	const bool may_keep =
	    !is_name_of_node(s, old) && !is_name_of_node(s, setting(s, "dns hostname"));

	s->takeover.realm = setting(s, "realm");
	keytab_check(s);
	if (s->realm != NULL && !name_equal(s->realm, s->takeover.realm))
		setup_refuse(s, "the old server is a member of %s; give --join that domain",
			     s->takeover.realm);
	if (is_name_of_node(s, s->name) || (name_equal(old, s->name) && !may_keep)) {
		setup_refuse(s,
			     "the cluster cannot have a node's own name in the domain, because DNS "
			     "has to lead from it to the service addresses; choose another --name "
			     "than %s, and add --join %s. Clients then have to use the new name",
			     s->name, s->takeover.realm);
	} else if (name_equal(old, s->name)) {
		s->takeover.keeps_account = true;
	} else {
		rename_plan(s, old, may_keep);
	}
}
