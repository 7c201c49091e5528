/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * main.c: cotdb-operate COMMAND ...: see operate.h. It is a program of its own, so that the other commands start
 * without the libraries that it needs.
 */
#include "config.h"
#include "operate.h"

#include <signal.h>
#include <stdlib.h>
#include "lib/monotonic.h"
#include "tools/common/domain_dns.h"
#include "tools/common/json_print.h"
#include "tools/common/progress.h"

#define STEP_MS                                                                                    \
	300000U /* the examples allow the start or stop of a filesystem and cotdb that long */

static void list_report(json *to, const char *name, const struct domain_dns_list *addresses)
{
	json *list = add_list(to, name);

	for (size_t i = 0; i < addresses->n; i++)
		json_object_array_add(list, json_object_new_string(addresses->of[i]));
}

static void dns_report(struct operation *o, const struct domain_dns *d)
{
	static const char *const states[] = { [DOMAIN_DNS_UNKNOWN] = "unknown",
					      [DOMAIN_DNS_NO_MEMBER] = "no-member",
					      [DOMAIN_DNS_DIFFERS] = "differs",
					      [DOMAIN_DNS_SAME] = "same" };
	json *to = json_object_new_object();

	add_text(to, "state", states[d->state]);
	add_text(to, "name", d->host);
	list_report(to, "missing", &d->missing);
	list_report(to, "stale", &d->stale);
	list_report(to, "foreign", &d->foreign);
	add_text(to, "command", d->command);
	json_object_object_add(o->report, "dns", to);
	if (is_dry_run(o) && d->change != NULL && d->command != NULL)
		say(o, "Then %s.", d->change);
	else
		say(o, "%s", d->sentence);
}

static bool is_step_resource(const struct operation *o, const struct cib_primitive *p)
{
	FOR_EACH_IN (step, field(o->report, "addresses"))
		if (is_same(field_text(step, "resource", NULL), p->id))
			return true;
	return false;
}

/* The admin may keep a service address out of DNS, so those that the command does not name are wanted only if they are
 * there already. A name that has none of them gets all. */
static void others_want(struct operation *o, bool is_add, struct domain_dns *d)
{
	struct domain_dns all = { .timeout_ms = DOMAIN_DNS_MS, .config = d->config };
	bool is_known;

	FOR_EACH_PRIMITIVE (p, o->state.cib)
		if (is_service_address(&o->state, p) && !p->is_stopped && !is_step_resource(o, p))
			domain_dns_want(&all, address_of(p));
	is_known = domain_dns_compare(&all) != DOMAIN_DNS_UNKNOWN;
	for (size_t i = 0; i < all.wanted.n; i++) {
		bool is_missing = false;

		for (size_t k = 0; is_known && k < all.missing.n; k++)
			is_missing |= is_same(all.missing.of[k], all.wanted.of[i]);
		if (!is_missing || (is_add && all.missing.n == all.wanted.n))
			domain_dns_want(d, all.wanted.of[i]);
	}
	domain_dns_end(&all);
}

/* Makes DNS follow the addresses that were added or removed. A failure there does not fail the command, which prints
 * what is left to do. */
static void dns_follow(struct operation *o, bool is_add)
{
	struct domain_dns d = { .timeout_ms = DOMAIN_DNS_MS };

	FOR_EACH_PRIMITIVE (p, o->state.cib)
		if (cib_is_smbd(p) && d.config == NULL)
			d.config = cib_param(p, "config").text;
	others_want(o, is_add, &d);
	FOR_EACH_IN (step, field(o->report, "addresses"))
		(is_add ? domain_dns_want : domain_dns_drop)(&d, field_text(step, "address", ""));
	(void)(is_dry_run(o) ? domain_dns_compare(&d) : domain_dns_update(&d));
	dns_report(o, &d);
	domain_dns_end(&d);
}

/* Whether a removal that has failed has deleted the resources all the same. It cannot be repeated then. */
static bool are_deleted(const struct operation *o)
{
	json *step = field_at(o->report, "addresses", 0);

	return step != NULL && o->state.cib != NULL &&
	       primitive_named(o->state.cib, field_text(step, "resource", "")) == NULL;
}

/* addresses balance, empty and allow */
static int addresses_move(struct operation *o, const char *action)
{
	struct tool *t = o->t;
	const bool is_balance = is_same(action, "balance");
	const int most = is_balance ? 1 : 2;
	int code = tool_allow_only(t, ~TOOL_SET(interface), "without add");

	if (t->operands.n > most)
		return tool_fail(t, TOOL_EXIT_USAGE, "addresses %s: unexpected argument '%s'",
				 action, t->operands.word[most]);
	if (code != 0 || is_same(action, "empty"))
		return code != 0 ? code : addresses_empty(o);
	code = tool_allow_only(t, ~(TOOL_SET(grace) | TOOL_SET(until_reboot)), "without empty");
	if (code != 0 || is_balance)
		return code != 0 ? code : addresses_balance(o);
	code = tool_allow_only(t, ~TOOL_SET(gentle), "with allow");
	return code != 0 ? code : addresses_allow(o);
}

