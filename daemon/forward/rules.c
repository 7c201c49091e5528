/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * rules.c: two tables of nftables. doc/design/kept-connections.md follows a packet through them.
 *
 * Both have the flag `owner` (Linux 5.12): no other process can change them, `nft flush ruleset` skips them, and the
 * kernel removes them with our netlink socket. Their name has our pid, because a predecessor's may still be there. Each
 * block repeats the flag, since the kernel refuses to change it.
 */
#include "config.h"
#include "forward.h"

#include <glib.h>
#include <nftables/libnftables.h>
#include <stdio.h>
#include <sys/socket.h>
#include <unistd.h>

/* Between two hooks, a packet's priority says which service address it was for. Nothing else reads that on the way in. */
#define TAG_MAJOR    0xc07dU
#define KEY_SIZE     160
#define ERROR_PREFIX "nftables: "

/* What differs between IPv4 and IPv6. In the rules below, {name} stands for a member. */
struct family {
	const char *ip;	   /* nft's name of the protocol; the names of the sets end with it */
	const char *type;  /* of an address */
	const char *error; /* matches the ICMP error that reports a smaller MTU */
	const char *quote; /* the connection, in the packet that such an error quotes */
	const char *ttl;   /* nft's name of the hop limit */
	const char *ack;   /* the largest length of a segment without data */
};

static const struct family families[] = {
	{ "ip", "ipv4_addr", "icmp type destination-unreachable",
	  "@th,192,32 . @th,240,16 . @th,160,32 . @th,224,16", "ttl", "80" },
	{ "ip6", "ipv6_addr", "icmpv6 type packet-too-big",
	  "@th,256,128 . @th,400,16 . @th,128,128 . @th,384,16", "hoplimit", "60" },
};

#define KEY	 "{ip} saddr . tcp sport . {ip} daddr . tcp dport"
#define PASSES	 "meta pkttype host {ip} {ttl} > 0"
#define KEY_TYPE "type {type} . inet_service . {type} . inet_service"

/* The first rule of each base chain of inet lets nearly all packets pass, as cheaply as it can */
static const char tables[] =
    "table netdev {table} { flags owner; chain forward {}; }\n"
    "table inet {table} { flags owner;\n"
    "set ports { type inet_service; elements = { 445 }; }\n"
    "chain divert { type filter hook prerouting priority 500; fib daddr type local accept; }\n"
    "chain restore { type filter hook input priority -500; meta priority 0 accept; }\n"
    "chain spare { type filter hook output priority -500; tcp flags & rst == 0 accept; }\n"
    "}\n";

/* A SYN is never forwarded. If it has the ports of a known connection, the client has lost that one, and what follows
 * belongs to the new one. `fwd` lowers the hop limit without checking it (nft_fwd_neigh_eval() of Linux), and two nodes
 * may briefly disagree. */
static const char forwarding[] =
    "table netdev {table} { flags owner;\n"
    "set known_{ip} { " KEY_TYPE "; }\n" /* Linux 6.1 cannot search a map as a set */
    "map others_{ip} { " KEY_TYPE " : {type}; }\n"
    "map errors_{ip} { typeof {quote} : {ip} daddr; }\n"
    "set reused_{ip} { " KEY_TYPE "; flags dynamic, timeout; timeout 10s; }\n"
    "chain forward_{ip} {\n"
    "tcp flags & syn == syn update @reused_{ip} { " KEY " }\n"
    "tcp flags & syn == 0 " KEY " != @reused_{ip} fwd {ip} to " KEY
    " map @others_{ip} device meta iif\n"
    "}\n"
    "chain forward {\n" KEY " @known_{ip} " PASSES " goto forward_{ip}\n"
    "meta protocol {ip} meta l4proto tcp accept\n"
    "{error} " PASSES " fwd {ip} to {quote} map @errors_{ip} device meta iif\n"
    "}\n"
    "}\n";

