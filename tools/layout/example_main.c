/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * example_main.c: layout-example NAME prints that file of doc/examples. It is not installed; `make examples` writes
 * the files, and tests/unit/cli/examples checks that they are current.
 */
#include "config.h"
#include "layout.h"

#include <stdlib.h>
#include <string.h>

#define COUNT(list) (sizeof(list) / sizeof((list)[0]))

/* The comment that precedes the object of that id, after an empty line */
static const struct {
	const char *id, *text;
} comments[] = {
	/* clang-format off */
	{ "transition-delay",
  "# Despite its name, transition-delay speeds up a failover, by up to two seconds.\n"
  "# no-quorum-policy=freeze is only for GFS2 and OCFS2; see below.\n" },
	{ "p_dlm",
  "# The cluster filesystem, here GFS2.\n"
  "# - GFS2 and OCFS2 need the DLM, which has to start first. They also need no-quorum-policy=freeze, because\n"
  "#   they cannot be unmounted without quorum.\n"
  "# - For CephFS, GlusterFS and the like, remove no-quorum-policy above, and remove p_dlm here and in the group.\n"
  "#   With their default settings these two can lose writes; filesystems.md has the settings that they need.\n"
  "# - If the device is an LVM volume, put lvmlockd and LVM-activate between p_dlm and p_fs.\n"
  "# - If fstab or systemd mounts the filesystem, remove this paragraph. The filesystem must then be mounted before\n"
  "#   Pacemaker starts: run `systemctl edit pacemaker`, and add RequiresMountsFor=/clusterfs to the section [Unit].\n"
  "# The monitor's long timeout lets p_fs outlast a stall of the filesystem on all nodes. The failure-timeout makes\n"
  "# Pacemaker retry a mount that came before the storage was up.\n"
  "# CHANGE: device, directory, fstype\n" },
	{ LAYOUT_COTDB,
  "# The databases. recovery_lock is an empty file on the cluster filesystem. cotdb creates the file, and also the\n"
  "# directory .cotdb if that is directly below the mount point. In an existing cluster, do not change the path.\n" },
	{ LAYOUT_SMBD,
  "# Samba. To run winbindd too, give p_smbd the parameter winbindd=true.\n"
  "# In smb.conf, each share needs `sync always = yes`, so that its writes survive the loss of a node. It also needs\n"
  "# `posix locking = no`, or `oplocks = no` if NFS clients or local programs use its files too; see shares.md.\n" },
	{ "o_stack",
  "# smbd needs cotdb on its node, and cotdb needs the filesystem. If Pacemaker does not mount the filesystem,\n"
  "# remove c_fs from o_stack, and remove the set with c_fs from l_stack.\n" },
	{ "p_ip1",
  "# The service addresses, to which clients connect. Each move resets an address's connections, so\n"
  "# resource-stickiness stops it from moving back when a node returns. To add more, use `cotdb addresses add`.\n"
  "# CHANGE: ip, cidr_netmask and nic, twice\n"
  "# CHANGE: with resource-agents 4.17 or later, add check_link_status=false after nic, twice. Otherwise the\n"
  "# addresses move when a switch restarts. Older agents do not have this parameter, and do not need it.\n" },
	{ LAYOUT_IPS_ORDER,
  "# An address stops before smbd. It runs only where smbd runs, and the addresses prefer different nodes.\n" },
	{ "l_ip1_served",
  "# An address runs on a node only while smbd serves there, and leaves the node if its interface loses the link.\n"
  "# cotdb sets these node attributes; their names end with the id of a primitive.\n" },
	{ "p_witness", "" },
	{ "o_ip1_witness",
  "# The clone starts after each address, and therefore stops before it. The orders are optional, so that the clone\n"
  "# does not restart when a single address moves.\n" },
	{ "p_ip1_nfs",
  "# Each service address has its own Ganesha instance. With critical=false, the address stays if its instance fails.\n"
  "# CHANGE: ip, and exports if the cluster filesystem is elsewhere\n" },
	{ "p_ip2_nfs", "# The same for each further address. CHANGE: ip, exports\n" },
	{ "p_events",
  "# The events that concern a whole node. The scripts are in /etc/ctdb/events/legacy.\n" },
	{ "p_ip1_events",
  "# The events takeip and releaseip of one address. The address leaves a node on which the scripts keep failing.\n"
  "# CHANGE: ip\n" },
	{ "p_ip2_events", "# The same for each further address. CHANGE: ip\n" },
	/* clang-format on */
};

static void mount_add(struct layout_plan *plan, const struct layout_spec *spec)
{
	layout_properties(plan, spec);
	layout_filesystems(plan, spec);
}

static void nfs_add(struct layout_plan *plan, const struct layout_spec *spec)
{
	layout_nfs(plan, spec, "/clusterfs/.cotdb/exports.conf");
}

static void events_add(struct layout_plan *plan, const struct layout_spec *spec)
{
	(void)layout_events(plan, spec, 0, 0);
	layout_address_events(plan, "p_ip1", spec->addresses[0].ip);
	layout_address_events(plan, "p_ip2", spec->addresses[1].ip);
}

