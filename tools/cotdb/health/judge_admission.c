/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_admission.c: whether a node lets clients in, by its probes of smbd and of the domain (doc/design/serving.md) */
#include "config.h"
#include "judge.h"

#define NO_DOMAIN_LOGINS "domain users cannot log in on these nodes"
#define NO_TICKETS                                                                                 \
	"users cannot log in on these nodes with Kerberos; those who are connected can go on"

static const struct refusal {
	const char *test;
	const char *state; /* NULL: any other fault */
	enum problem problem;
	const char *affected, *advice, *command; /* NULL: the problem's */
} refusals[] = {
	{ "connect", "hangs", PROBLEM_CONNECT_FAILED, NULL,
	  "look for a mount that hangs on that node, even one without a share, and for a name "
	  "service that does not answer; if this outlasts the repair, restart smbd there",
	  NULL },
	{ "connect", "full", PROBLEM_CONNECT_FAILED,
	  "further clients cannot connect to these nodes; those that are connected go on working",
	  "raise 'max smbd processes' in [global], or delete it, and have smbd read that",
	  "smbcontrol smbd reload-config" },
	{ "connect", NULL, PROBLEM_CONNECT_FAILED, NULL, NULL, NULL },
	{ "domain", "untrusted", PROBLEM_DOMAIN_UNUSABLE, NO_DOMAIN_LOGINS,
	  "if all nodes report this, join the domain again, on one node",
	  "net ads join --no-dns-updates -U Administrator" },
	{ "domain", "no-id", PROBLEM_DOMAIN_UNUSABLE,
	  NO_DOMAIN_LOGINS ", unless they have a Unix account",
	  "install libnss-winbind, and add winbind to passwd and group in /etc/nsswitch.conf; if "
	  "the users have Unix accounts from elsewhere, use the idmap backend nss",
	  NULL },
	{ "domain", "no-mapping", PROBLEM_DOMAIN_UNUSABLE,
	  NO_DOMAIN_LOGINS ", unless their id is still cached",
	  "correct the domain's 'idmap config' settings, as log.winbindd-idmap shows; then restart "
	  "winbindd, and run 'net cache flush'",
	  NULL },
	{ "domain", "no-winbindd", PROBLEM_DOMAIN_UNUSABLE, NO_DOMAIN_LOGINS,
	  "start winbindd, or set winbindd=true for smbd's resource", NULL },
	{ "domain", "clock", PROBLEM_DOMAIN_UNUSABLE,
	  "users cannot log in on these nodes with Kerberos, nor with a password once winbindd has "
	  "to connect again; those who are connected can go on",
	  "set the clock, and keep it synchronized with the domain, for example with chrony; "
	  "if all nodes report this, check the controller's clock too",
	  NULL },
	{ "domain", "keytab", PROBLEM_DOMAIN_UNUSABLE, NO_TICKETS,
	  "see 'Keytabs' in domain.md for how to keep it current; to update it, on these nodes",
	  "net ads keytab create -P" },
	{ "domain", NULL, PROBLEM_DOMAIN_UNUSABLE, NULL, NULL, NULL },
};

/* Whether another problem names the cause */
static bool is_explained(const struct node *n, const char *test)
{
	if (!field_bool(n->serving, "socket.is_there", true))
		return true;
	if (strcmp(test, "domain") == 0)
		return field(n->cib, "winbindd") != NULL && service_of(n, "winbindd") != SERVICE_UP;
	return false;
}

/* Returns whether a fault was reported */
static bool test_judge(struct judge *j, const struct node *n, const char *test,
		       const char *question, bool is_in_use)
{
	json *facts = field(n->serving, test);
	const struct refusal *r = refusals;

	if (is_explained(n, test))
		return false;
	if (field(facts, "not_tested") != NULL)
		not_tested_addf(j, "%s", field_text(facts, "not_tested", "?"));
	if (field_is(facts, "state", "untested")) {
		unknown_addf(j, "whether %s %s: not tested yet", n->name, question);
		j->is_pending = true;
	}
	if (field(facts, "why") == NULL)
		return false;
	while (strcmp(r->test, test) != 0 ||
	       (r->state != NULL && !field_is(facts, "state", r->state)))
		r++;
	problem_add(j, is_in_use ? r->problem : PROBLEM_NODE_UNFIT,
		    (struct instance){
			.node = n->name,
			.for_ms = field_number(facts, "for_ms", 0),
			.detail = field_text(facts, "why", "?"),
			.affected = is_in_use ? r->affected : NULL,
			.advice = r->advice != NULL ? r->advice : problem_table[r->problem].advice,
			.command = r->command });
	return true;
}

bool admission_judge(struct judge *j, const struct node *n, bool is_in_use)
{
	bool has_fault;

	if (!n->is_tested || service_of(n, "smbd") != SERVICE_UP)
		return false;
	has_fault = test_judge(j, n, "connect", "lets clients in", is_in_use);
	return test_judge(j, n, "domain", "can use the domain", is_in_use) || has_fault;
}

void dns_name_judge(struct judge *j, const struct node *n)
{
	json *facts = field(n->serving, "dns_name");
	const char *name = field_text(facts, "name", "?"), *why = field_text(facts, "why", "?");
	struct instance one = { .node = n->name };

	if (field_is(facts, "state", "untested")) {
		unknown_addf(j, "the cluster's name in DNS: %s", why);
	} else if (field_is(facts, "state", "unchecked")) {
		not_tested_addf(j, "the cluster's name in DNS (%s)", why);
	} else if (field_is(facts, "state", "missing")) {
		one.command = field_text(facts, "command", NULL);
		if (one.command != NULL)
			one.advice =
			    "enter the service addresses with the name server's tools; or run "
			    "this, if need be replacing its last option with -U Administrator";
		problem_addf(j, PROBLEM_DNS_NAME, one, "%s has no address in DNS", name);
	} else if (field_is(facts, "state", "unrenewed")) {
		one.affected = "nobody yet, but a zone with scavenging deletes the name";
		one.advice = "make all its records static; or delete the name, and cotdb registers "
			     "the service addresses again";
		problem_addf(j, PROBLEM_DNS_NAME, one, "%s is not renewed in DNS: %s", name, why);
	}
}
