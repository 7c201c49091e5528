/* SPDX-License-Identifier: GPL-3.0-or-later */
/* addresses.c: ctdbd's public addresses as resources of Pacemaker, and the constraints that place them */
#include "addresses.h"

#include <stdlib.h>
#include <string.h>
#include "daemon/common/link_attribute.h"
#include "tools/common/text_list.h"

/* A score for the nodes whose attribute has that value */
static void rule(struct migrate_writer *w, const char *id, const char *resource, const char *score,
		 const char *attribute, const char *value)
{
	enum { ID, RESOURCE, ATTRIBUTE, EXPRESSION, WORDS };
	char *expression, *word[WORDS];

	expression = text_format("%s eq %s", attribute, value);
	word[ID] = migrate_quote(id);
	word[RESOURCE] = migrate_quote(resource);
	word[ATTRIBUTE] = migrate_quote(attribute);
	word[EXPRESSION] = migrate_quote(expression);
	text_list_add(&w->made, &w->mades, "%s", id);
	/* pcs 0.12 wants the expression as one word, and 0.11 as several */
#define PCS_RULE "pcs -f \"$cib\" constraint location %2$s rule constraint-id=%1$s score=%3$s "
	if (w->wish->output == MIGRATE_CRM)
		fprintf(w->out, "location %s %s rule %s: %s eq %s\n", word[ID], word[RESOURCE],
			score, word[ATTRIBUTE], value);
	else
		fprintf(w->out, PCS_RULE "%4$s 2>/dev/null ||\n    " PCS_RULE "%5$s eq %6$s\n",
			word[ID], word[RESOURCE], score, word[EXPRESSION], word[ATTRIBUTE], value);
	for (size_t i = 0; i < WORDS; i++)
		free(word[i]);
	free(expression);
}

void migrate_link_rule(struct migrate_writer *w, const char *id, const char *address)
{
	char *attribute;

	attribute = text_format(LINK_ATTRIBUTE "%s", address);
	rule(w, id, address, "-INFINITY", attribute, LINK_DOWN);
	free(attribute);
}

void migrate_address_tie(struct migrate_writer *w, const char *id, const char *name,
			 unsigned int ties)
{
	char **ids = NULL;
	size_t n = 0;

	text_list_add(&ids, &n, "o_smbd_%s", name);
	text_list_add(&ids, &n, "l_%s_smbd", name);
	text_list_add(&ids, &n, "l_%s_served", name);
	if (ties & MIGRATE_ORDERED)
		migrate_write_order(w, ids[0], "Optional", "c_smbd", id);
	if (ties & MIGRATE_COLOCATED)
		migrate_write_colocation(w, ids[1], id, "c_smbd");
	if (ties & MIGRATE_PREFERS)
		rule(w, ids[2], id, "1000", "smbd-p_smbd", "1");
	text_list_free(ids, n);
}

/* interface: of those that name none */
static void address(struct migrate_writer *w, size_t k, const struct migrate_item *interface,
		    const char *meta)
{
	const struct migrate_address *a = &w->c->address[k];
	const char *nic = *a->nic == '\0' && interface != NULL ? interface->value : a->nic;
	char id[32], name[48], bits[16];
	struct migrate_primitive p = {
		.id = id,
		.agent = "ocf:heartbeat:IPaddr2",
		.crm_op = "op start timeout=20s interval=0s op stop timeout=20s interval=0s \\\n"
			  "    op monitor interval=10s timeout=20s",
		.pcs_op = "op start timeout=20s stop timeout=20s \\\n"
			  "    monitor interval=10s timeout=20s",
		.meta = meta,
	};

	(void)snprintf(id, sizeof(id), "p_ip%zu", k + 1);
	(void)snprintf(bits, sizeof(bits), "%u", a->bits);
	migrate_param(w, &p, NULL, "ip", a->ip);
	migrate_param(w, &p, NULL, "cidr_netmask", bits);
	if (*nic != '\0')
		migrate_param(w, &p, *a->nic == '\0' ? interface : NULL, "nic", nic);
	else
		migrate_comment(
		    w, "%s has no interface: IPaddr2 uses the one that has its network.", a->ip);
	if (a->has_more)
		migrate_comment(
		    w,
		    "%s has several interfaces, but IPaddr2 takes only one: join them by bonding.",
		    a->ip);
	migrate_write_primitive(w, &p);
	migrate_address_tie(w, id, id + strlen("p_"),
			    MIGRATE_ORDERED | MIGRATE_COLOCATED | MIGRATE_PREFERS);
	(void)snprintf(name, sizeof(name), "l_ip%zu_link", k + 1);
	migrate_link_rule(w, name, id);
}