static int addresses_change(struct operation *o)
{
	struct tool *t = o->t;
	const char *action = t->operands.n > 0 ? t->operands.word[0] : "";
	bool is_add = is_same(action, "add");
	int code;

	if (is_same(action, "balance") || is_same(action, "empty") || is_same(action, "allow"))
		return addresses_move(o, action);
	if (!is_add && !is_same(action, "remove"))
		return tool_fail(
		    t, TOOL_EXIT_USAGE,
		    "addresses: unexpected argument '%s'; use add, remove, balance, empty or allow",
		    action);
	if (t->operands.n == 1)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "addresses %s: missing argument ADDRESS; see cotdb help addresses",
				 action);
	if ((code =
		 tool_allow_only(t, ~(TOOL_SET(gentle) | TOOL_SET(grace) | TOOL_SET(until_reboot)),
				 "with add or remove")) != 0 ||
	    (!is_add && (code = tool_allow_only(t, ~TOOL_SET(interface), "without add")) != 0))
		return code;
	code = is_add ? addresses_add(o) : addresses_remove(o);
	if (code == 0 || (!is_add && are_deleted(o)))
		dns_follow(o, is_add);
	if (code != 0)
		return code;
	return followers_await(
	    o, is_add ? "the addresses were added, but not all resources have started"
		      : "the addresses were removed, but " FOLLOWERS_FAILURE);
}

static int command_run(struct operation *o)
{
	unsigned int unused;

	if (!grace_read(o->t, &unused))
		return tool_fail(o->t, TOOL_EXIT_USAGE,
				 "--grace needs a time such as 30s or 10min, up to a day");
	if (is_gentle(o) && allows_outage(o))
		return tool_allow_only(o->t, ~TOOL_SET(allow_outage), "with --gentle");
	if (o->t->command == TOOL_COMMAND_wait_serving)
		return wait_serving(o);
	if (!is_dry_run(o) && getenv("CIB_shadow") != NULL)
		return tool_fail(o->t, TOOL_EXIT_FAILED,
				 "this command changes the live cluster, but CIB_shadow is set; "
				 "leave that shell, or unset it");
	add_bool(o->report, "is_dry_run", is_dry_run(o));
	if (o->t->command == TOOL_COMMAND_rolling_restart)
		return rolling_restart(o);
	if (o->t->command == TOOL_COMMAND_addresses)
		return addresses_change(o);
	return tool_fail(o->t, TOOL_EXIT_USAGE,
			 "this is not a command of cotdb-operate; run cotdb");
}

/* The JSON of a command that has failed also says how far it got */
static int outcome_print(struct operation *o, const struct tool_failure *failure, int code)
{
	progress_clear();
	o->t->failure = NULL;
	if (o->t->is_json && code != 0)
		json_object_object_add(o->report, "error", json_outcome(code, failure->text));
	if (o->t->is_json)
		return tool_print_json(o->t, json_object_get(o->report), (enum tool_exit)code);
	return code != 0 ? tool_fail(o->t, (enum tool_exit)code, "%s", failure->text) : 0;
}

int main(int argc, char **argv)
{
	struct tool_failure failure = { .text = "" };
	struct tool t = { .has_timeout = false };
	struct operation o = { .t = &t,
			       .report = json_object_new_object(),
			       .input_ms = monotonic_ms() };
	bool is_ban = argc == 7 && is_same(argv[1], "--ban");
	bool is_dns = argc == 2 + DNS_NAME_WORDS && is_same(argv[1], "--dns");
	int code = is_ban   ? TOOL_CONTINUE
		   : is_dns ? dns_name_serve(&o, argv + 2)
			    : tool_start(&t, NULL, argc, argv);

	if (is_ban)
		t = (struct tool){ .is_json = true, .client_socket = argv[6], .has_socket = true };
	if (code == TOOL_CONTINUE) {
		(void)signal(SIGPIPE, SIG_IGN);
		interrupts_catch();
		tool_default_timeout(&t,
				     is_ban ? (unsigned int)strtoul(argv[5], NULL, 10) : STEP_MS);
		t.failure = &failure;
		code = is_ban ? ban_serve(&o, argv[2], argv[3], argv[4])
			      : outcome_print(&o, &failure, command_run(&o));
	}
	cluster_state_end(&o.state);
	json_object_put(o.report);
	tool_end(&t);
	return code;
}