static const struct example {
	const char *name, *purpose;
	const char *see; /* NULL for an example that is no addition to another */
	void (*add)(struct layout_plan *plan, const struct layout_spec *spec);
	const char *next; /* the command to run afterwards; crmsh refuses a comment with "--" */
} examples[] = {
	{ "cotdb", "a file server on all nodes of a cluster", NULL, layout_cluster, "cotdb check" },
	{ "mount", "the mount that `cotdb setup` needs", NULL, mount_add, "crm_mon -1" },
	{ "witness",
	  "clients of Samba's witness service move to another node before their address leaves",
	  "service-addresses.md says what smb.conf needs", layout_witness, "cotdb check" },
	{ "nfs", "NFS 4.1 on the service addresses", "first follow the steps in nfs.md", nfs_add,
	  "cotdb check" },
	{ "events", "CTDB's event scripts", "see ocf_cotdb_events(7)", events_add, "cotdb check" },
};

static void head(const struct example *e, enum layout_tool tool)
{
	const char *name = e->name;
	bool is_crm = tool == LAYOUT_CRM;

	if (!is_crm)
		puts("# shellcheck shell=sh disable=SC1010  # pcs has a word \"then\"");
	printf("# SPDX-License-Identifier: GPL-3.0-or-later\n# %s.%s: %s, for %s.", name,
	       is_crm ? "crm" : "pcs", e->purpose, is_crm ? "crmsh" : "pcs");
	if (e->see != NULL)
		printf("\n# An addition to cotdb.%s; %s.\n", is_crm ? "crm" : "pcs", e->see);
	else
		puts(" Change what is marked with CHANGE, then:");
	printf(is_crm ? "#\n#     crm configure load update %s.crm\n" : "#\n#     sh %s.pcs\n",
	       name);
	printf("#     %s\n#\n", e->next);
	if (is_crm && (e->add == nfs_add || e->add == events_add))
		puts("# crmsh 4.4 warns that the attribute 'critical' is unknown. Pacemaker does "
		     "know it, so leave it in.");
	if (e->see == NULL)
		puts("# Set up fencing first, with a device for each node and "
		     "stonith-enabled=true.");
	printf(is_crm ? "# Existing resources with the same names are replaced. For pcs, use "
			"%s.pcs.\n\n"
		      : "# The script makes all changes at once, or none if there is an error. For "
			"crmsh, use %s.crm.\nset -eu\n",
	       name);
}

static const char *comment_of(const struct layout_object *o)
{
	for (size_t i = 0; i < COUNT(comments); i++)
		if (strcmp(comments[i].id, o->id) == 0)
			return comments[i].text;
	return NULL;
}

/* Prints the plan in paragraphs; the first object has a comment */
static void plan_print(const struct layout_plan *plan, enum layout_tool tool)
{
	if (tool == LAYOUT_PCS)
		layout_print_begin(stdout, tool);
	for (size_t i = 0; i < plan->n;) {
		struct layout_plan part = { .object = plan->object + i, .n = 1 };
		const char *comment = comment_of(plan->object[i]);

		printf("%s%s", i > 0 ? "\n" : "", comment != NULL ? comment : "");
		for (i++; i < plan->n && comment_of(plan->object[i]) == NULL; i++)
			part.n++;
		layout_print(stdout, &part, tool);
	}
	if (tool == LAYOUT_PCS)
		layout_print_end(stdout, tool);
}

int main(int argc, char **argv)
{
	static const struct layout_filesystem gfs2 = { .device = "/dev/shared/files",
						       .directory = "/clusterfs",
						       .fstype = "gfs2" };
	static const struct layout_address addresses[] = {
		{ .ip = "192.0.2.11", .prefix = 24, .nic = "eth0" },
		{ .ip = "192.0.2.12", .prefix = 24, .nic = "eth0" },
	};
	const struct layout_spec spec = {
		.lock = "/clusterfs/.cotdb/lock",
		.filesystems = &gfs2,
		.n_filesystems = 1,
		.addresses = addresses,
		.n_addresses = COUNT(addresses),
	};

	for (size_t i = 0; i < 2 * COUNT(examples) && argc == 2; i++) {
		const struct example *e = &examples[i / 2];
		enum layout_tool tool = i % 2 == 0 ? LAYOUT_CRM : LAYOUT_PCS;
		struct layout_plan plan = { .n = 0 };
		char file[32];

		(void)snprintf(file, sizeof(file), "%s.%s", e->name, i % 2 == 0 ? "crm" : "pcs");
		if (strcmp(argv[1], file) != 0)
			continue;
		e->add(&plan, &spec);
		head(e, tool);
		plan_print(&plan, tool);
		layout_free(&plan);
		return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
	}
	fputs("usage: layout-example {cotdb|mount|witness|nfs|events}.{crm|pcs}\n", stderr);
	return EXIT_FAILURE;
}
