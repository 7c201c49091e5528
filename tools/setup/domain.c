/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * domain.c: the cluster's membership in a domain. One node joins for all, because they share the machine account in
 * secrets.tdb. net gets the domain's settings as options, so the registry is changed only after a join has succeeded.
 */
#include "config.h"
#include "setup.h"

#include <stdlib.h>
#include <unistd.h>
#include "tools/common/authentication_file.h"
#include "tools/common/name.h"

#define NSSWITCH "/etc/nsswitch.conf"

const char *domain_of_registry(const struct setup *s)
{
	return name_equal(registry_setting(s, "security", ""), "ads")
		   ? registry_setting(s, "realm", NULL)
		   : NULL;
}

const char *domain_realm(const struct setup *s)
{
	if (s->takeover.realm != NULL)
		return s->takeover.realm;
	return s->realm != NULL ? s->realm : domain_of_registry(s);
}

bool domain_is_joined_later(const struct setup *s)
{
	return s->realm != NULL && s->stage != SETUP_NEW &&
	       (s->registry.text != NULL ? domain_of_registry(s) == NULL
					 : !winbindd_is_set(s->owned.smbd));
}

static bool nsswitch_has_winbind(const char *database)
{
	char *pattern = text_format("^%s:[^#]*winbind", database);
	char *line = command_output(WORDS("grep", "-E", pattern, NSSWITCH));
	bool is_there = line != NULL;

	free(line);
	free(pattern);
	return is_there;
}

bool domain_has_winbind(void)
{
	return command_exists("winbindd") && nsswitch_has_winbind("passwd") &&
	       nsswitch_has_winbind("group");
}

/* Runs `net ads` with these words. Returns NULL, or why it has failed; that and *output are the caller's to free(). */
static char *net_ads(const struct setup *s, const char *conf, bool is_as_user,
		     const char *const *words, char **output)
{
	const char *user = s->t->option[TOOL_OPTION_user];
	struct texts argv = { .n = 0 };
	const char *list[16] = { "net", "ads" };
	char *failure;
	size_t n = 2;

	texts_add(&argv, "--configfile=%s", conf);
	texts_add(&argv, "--option=security=ads");
	texts_add(&argv, "--option=server role=member server");
	texts_add(&argv, "--option=realm=%s", domain_realm(s));
	if (s->workgroup != NULL)
		texts_add(&argv, "--option=workgroup=%s", s->workgroup);
	if (is_as_user && s->authentication_copy != NULL)
		texts_add(&argv, "--authentication-file=%s", s->authentication_copy);
	else if (is_as_user)
		texts_add(&argv, "--user=%s", user != NULL ? user : "Administrator");
	for (; *words != NULL; words++)
		list[n++] = *words;
	for (size_t i = 0; i < argv.n; i++)
		list[n++] = argv.text[i];
	/* Samba's tools read the password from this variable (cli_credentials_guess()); unlike an argument, only root
	 * can see it */
	if (is_as_user && s->password != NULL && setenv("PASSWD", s->password, 1) != 0)
		abort();
	failure = command_try(list, NULL, output);
	(void)unsetenv("PASSWD");
	texts_free(&argv);
	return failure;
}

/* Whether a domain controller has answered */
static bool workgroup_find(struct setup *s)
{
	static const char key[] = "Workgroup: ";
	char *answer = NULL, *failure = net_ads(s, "/dev/null", false, WORDS("workgroup"), &answer);
	const char *name = failure == NULL ? strstr(answer, key) : NULL;

	if (name != NULL && s->workgroup == NULL) {
		name += strlen(key);
		s->workgroup = text_format("%.*s", (int)strcspn(name, " "), name);
	}
	free(failure);
	free(answer);
	return s->workgroup != NULL;
}

bool domain_accepts(const char *conf)
{
	char *answer = command_output(WORDS("net", "ads", "testjoin", "-P", "--configfile", conf));
	const bool is_member = answer != NULL;

	free(answer);
	return is_member;
}

/* cotdb has to be active for this. Without -P, Samba 4.17 falls back on this node's own secrets.tdb
 * (net_use_krb_machine_account()). */
static bool has_account(const struct setup *s)
{
	char *failure = net_ads(s, local_cluster_conf(), false, WORDS("testjoin", "-P"), NULL);
	bool is_member = failure == NULL;

	free(failure);
	return is_member;
}

/* testjoin also passes with the previous password, with which no ticket can be read. Only winbindd notices that, but it
 * may not run yet, so no other failure of wbinfo counts. */
static bool is_trusted(const struct setup *s)
{
	char *failure;
	bool is_refused;

	if (!has_account(s))
		return false;
	failure = command_try(WORDS("wbinfo", "--check-secret"), NULL, NULL);
	is_refused = failure != NULL && strstr(failure, "NT_STATUS_ACCESS_DENIED") != NULL;
	free(failure);
	return !is_refused;
}

/* The copy stays open until setup ends */
static bool credentials_read(struct setup *s, const char *file)
{
	const char *why;
	int fd = authentication_file_open(file, &why);

	if (fd < 0)
		setup_refuse(s, "%s: %s", file, why);
	else
		s->authentication_copy = text_format("/proc/%d/fd/%d", (int)getpid(), fd);
	return fd >= 0;
}