/*
 * Only routing sees this node's own address in a diverted packet; connection tracking and firewalls come before and
 * after these chains. Its port is changed too, or early demultiplexing could take it for the same client's connection to
 * that address (tcp_v4_early_demux() of Linux).
 */
static const char accepting[] =
    "table inet {table} { flags owner;\n"
    "set own_{ip} { " KEY_TYPE "; }\n"
    "set errors_{ip} { typeof {quote}; }\n"
    "set held_{ip} { " KEY_TYPE "; counter; }\n"
    "set unsettled_{ip} { type {type}; }\n"
    "map fixed_{ip} { type {type} : {type}; }\n"
    "map tags_{ip} { type {type} : classid; }\n"
    "map addresses_{ip} { type classid : {type}; }\n"
    "chain divert_{ip} {\n"
    "meta priority set {ip} daddr map @tags_{ip} {ip} daddr set {ip} daddr map @fixed_{ip} "
    "tcp dport set tcp dport ^ 0xffff\n"
    "}\n"
    "chain divert {\n" KEY " @own_{ip} tcp flags & syn == 0 goto divert_{ip}\n"
    "{error} {quote} @errors_{ip} goto divert_{ip}\n"
    "}\n"
    "chain restore {\n"
    "{ip} daddr set meta priority map @addresses_{ip} meta priority set 0 "
    "tcp dport set tcp dport ^ 0xffff\n"
    "}\n"
    "chain spare { {ip} saddr @unsettled_{ip} tcp sport @ports drop; }\n"
    "}\n";

/* Added at the first hold, so that packets need not pass it before. It also holds if the address comes back.
 * An element counts each packet that is looked up, so the length is tested first. */
static const char holding[] = "table inet {table} { flags owner; chain hold_{ip} {\n"
			      "type filter hook prerouting priority 499;\n"
			      "{ip} length > {ack} " KEY " @held_{ip} drop\n"
			      "}; }\n";

static const char no_places[] = "flush set inet {table} unsettled_{ip}\n"
				"flush map inet {table} fixed_{ip}\n"
				"flush map inet {table} tags_{ip}\n"
				"flush map inet {table} addresses_{ip}\n";

static struct nft_ctx *nft;
static char table[32];
static bool has_holding;
static GString *script;		 /* of the next commit */
static GHashTable *hooked;	 /* the indexes of the interfaces that have a chain */
static GHashTable *watched;	 /* the members of the set `ports` */
static GHashTable *unused_holds; /* the keys of the held connections that have sent no request */

static const char *family_name(const struct ctdb_address *a)
{
	return families[a->family == AF_INET6].ip;
}

static void script_expand(const char *text, const struct family *f)
{
	const char *const words[][2] = { { "{table}", table },	  { "{ip}", f->ip },
					 { "{type}", f->type },	  { "{error}", f->error },
					 { "{quote}", f->quote }, { "{ack}", f->ack },
					 { "{ttl}", f->ttl } };

	while (*text != '\0') {
		size_t i = 0;

		while (i < G_N_ELEMENTS(words) && !g_str_has_prefix(text, words[i][0]))
			i++;
		if (i == G_N_ELEMENTS(words)) {
			g_string_append_c(script, *text++);
			continue;
		}
		g_string_append(script, words[i][1]);
		text += strlen(words[i][0]);
	}
}

static void script_expand_both(const char *text)
{
	for (size_t i = 0; i < G_N_ELEMENTS(families); i++)
		script_expand(text, &families[i]);
}

bool rules_commit(char error[FORWARD_ERROR_SIZE])
{
	bool is_done = script->len == 0 || nft_run_cmd_from_buffer(nft, script->str) == 0;
	const char *said = nft_ctx_get_error_buffer(nft);
	const char *prefix = said != NULL ? strstr(said, "Error: ") : NULL;

	g_string_truncate(script, 0);
	if (is_done)
		return true;
	said = prefix != NULL ? prefix + strlen("Error: ") : "unknown error";
	(void)snprintf(error, FORWARD_ERROR_SIZE, ERROR_PREFIX "%.*s", (int)strcspn(said, "\n"),
		       said);
	return false;
}

