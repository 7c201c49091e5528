/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * domain_dns_owner.c: whose the server's name is, and how old its records are; see domain_dns.h.
 *
 * A record from a dynamic update has a time stamp, and a zone with scavenging deletes it unless it is renewed, by
 * default after 14 days. An admin's static record has none. Only the directory shows that ([MS-DNSP] 2.3.2.2), not
 * DNS.
 */
#include "config.h"
#include "domain_dns.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include "lib/samba/smb_conf.h"
#include "run.h"
#include "text_list.h"

#define HOURS_1601_TO_1970 3234576
#define OLD_HOURS	   24

/* Runs net with up to five words. The caller frees the output. */
static struct run net_run(const struct domain_dns *d, const char *const words[5])
{
	const char *const argv[] = { "env",
				     "LC_ALL=C",
				     "net",
				     "--configfile",
				     d->config != NULL ? d->config : SMB_CONF_PATH,
				     words[0],
				     words[1],
				     words[2],
				     words[3],
				     words[4],
				     NULL };

	return run_function(run_exec, argv, d->timeout_ms);
}

/* The registry is read with net, because smb.conf may not include it */
bool domain_dns_is_ours(const struct domain_dns *d)
{
	struct run r = net_run(
	    d, (const char *const[5]){ "conf", "getparm", "global", DOMAIN_DNS_SETTING, NULL });
	char *line = text_format("%s\n", d->host);
	const bool is_ours = r.failure[0] == '\0' && strcasecmp(r.output, line) == 0;

	free(line);
	free(r.output);
	return is_ours;
}

bool domain_dns_adopt(const struct domain_dns *d)
{
	struct run r;

	if (domain_dns_is_ours(d))
		return true;
	r = net_run(
	    d, (const char *const[5]){ "conf", "setparm", "global", DOMAIN_DNS_SETTING, d->host });
	free(r.output);
	return r.failure[0] == '\0';
}

/* "DC=ad,DC=example,DC=com"; the caller frees it */
static char *domain_dn(const char *realm)
{
	char *dn = text_copy("");

	for (size_t len; *realm != '\0'; realm += len + (realm[len] == '.')) {
		char *before = dn;

		len = strcspn(realm, ".");
		dn = text_format("%s%sDC=%.*s", before, before[0] != '\0' ? "," : "", (int)len,
				 realm);
		free(before);
	}
	return dn;
}

/* net prints each record in hexadecimal. The type is at byte 2, and the stamp at byte 20, in hours and little endian. A
 * name that is deleted keeps a record of type 0. */
static void stamps_take(char *text, struct domain_dns_stamps *s)
{
	static const char key[] = "dnsRecord: ";
	const int64_t now_hours = time(NULL) / 3600 + HOURS_1601_TO_1970;

	for (char *line; (line = strsep(&text, "\n")) != NULL;) {
		char *hex = line + strlen(key);
		uint32_t hours;

		if (strncmp(line, key, strlen(key)) != 0 || strlen(hex) < 2 * 24 ||
		    strncmp(hex + 2 * 2, "0000", 4) == 0)
			continue;
		hex[2 * 24] = '\0';
		hours = __builtin_bswap32((uint32_t)strtoul(hex + 2 * 20, NULL, 16));
		s->has_static |= hours == 0;
		s->has_dynamic |= hours != 0;
		s->has_old |= hours != 0 && now_hours - hours >= OLD_HOURS;
	}
}

/* 1: the name is in that partition; 0: it is not; -1: the directory has not answered */
static int partition_search(const struct domain_dns *d, const char *partition, const char *realm,
			    struct domain_dns_stamps *s)
{
	const int label = (int)strcspn(d->host, ".");
	char *root = domain_dn(realm);
	char *dn = text_format("DC=%.*s,DC=%s,CN=MicrosoftDNS,%s,%s", label, d->host,
			       d->host + label + 1, partition, root);
	struct run r = net_run(d, (const char *const[5]){ "ads", "dn", dn, "dnsRecord", "-P" });
	int found = -1;

	if (r.failure[0] == '\0') {
		found = strstr(r.output, "dnsRecord: ") != NULL;
		stamps_take(r.output, s);
	} else if (strstr(r.errors, "search failed: ") != NULL &&
		   (strstr(r.errors, "No such object") != NULL ||
		    strstr(r.errors, "Referral") != NULL)) {
		found = 0;
	}
	free(r.output);
	free(dn);
	free(root);
	return found;
}

/* A zone is in one of three partitions ([MS-DNSP] 3.1.3). The forest's is below this domain or one above it. */
bool domain_dns_stamps_read(const struct domain_dns *d, struct domain_dns_stamps *s)
{
	int found;

	*s = (struct domain_dns_stamps){ .has_static = false };
	found = partition_search(d, "DC=DomainDnsZones", d->realm, s);
	if (found == 0)
		found = partition_search(d, "CN=System", d->realm, s);
	for (const char *realm = d->realm; found == 0 && strchr(realm, '.') != NULL;
	     realm = strchr(realm, '.') + 1)
		found = partition_search(d, "DC=ForestDnsZones", realm, s);
	return found >= 0;
}
