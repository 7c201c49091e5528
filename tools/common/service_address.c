/* SPDX-License-Identifier: GPL-3.0-or-later */
/* service_address.c: reads addresses and their ranges, and finds their subnet (service_address.h) */
#include "config.h"
#include "service_address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <ifaddrs.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/text.h"

#define WORD_SIZE (2 * INET6_ADDRSTRLEN + 8)

__attribute__((format(printf, 2, 3))) static bool refuse(char *error, const char *format, ...)
{
	va_list args;

	va_start(args, format);
	(void)vsnprintf(error, SERVICE_ADDRESS_ERROR_SIZE, format, args);
	va_end(args);
	text_end(error);
	return false;
}

static unsigned int bits_of(const struct service_address *a)
{
	return a->family == AF_INET ? 32 : 128;
}

static bool bit_at(const uint8_t *bytes, unsigned int i)
{
	return (bytes[i / 8] >> (7 - i % 8) & 1) != 0;
}

/* ---- as typed ---- */

static bool address_read(struct service_address *a, const char *text)
{
	*a = (struct service_address){ .family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET };
	return inet_pton(a->family, text, a->bytes) == 1 &&
	       inet_ntop(a->family, a->bytes, a->text, sizeof(a->text)) != NULL;
}

bool service_address_is(const struct service_address *a, const char *text)
{
	struct service_address b;

	return text != NULL && address_read(&b, text) && strcmp(a->text, b.text) == 0;
}

static bool number_read(const char *text, int base, unsigned int most, unsigned int *n)
{
	size_t len = strspn(text, base == 10 ? "0123456789" : "0123456789abcdefABCDEF");

	if (len == 0 || len > 4 || text[len] != '\0')
		return false;
	*n = (unsigned int)strtoul(text, NULL, base);
	return *n <= most;
}

static bool last_read(const struct service_address *first, const char *text,
		      struct service_address *last)
{
	bool is_ipv4 = first->family == AF_INET;
	unsigned int n;

	if (!number_read(text, is_ipv4 ? 10 : 16, is_ipv4 ? UINT8_MAX : UINT16_MAX, &n))
		return address_read(last, text) && last->family == first->family;
	*last = *first;
	last->bytes[is_ipv4 ? 3 : 15] = (uint8_t)n;
	if (!is_ipv4)
		last->bytes[14] = (uint8_t)(n >> 8);
	return true;
}

static void address_increment(struct service_address *a)
{
	for (unsigned int i = bits_of(a) / 8; i > 0; i--)
		if (++a->bytes[i - 1] != 0)
			break;
	(void)inet_ntop(a->family, a->bytes, a->text, sizeof(a->text));
}

/* Whether the address is not unspecified, loopback, multicast, reserved, or an IPv6 address that needs a scope or
 * stands for an IPv4 one */
static bool is_for_servers(const struct service_address *a)
{
	const uint8_t *b = a->bytes;

	if (a->family == AF_INET)
		return b[0] != 0 && b[0] != 127 && b[0] < 224;
	return b[0] != 0 && b[0] != 0xff && !(b[0] == 0xfe && (b[1] & 0xc0) == 0x80);
}

static bool address_append(struct service_addresses *all, const struct service_address *a,
			   char *error)
{
	if (!is_for_servers(a))
		return refuse(error,
			      "%s is a loopback, link-local, multicast or reserved address; "
			      "choose one that clients can reach",
			      a->text);
	for (size_t i = 0; i < all->n; i++)
		if (strcmp(all->of[i].text, a->text) == 0)
			return refuse(error, "%s is given twice", a->text);
	if (all->n == SERVICE_ADDRESSES_MAX)
		return refuse(error, "too many addresses: the limit is %d at a time",
			      SERVICE_ADDRESSES_MAX);
	all->of[all->n++] = *a;
	return true;
}

/* Cuts the text at that character. Returns the rest, or NULL. */
static char *cut_at(char *text, char c)
{
	char *at = strchr(text, c);

	if (at != NULL)
		*at++ = '\0';
	return at;
}

static bool range_parse(struct service_addresses *all, const char *typed, size_t len, char *error)
{
	int shown = (int)(len < WORD_SIZE ? len : WORD_SIZE - 1);
	struct service_address a, last;
	char word[WORD_SIZE], *prefix, *end;

	memcpy(word, typed, (size_t)shown);
	word[shown] = '\0';
	prefix = cut_at(word, '/');
	end = cut_at(word, '-');
	if (len >= WORD_SIZE || !address_read(&a, word) ||
	    !last_read(&a, end != NULL ? end : word, &last))
		return refuse(error,
			      "'%.*s' is not an IP address or a range; write it like 192.0.2.11, "
			      "192.0.2.11/24 or 192.0.2.11-13/24",
			      shown, typed);
	if (prefix != NULL && (!number_read(prefix, 10, bits_of(&a), &a.prefix) || a.prefix == 0))
		return refuse(error, "'%.*s': the prefix length must be a number from 1 to %u",
			      shown, typed, bits_of(&a));
	if (memcmp(a.bytes, last.bytes, sizeof(a.bytes)) > 0)
		return refuse(error, "'%.*s': the range ends before it begins", shown, typed);
	for (; address_append(all, &a, error); address_increment(&a))
		if (memcmp(a.bytes, last.bytes, sizeof(a.bytes)) == 0)
			return true;
	return false;
}