/* Names the culprit. libnftables reports the kernel's errors with one of these phrases (seen in 1.0.6); any other error is its own. */
static bool tables_commit(char error[FORWARD_ERROR_SIZE])
{
	char said[FORWARD_ERROR_SIZE];
	bool is_kernels;

	if (rules_commit(said))
		return true;
	is_kernels = strstr(said, "Could not process rule") != NULL ||
		     strstr(said, "initialization failed") != NULL;
	(void)snprintf(error, FORWARD_ERROR_SIZE, "%s (%.90s)",
		       is_kernels ? "the kernel refuses our rules, which need Linux 5.12"
				  : "nftables is too old; our rules are tested from 1.0.6 on",
		       said + strlen(ERROR_PREFIX));
	return false;
}

bool rules_open(char error[FORWARD_ERROR_SIZE])
{
	(void)snprintf(table, sizeof(table), "cotdb_%d", (int)getpid());
	script = g_string_new(NULL);
	has_holding = false;
	hooked = g_hash_table_new(NULL, NULL);
	watched = g_hash_table_new(NULL, NULL);
	unused_holds = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
	nft = nft_ctx_new(NFT_CTX_DEFAULT);
	if (nft == NULL || nft_ctx_buffer_error(nft) != 0 || nft_ctx_buffer_output(nft) != 0) {
		(void)snprintf(error, FORWARD_ERROR_SIZE, "nftables: out of memory");
		return false;
	}
	script_expand(tables, &families[0]);
	if (!tables_commit(error))
		return false;
	script_expand_both(forwarding);
	script_expand_both(accepting);
	return tables_commit(error);
}

void rules_close(void)
{
	g_clear_pointer(&nft, nft_ctx_free);
	g_clear_pointer(&hooked, g_hash_table_unref);
	g_clear_pointer(&watched, g_hash_table_unref);
	g_clear_pointer(&unused_holds, g_hash_table_unref);
	g_string_free(script, TRUE);
	script = NULL;
}

void rules_only_forward(void)
{
	char error[FORWARD_ERROR_SIZE];

	g_string_printf(script, "delete table inet %s\n", table);
	(void)rules_commit(error);
}

/* ---- service addresses ---- */

/* set: the table's family and the start of the set's name. value: NULL for a set, or to remove the element. */
static void element_change(bool is_wanted, const char *table_family, const char *set,
			   const struct ctdb_address *a, const char *key, const char *value)
{
	bool has_value = is_wanted && value != NULL;

	g_string_append_printf(script, "%s element %s %s %s_%s { %s%s%s }\n",
			       is_wanted ? "add" : "delete", table_family, table, set,
			       family_name(a), key, has_value ? " : " : "", has_value ? value : "");
}

/* A chain stays until the table goes, or its interface: without a known connection it does nothing. The priority is
 * after that of other programs' chains, which may drop the packet. */
static void interface_hook(const struct place *p)
{
	if (g_hash_table_add(hooked, GUINT_TO_POINTER(p->index)))
		g_string_append_printf(
		    script,
		    "table netdev %s { flags owner; chain interface_%u { type filter hook "
		    "ingress device \"%s\" priority 500; "
		    "goto forward; }; }\n",
		    table, p->index, p->interface);
}

void rules_set_places(const struct place *list, size_t n)
{
	script_expand_both(no_places);
	for (size_t i = 0; i < n; i++) {
		const struct place *p = &list[i];
		char ip[CTDB_ADDRESS_TEXT_SIZE], own[CTDB_ADDRESS_TEXT_SIZE], tag[16];

		ctdb_address_text(&p->ip, ip);
		ctdb_address_text(&p->own, own);
		(void)snprintf(tag, sizeof(tag), "\"%x:%x\"", TAG_MAJOR, (unsigned int)i + 1);
		element_change(true, "inet", "fixed", &p->ip, ip, own);
		element_change(true, "inet", "tags", &p->ip, ip, tag);
		element_change(true, "inet", "addresses", &p->ip, tag, ip);
		if (!p->is_settled)
			element_change(true, "inet", "unsettled", &p->ip, ip, NULL);
		interface_hook(p);
	}
}

