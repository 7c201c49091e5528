/* SPDX-License-Identifier: GPL-3.0-or-later */
/* judge_samba.c: whether smbd and winbindd run where they should, and whether clients reach them at the service
 * addresses */
#include "config.h"
#include "judge.h"

/* Works also without Pacemaker's answer: smbd attaches this database when it starts (smbXsrv_version_global_init()) */
static bool has_smbd(const struct judge *j)
{
	return field(j->facts, "pacemaker.smbd") != NULL ||
	       field_find(j->inside, "databases", "name", "smbXsrv_version_global.tdb") != NULL;
}

/* Whether some node has clients, and none of those has an smbd */
static bool smbd_is_nowhere(const struct judge *j)
{
	bool is_any = false;

	FOR_EACH_NODE (n, j) {
		if (node_has_clients(n) && service_of(n, "smbd") != SERVICE_DOWN)
			return false;
		is_any |= node_has_clients(n);
	}
	return is_any;
}

/* For how long a resource has run nowhere, at least: it may have run on a node that has gone since */
static uint64_t resource_stopped_ms(const struct judge *j, json *resource)
{
	uint64_t ms = field_number(resource, "stopped_ms", 0);

	FOR_EACH_NODE (n, j) {
		uint64_t gone_ms = field_number(n->seen, "silent_ms", 0);

		if ((n->state == NODE_LOST || n->state == NODE_FENCED) && gone_ms < ms)
			ms = gone_ms;
	}
	return ms;
}

static void services_judge(struct judge *j, const struct node *n)
{
	struct instance one = { .node = n->name, .word = n->name };

	if (service_of(n, "smbd") == SERVICE_DOWN && field(n->cib, "smbd") != NULL) {
		one.for_ms = field_number(n->cib, "smbd.stopped_ms", 0);
		problem_add(j, PROBLEM_SMBD_DOWN, one);
	} else if (service_of(n, "smbd") == SERVICE_UP && field(n->cib, "winbindd") != NULL &&
		   service_of(n, "winbindd") == SERVICE_DOWN) {
		problem_add(j, PROBLEM_WINBINDD_DOWN, one);
	}
}

json *address_resource(const struct judge *j, json *address)
{
	return field_find(j->facts, "pacemaker.addresses", "resource",
			  field_text(address, "resource", ""));
}

bool node_has_address(const struct node *n, json *address)
{
	return field_number(address, "node.pnn", UINT64_MAX) == n->pnn ||
	       field_number(address, "also_on.pnn", UINT64_MAX) == n->pnn;
}

/* Whether an address that no node reports is on none: a node that has just started reports none yet */
static bool addresses_are_known(const struct judge *j)
{
	FOR_EACH_NODE (n, j) {
		char pnn[16];

		(void)snprintf(pnn, sizeof(pnn), "%u", n->pnn);
		if (node_has_clients(n) && n->status != j->inside &&
		    !field_bool(field_find(j->inside, "nodes", "pnn", pnn), "tells_addresses",
				false))
			return false;
	}
	return field_bool(j->inside, "was_active", false) &&
	       field_bool(j->inside, "corosync.is_quorate", false);
}

/* An address that no node has may be on its way to another node. Only Pacemaker knows. */
static bool may_be_moving(const struct judge *j, json *address, json *cib)
{
	if (field(j->facts, "pacemaker") == NULL)
		return field(address, "resource") != NULL;
	return field_number(cib, "stopped_ms", LONG_WAIT_MS) < LONG_WAIT_MS;
}

/* One address may be about to be deleted; but without any, nobody is served */
static void disabled_addresses_judge(struct judge *j)
{
	enum problem which = PROBLEM_ADDRESS_DOWN;

	FOR_EACH_IN (cib, field(j->facts, "pacemaker.addresses"))
		if (!field_bool(cib, "is_disabled", false))
			which = PROBLEM_ADDRESS_DISABLED;
	FOR_EACH_IN (cib, field(j->facts, "pacemaker.addresses"))
		if (field_bool(cib, "is_disabled", false))
			problem_addf(j, which, instance_disabled(cib), "%s is stopped",
				     field_text(cib, "resource", "?"));
}

/* The problems' own fixes are about a resource, which an address that is only in service_addresses does not have */
static struct instance address_instance(json *address)
{
	if (field(address, "resource") != NULL)
		return (struct instance){ .word = field_text(address, "resource", NULL) };
	return (struct instance){
		.word = field_text(address, "address", NULL),
		.advice = "it is only listed in service_addresses, so whatever moves it, such as "
			  "keepalived, has to keep it on one node where smbd runs; to see who has "
			  "it, on each node",
		.command = "ip address show to ADDRESS",
	};
}

