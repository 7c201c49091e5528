/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * dns_name.c: tests the server's name in the domain's DNS for cotdb-watch, and keeps it there (doc/design/serving.md).
 *
 * It changes only a name that setup or `cotdb addresses` has registered, and only while that has nothing but dynamic
 * records of service addresses: net replaces all records of a name. A service address that the admin has taken out
 * stays out, unless the name has none at all.
 */
#include "config.h"
#include "operate.h"

#include <stdio.h>
#include "lib/samba/smb_conf.h"
#include "tools/common/dns_query.h"
#include "tools/common/domain_dns.h"
#include "tools/common/run.h"

#define RESOLVER_MS 10000U
#define ALIASES_MAX 4U

/* why: NULL if all is well */
static int result_print(const struct domain_dns *d, const char *state, const char *why,
			const char *command)
{
	json *to = json_object_new_object();
	int rc;

	add_text(to, "name", d->host);
	add_text(to, "state", state);
	add_text(to, "why", why);
	add_text(to, "command", command);
	rc = puts(json_object_to_json_string(to));
	json_object_put(to);
	return rc < 0;
}

static int failure_print(const char *why)
{
	fprintf(stderr, "%s\n", why);
	return EXIT_FAILURE;
}

/* After a comparison without wanted addresses, all records are foreign */
static bool has_record(const struct domain_dns *d, const char *address)
{
	struct domain_dns one = { .timeout_ms = 0 };
	bool is_there = false;

	domain_dns_want(&one, address); /* for its spelling */
	for (size_t i = 0; i < d->foreign.n && one.wanted.n > 0; i++)
		is_there |= is_same(d->foreign.of[i], one.wanted.of[0]);
	domain_dns_end(&one);
	return is_there;
}

/* Wants the service addresses that the name has, or if it is empty all that are enabled, and compares again */
static bool addresses_compare(struct operation *o, struct domain_dns *d, char why[WHY_SIZE])
{
	struct cluster_state *state = &o->state;

	if (!pacemaker_read(o, &state->cib, why))
		return false;
	state->is_address = zeroed(state->cib->n_primitives, sizeof(bool));
	if (cib_movable(state->cib, state->is_address) != 0)
		abort();
	FOR_EACH_PRIMITIVE (p, state->cib)
		if (is_service_address(state, p) &&
		    (d->foreign.n > 0 ? has_record(d, address_of(p)) : !p->is_stopped))
			domain_dns_want(d, address_of(p));
	(void)domain_dns_compare(d);
	return true;
}

static int records_renew(struct operation *o, struct domain_dns *d)
{
	struct domain_dns_stamps stamps;
	char why[WHY_SIZE];

	if (!domain_dns_stamps_read(d, &stamps))
		return result_print(d, "untested", "the directory does not show its age", NULL);
	if (!stamps.has_old)
		return result_print(d, "ok", NULL, NULL);
	if (!addresses_compare(o, d, why))
		return failure_print(why);
	if (d->state != DOMAIN_DNS_SAME || d->wanted.n + d->foreign.n == 0)
		return result_print(d, "untested", "its records are changing", NULL);
	if (stamps.has_static || d->foreign.n > 0 || d->has_other_types)
		return result_print(d, "unrenewed", "it has records that are not cotdb's", NULL);
	if (!domain_dns_register(d))
		return result_print(d, "unrenewed", "the machine account cannot update it", NULL);
	return result_print(d, "renewed", NULL, NULL);
}

static bool is_empty(const struct domain_dns *d)
{
	return d->missing.n == d->wanted.n && d->foreign.n == 0 && !d->has_other_types;
}

static int name_restore(struct operation *o, struct domain_dns *d, bool may_change)
{
	char why[WHY_SIZE];

	if (!addresses_compare(o, d, why))
		return failure_print(why);
	if (may_change && d->state == DOMAIN_DNS_DIFFERS && is_empty(d) && domain_dns_register(d))
		return result_print(d, "restored", NULL, NULL);
	if (d->state != DOMAIN_DNS_UNKNOWN && !is_empty(d))
		return result_print(d, "ok", NULL, NULL);
	return result_print(d, "missing", "it has no address", d->wanted.n > 0 ? d->command : NULL);
}

/* 1: this node's resolver finds an address for the name or an alias; 0: it knows that there is none; -1: no answer */
static int names_resolve(const char *host, const char *aliases)
{
	char name[256];
	unsigned int n = 0;
	int found = 0;

	(void)snprintf(name, sizeof(name), "%s", host);
	do {
		struct run r = run_function(dns_presence_print, name, RESOLVER_MS);

		if (r.failure[0] != '\0')
			found = -1;
		else if (r.len_bytes > 0)
			found = 1;
		free(r.output);
	} while (found != 1 && n++ < ALIASES_MAX && smb_list_next(&aliases, name, sizeof(name)));
	return found;
}

static int name_serve(struct operation *o, struct domain_dns *d, const char *duty,
		      const char *aliases)
{
	const bool is_answered = domain_dns_compare(d) != DOMAIN_DNS_UNKNOWN;
	int found;

	if (d->host == NULL)
		return result_print(d, "unchecked", "it is no name in a DNS domain", NULL);
	if (is_answered && !is_empty(d))
		return is_same(duty, "renew") && domain_dns_is_ours(d)
			   ? records_renew(o, d)
			   : result_print(d, "ok", NULL, NULL);
	if (domain_dns_is_ours(d))
		return is_answered
			   ? name_restore(o, d, !is_same(duty, "test"))
			   : result_print(d, "untested", "no server of its zone answers", NULL);
	/* The admin may rely on an alias or a wildcard, or keep the name in a zone above its domain */
	found = names_resolve(d->host, aliases);
	if (found < 0)
		return result_print(d, "unchecked", "no name server answers", NULL);
	return found > 0 ? result_print(d, "ok", NULL, NULL) : name_restore(o, d, false);
}

int dns_name_serve(struct operation *o, char *const words[DNS_NAME_WORDS])
{
	struct domain_dns d = { .config = words[1],
				.name = words[2],
				.realm = words[3],
				.dns_hostname = words[4],
				.timeout_ms = DOMAIN_DNS_MS };
	const int code = name_serve(o, &d, words[0], words[5]);

	domain_dns_end(&d);
	return code;
}
