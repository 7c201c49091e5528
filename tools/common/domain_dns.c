/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * domain_dns.c: see domain_dns.h.
 *
 * `net ads dns register` replaces all records of the name, of any type, and `unregister` deletes them all. So the foreign
 * addresses are registered again with the wanted ones, and nothing is changed if the records are not known, or if one is
 * no address. Without --force, net does nothing if the server says that the given addresses are there
 * (DNS_UPDATE_PROBE_SUFFICIENT).
 *
 * net updates the first of the zone's servers that it reaches, and the others follow later. So an update has worked if
 * any of them shows it.
 */
#include "config.h"
#include "domain_dns.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "lib/samba/smb_conf.h"
#include "dns_query.h"
#include "lib/monotonic.h"
#include "quote.h"
#include "run.h"
#include "text_list.h"

#define SERVER_MS 5000U /* timeout for each name server */

/* ---- lists ---- */

static bool list_has(const struct domain_dns_list *l, const char *text)
{
	for (size_t i = 0; i < l->n; i++)
		if (strcmp(l->of[i], text) == 0)
			return true;
	return false;
}

static void list_add(struct domain_dns_list *l, const char *text)
{
	if (!list_has(l, text))
		text_list_add(&l->of, &l->n, "%s", text);
}

static void list_clear(struct domain_dns_list *l)
{
	text_list_free(l->of, l->n);
	*l = (struct domain_dns_list){ NULL, 0 };
}

/* Adds the address as inet_ntop() spells it */
static void address_add(struct domain_dns_list *l, const char *address)
{
	int family = strchr(address, ':') != NULL ? AF_INET6 : AF_INET;
	char text[INET6_ADDRSTRLEN];
	struct in6_addr bytes;

	if (inet_pton(family, address, &bytes) == 1)
		list_add(l, inet_ntop(family, &bytes, text, sizeof(text)));
}

void domain_dns_want(struct domain_dns *d, const char *address)
{
	address_add(&d->wanted, address);
}

void domain_dns_drop(struct domain_dns *d, const char *address)
{
	address_add(&d->dropped, address);
}

/* Adds each different line that the child prints. False, and adds none, if it fails. */
static bool lines_read(int (*work)(const void *arg), const void *arg, uint64_t timeout_ms,
		       struct domain_dns_list *lines)
{
	struct run r = run_function(work, arg, (unsigned int)timeout_ms);
	char *rest = r.failure[0] == '\0' ? r.output : NULL;

	for (const char *line; (line = strsep(&rest, "\n")) != NULL;)
		if (line[0] != '\0')
			list_add(lines, line);
	free(r.output);
	return r.failure[0] == '\0';
}

/* ---- the name ---- */

/* Returns the setting's value, which the caller frees; NULL if testparm has failed */
static char *setting_read(const struct domain_dns *d, const char *name)
{
	const char *const argv[] = { "testparm",
				     "--suppress-prompt",
				     "--skip-logic-checks",
				     "--parameter-name",
				     name,
				     d->config != NULL ? d->config : SMB_CONF_PATH,
				     NULL };
	struct domain_dns_list lines = { NULL, 0 };
	char *value = NULL;

	if (lines_read(run_exec, argv, d->timeout_ms, &lines))
		value = text_copy(lines.n > 0 ? lines.of[0] : "");
	list_clear(&lines);
	return value;
}