/* ---- connections ---- */

/* A raw payload is a number to nft, so there an address is written in hexadecimal */
static char *endpoint_write(char *to, const struct ctdb_address *a, bool is_raw)
{
	size_t bytes = a->family == AF_INET6 ? 16 : 4;

	if (is_raw) {
		to = stpcpy(to, "0x");
		for (size_t i = 0; i < bytes; i++)
			to += snprintf(to, 3, "%02x", a->ip[i]);
	} else {
		ctdb_address_text(a, to);
		to += strlen(to);
	}
	return to + snprintf(to, sizeof(" . 65535"), " . %u", a->port);
}

static const char *key_of(const struct flow *f, bool is_raw, char key[KEY_SIZE])
{
	char *end = stpcpy(endpoint_write(key, &f->c.src, is_raw), " . ");

	(void)endpoint_write(end, &f->c.dst, is_raw);
	return key;
}

void rules_route(const struct flow *f, bool is_wanted)
{
	const struct ctdb_address *ip = &f->c.dst;
	char key[KEY_SIZE], hop[CTDB_ADDRESS_TEXT_SIZE];

	if (f->route == FORWARD_OWN) {
		element_change(is_wanted, "inet", "own", ip, key_of(f, false, key), NULL);
		element_change(is_wanted, "inet", "errors", ip, key_of(f, true, key), NULL);
	} else if (f->route == FORWARD_OTHER) {
		ctdb_address_text(&f->next_hop, hop);
		element_change(is_wanted, "netdev", "known", ip, key_of(f, false, key), NULL);
		element_change(is_wanted, "netdev", "others", ip, key_of(f, false, key), hop);
		element_change(is_wanted, "netdev", "errors", ip, key_of(f, true, key), hop);
	}
	if (is_wanted && g_hash_table_add(watched, GUINT_TO_POINTER(ip->port)))
		g_string_append_printf(script, "add element inet %s ports { %u }\n", table,
				       ip->port);
}

void rules_hold(const struct flow *f, bool is_held)
{
	char key[KEY_SIZE];

	if (!has_holding)
		script_expand_both(holding);
	has_holding = true;
	element_change(is_held, "inet", "held", &f->c.dst, key_of(f, false, key), NULL);
}

/* nft lists an element as "KEY counter packets 0 bytes 0", with the key as we have written it */
static void unused_holds_add(const char *listing)
{
	g_auto(GStrv) elements = g_strsplit_set(listing, "{,}", -1);

	for (char **one = elements; *one != NULL; one++) {
		const char *text = g_strchug(*one), *end = strstr(text, " counter packets 0 ");

		if (end != NULL)
			g_hash_table_add(unused_holds, g_strndup(text, (size_t)(end - text)));
	}
}

void rules_count_dropped(void)
{
	g_hash_table_remove_all(unused_holds);
	for (size_t i = 0; i < G_N_ELEMENTS(families); i++) {
		g_autofree char *command =
		    g_strdup_printf("list set inet %s held_%s", table, families[i].ip);
		const bool is_listed = nft_run_cmd_from_buffer(nft, command) == 0;
		const char *listing = nft_ctx_get_output_buffer(nft); /* this also empties it */

		(void)nft_ctx_get_error_buffer(nft);
		if (is_listed && listing != NULL)
			unused_holds_add(listing);
	}
}

bool rules_have_dropped(const struct flow *f)
{
	char key[KEY_SIZE];

	return !g_hash_table_contains(unused_holds, key_of(f, false, key));
}
