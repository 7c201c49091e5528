/* SPDX-License-Identifier: GPL-3.0-or-later */
/* dns.c: the service addresses under the cluster's name, in the DNS of its domain */
#include "config.h"
#include "setup.h"

#include "tools/common/name.h"

static void addresses_want(struct setup *s)
{
	s->dns.config = local_cluster_conf();
	s->dns.is_config_temporary = true;
	s->dns.name = s->name;
	s->dns.realm = s->dns_realm = text_copy(domain_realm(s));
	s->dns.dns_hostname = s->dns_hostname =
	    text_copy(s->takeover.keeps_account ? smb_conf_text(&s->old.conf, 0, "dns hostname", "")
						: registry_setting(s, "dns hostname", ""));
	s->dns.timeout_ms = DOMAIN_DNS_MS;
	for (size_t i = 0; i < s->cib->n_primitives; i++) {
		const struct cib_primitive *p = &s->cib->primitives[i];

		if (cib_is_address(p) && !p->is_stopped &&
		    (s->owned.is_own[i] || s->owned.is_tied[i]) &&
		    cib_param(p, cib_address_param(p)).text != NULL)
			domain_dns_want(&s->dns, cib_param(p, cib_address_param(p)).text);
	}
	for (size_t i = 0; i < s->new_addresses.n; i++)
		domain_dns_want(&s->dns, s->new_addresses.of[i].text);
}

static bool is_first_join(const struct setup *s)
{
	return (s->realm != NULL || s->takeover.is_member) &&
	       (domain_of_registry(s) == NULL || unfinished_is_continued(s));
}

/* Whether the name has only dynamic records of service addresses, which nobody renews: an earlier release has
 * registered it, or a run that was interrupted */
static bool is_orphan(const struct setup *s)
{
	struct domain_dns_stamps stamps;

	return s->is_cotdb_active && s->dns.wanted.n > 0 && s->dns.foreign.n == 0 &&
	       !s->dns.has_other_types &&
	       !name_equal(registry_setting(s, DOMAIN_DNS_SETTING, ""), s->dns.host) &&
	       domain_dns_stamps_read(&s->dns, &stamps) && stamps.has_dynamic && !stamps.has_static;
}

/* If the first join finds only foreign addresses under the name, they are those of the server whose account the cluster
 * takes, and would send clients there. Any others are the admin's. */
void dns_compare(struct setup *s)
{
	if (domain_realm(s) == NULL || s->workgroup == NULL)
		return;
	addresses_want(s);
	(void)domain_dns_compare(&s->dns);
	if (is_first_join(s) && s->dns.foreign.n > 0 && s->dns.missing.n == s->dns.wanted.n) {
		for (size_t i = 0; i < s->dns.foreign.n; i++)
			domain_dns_drop(&s->dns, s->dns.foreign.of[i]);
		(void)domain_dns_compare(&s->dns);
	}
	for (size_t i = 0; i < s->dns.foreign.n; i++)
		texts_add(&s->kept, "DNS: %s also has the address %s", s->dns.host,
			  s->dns.foreign.of[i]);
	if (s->dns.state == DOMAIN_DNS_DIFFERS)
		texts_add(&s->plan, "%s", s->dns.change);
	else if (s->dns.state != DOMAIN_DNS_SAME)
		texts_add(&s->notes, "%s", s->dns.sentence);
	else if ((s->adopts_dns_name = is_orphan(s)))
		texts_add(&s->plan, "renew %s in DNS from now on", s->dns.host);
}

/* Users can work without the DNS records, so a failure only leaves the command to the admin */
void dns_update(struct setup *s)
{
	if (s->adopts_dns_name && !domain_dns_adopt(&s->dns))
		texts_add(&s->notes,
			  "%s may expire in DNS, because the registry could not be changed; run "
			  "cotdb setup again",
			  s->dns.host);
	if (s->dns.state != DOMAIN_DNS_DIFFERS)
		return;
	if (domain_dns_update(&s->dns) == DOMAIN_DNS_SAME)
		report_step(s, "%s", s->dns.sentence);
	else
		texts_add(&s->notes, "%s", s->dns.sentence);
}