/* Whether there are credentials for the domain */
static bool credentials_get(struct setup *s)
{
	const char *file = s->t->option[TOOL_OPTION_authentication_file];
	const char *user = s->t->option[TOOL_OPTION_user], *typed;
	char *prompt;

	if (file != NULL)
		return credentials_read(s, file);
	if (s->is_dry)
		return false;
	if (s->t->is_json || !isatty(STDIN_FILENO)) {
		setup_refuse(s, "without a terminal, --join needs --authentication-file");
		return false;
	}
	if (s->refusals.n > 0)
		return false;
	prompt =
	    text_format("Password for %s in %s: ", user != NULL ? user : "Administrator", s->realm);
	typed = getpass(prompt);
	s->password = text_copy(typed != NULL ? typed : "");
	free(prompt);
	return true;
}

/* A join resets the password of an existing account. The search also tries the credentials. */
static void account_find(struct setup *s)
{
	char *filter = text_format("(sAMAccountName=%s$)", s->name), *answer = NULL;
	char *failure =
	    net_ads(s, "/dev/null", true, WORDS("search", filter, "sAMAccountName"), &answer);

	if (failure != NULL)
		setup_refuse(s, "cannot log in to %s; check the user and password: %s", s->realm,
			     failure);
	else if (strstr(answer, "Got 0 replies") == NULL)
		texts_add(&s->plan,
			  "WARNING: the account %s$ exists already in %s. Reset its password, "
			  "which throws any other server with that account out of the domain",
			  s->name, s->realm);
	free(failure);
	free(answer);
	free(filter);
}

static void join_plan(struct setup *s)
{
	if (s->name[0] == '\0') {
		setup_refuse(s, "the cluster's name cannot be read now; add --name");
		return;
	}
	s->is_joining = true;
	texts_add(&s->plan, "join the domain %s as %s", s->realm, s->name);
	if (credentials_get(s))
		account_find(s);
	else
		texts_add(&s->notes,
			  "Without credentials, setup cannot tell whether the account %s$ exists.",
			  s->name);
}

/* A member can do without a controller for a while, and may get its ids in another way than setup would choose */
static void node_check(struct setup *s, bool is_member)
{
	if (!command_exists("winbindd"))
		setup_refuse(s, "%s has no winbindd; install winbind and libnss-winbind there",
			     s->node);
	else if (!domain_has_winbind())
		texts_add(is_member && local_is_prepared() ? &s->notes : &s->refusals,
			  "add winbind to passwd and group in " NSSWITCH " of %s", s->node);
	if (domain_realm(s) != NULL && !workgroup_find(s))
		texts_add(is_member && local_is_prepared() ? &s->notes : &s->refusals,
			  "%s finds no domain controller of %s; its name server must be one "
			  "of that domain",
			  s->node, domain_realm(s));
}

/* Whether --join agrees with the registry */
static bool realm_check(struct setup *s)
{
	const char *now = domain_of_registry(s);

	if (now == NULL || name_equal(now, domain_realm(s)))
		return true;
	setup_refuse(s,
		     "the registry is from an earlier setup for the domain %s; use that --join, or "
		     "remove security, realm and workgroup with net conf delparm global",
		     now);
	return false;
}

/* Whether the cluster gets a machine account from the old server that the domain accepts */
static bool old_account_plan(struct setup *s)
{
	if (!s->takeover.keeps_account)
		return false;
	if (domain_accepts(local_old_conf())) {
		texts_add(&s->plan, "keep the machine account %s$ in %s; clients need no change",
			  s->name, domain_realm(s));
		return true;
	}
	if (s->realm == NULL)
		setup_refuse(s,
			     "%s does not accept the old server's machine account; see why net ads "
			     "testjoin -P fails, or add --join %s, which resets its password",
			     domain_realm(s), domain_realm(s));
	return false;
}

void domain_plan(struct setup *s)
{
	if (domain_realm(s) == NULL || !realm_check(s))
		return;
	node_check(s, s->stage == SETUP_DONE &&
			  (domain_of_registry(s) != NULL || winbindd_is_set(s->owned.smbd)));
	if (s->is_local || s->workgroup == NULL || (s->is_cotdb_active && is_trusted(s)) ||
	    old_account_plan(s))
		return;
	if (s->realm != NULL)
		join_plan(s);
	else if (s->takeover.realm == NULL)
		texts_add(
		    &s->notes,
		    "The domain does not accept the cluster's account; to join again, run cotdb "
		    "setup --join %s",
		    domain_realm(s));
}

void domain_live_check(struct setup *s)
{
	if (realm_check(s) && s->realm == NULL && s->takeover.realm == NULL &&
	    domain_realm(s) != NULL && s->holds_smbd && !(workgroup_find(s) && is_trusted(s)))
		setup_refuse(
		    s,
		    "the registry is from an earlier setup for the domain %s, which does not "
		    "accept the cluster; add that --join, or remove security, realm and "
		    "workgroup with net conf delparm global",
		    domain_realm(s));
}

/* Without --no-dns-updates, net would enter this node's own addresses under the cluster's name */
int domain_join(struct setup *s)
{
	char *failure;
	int code = 0;

	if (!s->is_joining && s->takeover.realm != NULL && !is_trusted(s))
		return tool_fail(
		    s->t, TOOL_EXIT_FAILED,
		    "%s does not accept the cluster's account, and smbd stays stopped; see "
		    "why net ads testjoin -P fails, and run this command again",
		    domain_realm(s));
	if (!s->is_joining || is_trusted(s))
		return 0;
	failure = net_ads(s, local_cluster_conf(), true, WORDS("join", "--no-dns-updates"), NULL);
	if (failure != NULL || !has_account(s))
		code = tool_fail(
		    s->t, TOOL_EXIT_FAILED,
		    "net ads join has failed: %s; correct that, and run this command again",
		    failure != NULL ? failure : "the domain does not accept the account");
	else
		report_step(s, "%s is a member of %s", s->name, s->realm);
	free(failure);
	return code;
}
