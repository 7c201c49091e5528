/* SPDX-License-Identifier: GPL-3.0-or-later */
/* old_server.c: a new cluster begins without users and shares, so setup refuses a node that has some */
#include "config.h"
#include "setup.h"

#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/samba/share.h"
#include "tools/common/name.h"

#define CTDB_DATABASES "/var/lib/ctdb/persistent/*.tdb.[0-9]*"
#define TAKE	       "; run setup there with --take-over, or see \"An existing server\" in install.md"
#define SEE	       "; see \"An existing server\" in install.md"

static bool has_ctdb_databases(void)
{
	glob_t found;

	if (glob(CTDB_DATABASES, 0, NULL, &found) != 0)
		return false;
	globfree(&found);
	return true;
}

/* Distributions install a smb.conf with [homes], [printers] and [print$] */
static void shares_check(struct setup *s, const struct smb_conf *conf)
{
	for (size_t i = 1; i < conf->n_sections; i++) {
		const char *name = conf->sections[i].name;

		if (!share_has_files(conf, i) || name_equal(name, "homes") ||
		    name_equal(name, "print$"))
			continue;
		setup_refuse(s, "%s is a file server already, with the share [%s]" TAKE, s->node,
			     name);
		return;
	}
}

static void users_check(struct setup *s, const struct smb_conf *conf, const char *path)
{
	char *users;

	if (smb_conf_text(conf, 0, "realm", "")[0] != '\0') {
		setup_refuse(s, "the smb.conf of %s is for a domain already" SEE, s->node);
		return;
	}
	if (smb_conf_bool(conf, 0, "clustering", false))
		return;
	users = command_output(WORDS("pdbedit", "--configfile", path, "--list"));
	if (users == NULL)
		setup_refuse(s,
			     "cannot tell whether Samba has users on %s; see why pdbedit -L fails",
			     s->node);
	else if (users[0] != '\0')
		setup_refuse(s, "%s is a file server already, with the user %.*s" TAKE, s->node,
			     (int)strcspn(users, ":\n"), users);
	free(users);
}

void old_server_check(struct setup *s)
{
	const char *path = access(SMB_CONF_PATH, F_OK) == 0 ? SMB_CONF_PATH : "/dev/null";
	struct smb_conf conf = { .text = NULL };
	char *text;

	/* Once cotdb is configured, ctdbd's databases have been migrated or given up */
	if (s->stage == SETUP_NEW && has_ctdb_databases()) {
		setup_refuse(
		    s,
		    "%s has databases of ctdbd, in /var/lib/ctdb/persistent; use cotdb migrate "
		    "(migration.md), or move them away",
		    s->node);
		return;
	}
	if (s->is_takeover)
		return;
	text = command_output((const char *const[])SMB_TESTPARM(path));
	if (text == NULL || smb_conf_parse(text, &conf) != 0) {
		setup_refuse(s,
			     "testparm cannot read the smb.conf of %s; correct it, or move it away",
			     s->node);
	} else {
		shares_check(s, &conf);
		users_check(s, &conf, path);
	}
	smb_conf_free(&conf);
}