static void address_judge(struct judge *j, json *address, bool is_smbd_nowhere)
{
	const char *text = field_text(address, "address", "?");
	struct instance one = address_instance(address);
	json *cib = address_resource(j, address);

	FOR_EACH_IN (node, field(address, "no_link_on")) {
		const char *interface = field_text(node, "interface", "?");

		problem_add(j, PROBLEM_INTERFACE_DOWN,
			    (struct instance){ .node = field_text(node, "name", NULL),
					       .word = interface,
					       .detail = interface });
		/* The address stays there if no other node has a link. A node that is banned names no interface. */
		if (interface[0] != '\0' && field(address, "node") != NULL &&
		    field_is(node, "name", field_text(address, "node.name", "")))
			problem_addf(j, PROBLEM_ADDRESS_DOWN,
				     (struct instance){
					 .node = field_text(node, "name", NULL),
					 .word = interface,
					 .advice = problem_table[PROBLEM_INTERFACE_DOWN].advice,
					 .command = problem_table[PROBLEM_INTERFACE_DOWN].command },
				     "has %s, but no link", text);
	}
	FOR_EACH_NODE (n, j) {
		one.node = n->name;
		if (node_has_address(n, address) && field(address, "also_on") != NULL)
			problem_addf(j, PROBLEM_ADDRESS_DUPLICATE, one, "%s", text);
		if (node_has_address(n, address) && has_smbd(j) && !is_smbd_nowhere &&
		    service_of(n, "smbd") == SERVICE_DOWN)
			problem_addf(j, PROBLEM_ADDRESS_DOWN, one, "has %s, but no smbd", text);
	}
	one.node = NULL;
	one.for_ms = resource_stopped_ms(j, cib);
	if (field(address, "node") != NULL || is_smbd_nowhere || j->awaits_fencing ||
	    field_bool(cib, "is_disabled", false))
		return;
	if (!addresses_are_known(j)) {
		unknown_addf(
		    j, "whether a node has %s: not all nodes have reported their addresses", text);
	} else if (may_be_moving(j, address, cib)) {
		unknown_addf(j, "whether %s is moving: no node has it now", text);
		j->is_pending |= cib != NULL;
	} else if (field(address, "resource") == NULL) {
		problem_addf(j, PROBLEM_ADDRESS_DOWN, one, "%s is on no node where cotdb runs",
			     text);
	} else {
		problem_addf(j, PROBLEM_ADDRESS_DOWN, one, "no node has %s", text);
	}
}

/* The command that finishes an unfinished setup; NULL: there is none */
static const char *setup_command(const struct judge *j)
{
	return field_text(j->facts, "pacemaker.unfinished_setup", NULL);
}

void judge_samba(struct judge *j)
{
	json *smbd = field(j->facts, "pacemaker.smbd");
	struct instance all = { .for_ms = resource_stopped_ms(j, smbd),
				.word = field_text(smbd, "resource", NULL) };
	bool is_nowhere = has_smbd(j) && smbd_is_nowhere(j);

	if (field_count(j->inside, "floors.missing") > 0 && !field_bool(smbd, "is_disabled", false))
		all.advice = "Pacemaker starts it when the persistent databases are served";
	if (setup_command(j) != NULL)
		problem_add(
		    j, PROBLEM_SETUP_UNFINISHED,
		    (struct instance){ .advice = problem_table[PROBLEM_SETUP_UNFINISHED].advice,
				       .command = setup_command(j) });
	if (field_bool(smbd, "is_held", false)) {
		all.advice = "setup starts it when all else is ready; unless setup is still "
			     "running, finish it";
		all.command = setup_command(j);
		all.word = NULL;
	}
	if (is_nowhere)
		problem_add(j,
			    field_bool(smbd, "is_disabled", false) ? PROBLEM_SMBD_DISABLED
								   : PROBLEM_NO_SMBD,
			    all);
	FOR_EACH_NODE (n, j)
		if (!is_nowhere && node_serves(n) && n->state != NODE_STOPPING)
			services_judge(j, n);
	FOR_EACH_IN (address, field(j->inside, "addresses"))
		address_judge(j, address, is_nowhere);
	disabled_addresses_judge(j);
}

/* No resource starts it on that node, and the node has no domain that would need it */
static bool winbindd_is_unused(const struct node *n)
{
	return service_of(n, "winbindd") == SERVICE_DOWN && n->cib != NULL &&
	       field(n->cib, "winbindd") == NULL && field(n->serving, "domain") == NULL;
}

void node_samba_add(json *to, const struct judge *j, const struct node *n)
{
	static const char *const names[] = { NULL, "down", "suspended", "up" };
	enum service smbd = service_of(n, "smbd");
	json *addresses = json_object_new_array();
	uint64_t kept = 0;

	FOR_EACH_IN (address, field(j->inside, "addresses")) {
		if (node_has_address(n, address))
			json_object_array_add(addresses,
					      json_object_get(field(address, "address")));
		FOR_EACH_IN (node, field(address, "kept_on"))
			if (field_number(node, "pnn", UINT64_MAX) == n->pnn)
				kept += field_number(node, "connections", 0);
	}
	add_number(to, "kept_connections", kept);
	add_text(to, "samba_version",
		 smbd != SERVICE_DOWN ? field_text(n->status, "samba.version", NULL) : NULL);
	add_text(to, "smbd", names[smbd]);
	add_text(to, "winbindd",
		 winbindd_is_unused(n) ? "unused" : names[service_of(n, "winbindd")]);
	json_object_object_add(to, "addresses", addresses);
	if (field(n->status, "samba.connections") != NULL || !node_has_clients(n))
		add_number(to, "smb_connections", field_number(n->status, "samba.connections", 0));
	else
		add_text(to, "smb_connections", NULL);
}