/* Samba's lp_dns_hostname(). A name without a domain has no zone, and net does not register it. */
static void host_set(struct domain_dns *d, const char *dns_hostname, const char *name,
		     const char *realm)
{
	const bool is_set = dns_hostname != NULL && dns_hostname[0] != '\0';

	if (is_set && strchr(dns_hostname, '.') == NULL)
		return;
	d->host = is_set ? text_copy(dns_hostname) : text_format("%s.%s", name, realm);
	for (char *c = d->host; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
}

/* Samba's lp_find_security() */
static bool is_member(const struct domain_dns *d, const char *security)
{
	char *role = strcasecmp(security, "auto") == 0 ? setting_read(d, "server role") : NULL;
	bool is_so = strcasecmp(security, "ads") == 0 ||
		     (role != NULL && strcasecmp(role, "member server") == 0);

	free(role);
	return is_so;
}

/* Without clustering, net would use this node's own machine account and registry, and the name would be its own */
static bool is_clustered(const struct domain_dns *d)
{
	char *value = setting_read(d, "clustering");
	const bool is_so = value != NULL && strcasecmp(value, "yes") == 0;

	free(value);
	return is_so;
}

/* Sets d->host, or else d->state */
static void host_find(struct domain_dns *d)
{
	char *security, *name = NULL, *realm = NULL, *dns_hostname = NULL;

	if (d->name != NULL && d->realm != NULL) {
		host_set(d, d->dns_hostname, d->name, d->realm);
		return;
	}
	security = setting_read(d, "security");
	if (security != NULL && !is_member(d, security))
		d->state = DOMAIN_DNS_NO_MEMBER;
	else if (security != NULL && is_clustered(d) &&
		 (realm = setting_read(d, "realm")) != NULL &&
		 (name = setting_read(d, "netbios name")) != NULL) {
		dns_hostname = setting_read(d, "dns hostname"); /* unknown before Samba 4.21 */
		host_set(d, dns_hostname, name, realm);
	}
	free(dns_hostname);
	free(realm);
	free(name);
	free(security);
}

static const char *zone_of(const struct domain_dns *d)
{
	return strchr(d->host, '.') + 1;
}

/* ---- the comparison ---- */

static void differences_clear(struct domain_dns *d)
{
	list_clear(&d->missing);
	list_clear(&d->stale);
	list_clear(&d->foreign);
	d->has_other_types = false;
}

static void records_compare(struct domain_dns *d, const struct domain_dns_list *records)
{
	differences_clear(d);
	for (size_t i = 0; i < d->wanted.n; i++)
		if (!list_has(records, d->wanted.of[i]))
			list_add(&d->missing, d->wanted.of[i]);
	for (size_t i = 0; i < records->n; i++) {
		const char *record = records->of[i];

		if (strcmp(record, DNS_OTHER_TYPE) == 0)
			d->has_other_types = true;
		else if (!list_has(&d->wanted, record))
			list_add(list_has(&d->dropped, record) ? &d->stale : &d->foreign, record);
	}
	d->state = d->missing.n + d->stale.n > 0 ? DOMAIN_DNS_DIFFERS : DOMAIN_DNS_SAME;
}

/* Whether the answer is that of the zone's wildcard, and so the name has no records of its own */
static bool is_wildcard(const struct domain_dns *d, const char *server,
			const struct domain_dns_list *records)
{
	char *name = text_format("*.%s", zone_of(d));
	struct domain_dns_list wild = { NULL, 0 };
	bool is_equal;

	(void)lines_read(dns_records_print, &(struct dns_question){ server, name }, SERVER_MS,
			 &wild);
	is_equal = wild.n == records->n;
	for (size_t i = 0; is_equal && i < wild.n; i++)
		is_equal = list_has(records, wild.of[i]);
	list_clear(&wild);
	free(name);
	return is_equal;
}

static void server_compare(struct domain_dns *d, const char *server)
{
	struct domain_dns_list records = { NULL, 0 };

	if (!lines_read(dns_records_print, &(struct dns_question){ server, d->host }, SERVER_MS,
			&records))
		return;
	records_compare(d, &records);
	if (d->foreign.n > 0 && !d->has_other_types && is_wildcard(d, server, &records)) {
		list_clear(&records);
		records_compare(d, &records);
	}
	list_clear(&records);
}

/* Asks one server after the other, until the state is at least `enough` */
static void servers_compare(struct domain_dns *d, enum domain_dns_state enough)
{
	uint64_t deadline_ms = monotonic_ms() + d->timeout_ms;
	struct domain_dns_list servers = { NULL, 0 };

	differences_clear(d);
	d->state = DOMAIN_DNS_UNKNOWN;
	(void)lines_read(dns_servers_print, zone_of(d), d->timeout_ms, &servers);
	for (size_t i = 0; i < servers.n && d->state < enough && monotonic_ms() < deadline_ms; i++)
		server_compare(d, servers.of[i]);
	list_clear(&servers);
}

/* ---- the change ---- */

/* The words of the command that makes the change; the caller's to clear */
static struct domain_dns_list command_words(const struct domain_dns *d, bool is_printed)
{
	struct domain_dns_list words = { NULL, 0 };
	const char *const begin[] = { "net", "ads", "dns",
				      d->wanted.n + d->foreign.n > 0 ? "register" : "unregister",
				      d->host };

	for (size_t i = 0; i < sizeof(begin) / sizeof(begin[0]); i++)
		list_add(&words, begin[i]);
	for (size_t i = 0; i < d->wanted.n; i++)
		list_add(&words, d->wanted.of[i]);
	for (size_t i = 0; i < d->foreign.n; i++)
		list_add(&words, d->foreign.of[i]);
	list_add(&words, "--force");
	if (d->config != NULL && strcmp(d->config, SMB_CONF_PATH) != 0 &&
	    !(is_printed && d->is_config_temporary))
		text_list_add(&words.of, &words.n, "--configfile=%s", d->config);
	list_add(&words, "-P");
	return words;
}

static char *command_text(const struct domain_dns *d)
{
	struct domain_dns_list words = command_words(d, true);
	char *text;

	for (size_t i = 0; i < words.n; i++) {
		text = migrate_quote(words.of[i]);
		free(words.of[i]);
		words.of[i] = text;
	}
	text = text_list_join(words.of, words.n, " ");
	list_clear(&words);
	return text;
}

bool domain_dns_register(const struct domain_dns *d)
{
	struct domain_dns_list words = command_words(d, false);
	const char **argv = allocated(calloc(words.n + 1, sizeof(*argv)));
	struct run r;

	memcpy(argv, words.of, words.n * sizeof(*argv));
	r = run_function(run_exec, argv, d->timeout_ms);
	free(r.output);
	free(argv);
	list_clear(&words);
	return r.failure[0] == '\0';
}

/* ---- the result, in words ---- */

static char *change_text(const struct domain_dns *d)
{
	char *missing = text_list_join(d->missing.of, d->missing.n, ", "),
	     *stale = text_list_join(d->stale.of, d->stale.n, ", "), *text;

	if (d->stale.n == 0)
		text = text_format("add %s to %s in DNS", missing, d->host);
	else if (d->missing.n == 0)
		text = text_format("remove %s from %s in DNS", stale, d->host);
	else
		text = text_format("replace %s by %s for %s in DNS", stale, missing, d->host);
	free(stale);
	free(missing);
	return text;
}

static char *sentence_text(const struct domain_dns *d, bool was_tried)
{
	char *foreign, *text;

	if (d->host == NULL)
		return text_format(
		    "%sUpdate DNS, so that the cluster's name has exactly the service addresses.",
		    d->state == DOMAIN_DNS_NO_MEMBER
			? ""
			: "Samba's configuration cannot be read on this node, lacks 'clustering = "
			  "yes', or its 'dns hostname' has no domain. ");
	if (d->state == DOMAIN_DNS_UNKNOWN)
		return text_format("No name server of %s has answered. To replace all records of "
				   "%s by the service addresses, run: %s",
				   zone_of(d), d->host, d->command);
	if (d->state == DOMAIN_DNS_DIFFERS && d->has_other_types)
		return text_format("Use the name server's own tools to %s: the name has other "
				   "records too, which net would delete.",
				   d->change);
	if (d->state == DOMAIN_DNS_DIFFERS && was_tried)
		return text_format("The machine account could not %s. Run this, if need be with "
				   "-U Administrator in place of -P: %s",
				   d->change, d->command);
	if (d->state == DOMAIN_DNS_DIFFERS)
		return text_format("To %s, run: %s", d->change, d->command);
	foreign = text_list_join(d->foreign.of, d->foreign.n, ", ");
	text = text_format("In DNS, %s has %s%s%s.%s", d->host,
			   d->wanted.n > 0 ? "all service addresses" : "no service address",
			   d->foreign.n == 0 ? ""
			   : d->wanted.n > 0 ? ", and also "
					     : ", but ",
			   foreign,
			   d->is_unowned
			       ? " It may expire, because the registry's '" DOMAIN_DNS_SETTING
				 "' could not be set to that name."
			       : "");
	free(foreign);
	return text;
}

static void words_clear(struct domain_dns *d)
{
	free(d->change);
	free(d->command);
	free(d->sentence);
	d->change = d->command = d->sentence = NULL;
}

static enum domain_dns_state result_describe(struct domain_dns *d, bool was_tried)
{
	words_clear(d);
	if (d->state == DOMAIN_DNS_DIFFERS)
		d->change = change_text(d);
	if (d->host != NULL && d->state != DOMAIN_DNS_SAME && !d->has_other_types)
		d->command = command_text(d);
	d->sentence = sentence_text(d, was_tried);
	return d->state;
}

enum domain_dns_state domain_dns_compare(struct domain_dns *d)
{
	d->state = DOMAIN_DNS_UNKNOWN;
	if (d->host == NULL)
		host_find(d);
	if (d->host != NULL)
		servers_compare(d, DOMAIN_DNS_DIFFERS);
	return result_describe(d, false);
}

enum domain_dns_state domain_dns_update(struct domain_dns *d)
{
	if (domain_dns_compare(d) != DOMAIN_DNS_DIFFERS || d->has_other_types)
		return d->state;
	(void)domain_dns_register(d); /* only the next comparison shows whether it has worked */
	servers_compare(d, DOMAIN_DNS_SAME);
	d->is_unowned = d->state == DOMAIN_DNS_SAME && d->wanted.n > 0 && !domain_dns_adopt(d);
	return result_describe(d, true);
}

void domain_dns_end(struct domain_dns *d)
{
	words_clear(d);
	differences_clear(d);
	list_clear(&d->wanted);
	list_clear(&d->dropped);
	free(d->host);
	d->host = NULL;
}