/* Pacemaker keeps each of a set with a negative score away from all before it. The time that its scheduler takes doubles
 * with each member (2.1.5: a second for 20), so many addresses make several sets. */
#define APART_MOST 12

/* The addresses from first up to, and without, end */
static void apart(struct migrate_writer *w, size_t first, size_t end)
{
	bool is_crm = w->wish->output == MIGRATE_CRM;
	char id[40] = "l_ip_apart";

	if (first > 0)
		(void)snprintf(id, sizeof(id), "l_ip_apart%zu", first / APART_MOST + 1);
	text_list_add(&w->made, &w->mades, "%s", id);
	if (is_crm)
		fprintf(w->out, "colocation %s -100:", id);
	else
		fputs("pcs -f \"$cib\" constraint colocation set", w->out);
	for (size_t i = end; i-- > first;)
		fprintf(w->out, " p_ip%zu", i + 1);
	if (!is_crm)
		fprintf(w->out, " setoptions id=%s score=-100", id);
	fputc('\n', w->out);
}

void migrate_addresses(struct migrate_writer *w)
{
	const struct migrate_config *c = w->c;
	const struct migrate_item *interface = migrate_find(c, MIGRATE_INTERFACE);
	/* Each address that has come before on the same node counts -100 against it */
	const char *meta = migrate_is_true(migrate_find(c, MIGRATE_NO_FAILBACK))
			       ? "resource-stickiness=2000"
			       : "resource-stickiness=200";
	bool is_crm = w->wish->output == MIGRATE_CRM;

	migrate_comment(w, "---- public addresses");
	migrate_explain(w, MIGRATE_ADDRESS);
	if (c->addresses == 0) {
		migrate_comment(w, "ctdbd had none.");
		return;
	}
	if (migrate_is_true(migrate_find(c, MIGRATE_NO_ADDRESSES))) {
		migrate_comment(
		    w, "ctdbd did not move addresses, so this script does not configure these:");
		for (size_t i = 0; i < c->addresses; i++)
			migrate_comment(w, "    %s/%u %s", c->address[i].ip, c->address[i].bits,
					c->address[i].nic);
		return;
	}
	migrate_comment(w,
			"These are the addresses of one node. Each node has its own "
			"public_addresses: if another one has more, first add them to a copy of "
			"this file (--config=DIR). To keep an address off a node: %s",
			is_crm ? "location l_ip1_NODE p_ip1 -inf: NODE"
			       : "pcs constraint location p_ip1 avoids NODE");
	for (size_t i = 0; i < c->addresses; i++)
		address(w, i, interface, meta);
	migrate_comment(w, "With this, the addresses of a lost node move up to two seconds "
			   "earlier: configure.md, \"Addresses\".");
	/* pcs knows no milliseconds */
	fputs(is_crm ? "property transition-delay=300ms\n"
		     : "pcs -f \"$cib\" property set transition-delay=300ms --force\n",
	      w->out);
	if (c->addresses > 1)
		migrate_comment(w, "This spreads them over the nodes.");
	for (size_t i = 0; i + 1 < c->addresses; i += APART_MOST)
		apart(w, i, c->addresses - i < APART_MOST ? c->addresses : i + APART_MOST);
}