bool service_addresses_parse(struct service_addresses *all, const char *word,
			     char error[SERVICE_ADDRESS_ERROR_SIZE])
{
	for (;;) {
		size_t len = strcspn(word, ",");

		if (!range_parse(all, word, len, error))
			return false;
		if (word[len] == '\0')
			return true;
		word += len + 1;
	}
}

/* ---- this node's subnets ---- */

static const uint8_t *bytes_of(const struct sockaddr *s, int family)
{
	return (const uint8_t *)s + (family == AF_INET ? offsetof(struct sockaddr_in, sin_addr)
						       : offsetof(struct sockaddr_in6, sin6_addr));
}

/* The subnet of one of this node's addresses; false: it is of no use to clients. "eth0:1" is a label on eth0. */
static bool subnet_read(const struct ifaddrs *i, int family, struct service_address *net)
{
	if (i->ifa_addr == NULL || i->ifa_netmask == NULL || i->ifa_addr->sa_family != family ||
	    (i->ifa_flags & IFF_LOOPBACK) != 0)
		return false;
	*net = (struct service_address){ .family = family };
	while (net->prefix < bits_of(net) && bit_at(bytes_of(i->ifa_netmask, family), net->prefix))
		net->prefix++;
	for (unsigned int k = 0; k < bits_of(net) / 8; k++)
		net->bytes[k] =
		    bytes_of(i->ifa_addr, family)[k] & bytes_of(i->ifa_netmask, family)[k];
	(void)inet_ntop(family, net->bytes, net->text, sizeof(net->text));
	(void)snprintf(net->nic, sizeof(net->nic), "%.*s", (int)strcspn(i->ifa_name, ":"),
		       i->ifa_name);
	return net->prefix > 0 && is_for_servers(net);
}

static bool subnet_has(const struct service_address *net, const struct service_address *a)
{
	for (unsigned int i = 0; i < net->prefix; i++)
		if (bit_at(net->bytes, i) != bit_at(a->bytes, i))
			return false;
	return true;
}

struct subnets {
	struct service_address best; /* the smallest that has the address; prefix 0: none */
	char rival[IF_NAMESIZE];     /* another interface with that subnet */
	char list[160];		     /* all subnets, as far as they fit */
};

static void subnet_note(struct subnets *s, const struct service_address *net,
			const struct service_address *a, const char *nic)
{
	size_t len = strlen(s->list);
	char one[100];

	(void)snprintf(one, sizeof(one), "%s/%u on %s", net->text, net->prefix, net->nic);
	if (strstr(s->list, one) == NULL && len + strlen(one) + 2 < sizeof(s->list))
		(void)stpcpy(stpcpy(s->list + len, len > 0 ? ", " : ""), one);
	if (!subnet_has(net, a) || (nic != NULL && strcmp(nic, net->nic) != 0))
		return;
	if (net->prefix > s->best.prefix) {
		s->best = *net;
		s->rival[0] = '\0';
	} else if (net->prefix == s->best.prefix && strcmp(net->nic, s->best.nic) != 0) {
		memcpy(s->rival, net->nic, sizeof(s->rival));
	}
}

/* A subnet's first address, and in IPv4 its last, are not host addresses, unless it has only two
 * (RFC 3021, RFC 6164) */
static bool is_host(const struct service_address *a)
{
	unsigned int ones = 0, bits = bits_of(a) - a->prefix;

	for (unsigned int i = a->prefix; i < bits_of(a); i++)
		ones += bit_at(a->bytes, i);
	return bits < 2 || (ones > 0 && (ones < bits || a->family == AF_INET6));
}

bool service_address_place(struct service_address *a, const char *nic,
			   char error[SERVICE_ADDRESS_ERROR_SIZE])
{
	struct subnets s = { .list = "" };
	struct service_address net;
	struct ifaddrs *all;

	if (nic != NULL &&
	    (strlen(nic) >= IF_NAMESIZE || strchr(nic, ':') != NULL || if_nametoindex(nic) == 0))
		return refuse(error, "this node has no interface '%.64s'; see ip link", nic);
	if (getifaddrs(&all) != 0)
		return refuse(error, "cannot list this node's addresses: %s", strerror(errno));
	for (const struct ifaddrs *i = all; i != NULL; i = i->ifa_next)
		if (subnet_read(i, a->family, &net))
			subnet_note(&s, &net, a, nic);
	freeifaddrs(all);
	if (s.best.prefix == 0 && (nic == NULL || a->prefix == 0))
		return refuse(error,
			      "%s is outside every subnet of %s (this node has %s); correct it, or "
			      "give both its prefix length and --interface",
			      a->text, nic != NULL ? nic : "this node",
			      s.list[0] != '\0' ? s.list : "none of that family");
	if (s.rival[0] != '\0')
		return refuse(error,
			      "both %s and %s have the subnet of %s; choose with --interface",
			      s.best.nic, s.rival, a->text);
	if (nic == NULL && a->prefix != 0 && a->prefix != s.best.prefix)
		return refuse(error,
			      "%s/%u does not match the subnet %s/%u of %s; leave out the prefix "
			      "length, or confirm it with --interface",
			      a->text, a->prefix, s.best.text, s.best.prefix, s.best.nic);
	if (a->prefix == 0)
		a->prefix = s.best.prefix;
	(void)snprintf(a->nic, sizeof(a->nic), "%s", nic != NULL ? nic : s.best.nic);
	return is_host(a) ||
	       refuse(error, "%s/%u is its subnet's network or broadcast address; choose another",
		      a->text, a->prefix);
}
