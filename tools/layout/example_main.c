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
  "# In spite of its name, this saves up to two seconds before the address of a lost node is on another one:\n"
  "# configure.md, \"Addresses\", has the reason. no-quorum-policy is for GFS2 and OCFS2, see below.\n" },
	{ "p_dlm",
  "# The cluster filesystem. GFS2 and OCFS2 need the DLM, which comes first, and cannot be unmounted without\n"
  "# quorum; CephFS, GlusterFS and the like do not: leave out no-quorum-policy and p_dlm there, here and in the\n"
  "# group. If the device is a volume of LVM, put lvmlockd and LVM-activate between the two.\n"
  "# p_fs has to outlast a stall of all nodes, and to retry a mount that came too early. filesystems.md\n"
  "# explains that, and has what GlusterFS and CephFS need besides: with their defaults they lose writes.\n"
  "# A filesystem that is mounted without Pacemaker (fstab, systemd) has to be there before Pacemaker starts:\n"
  "# leave out this paragraph, take c_fs out of o_stack and its set out of l_stack, and let\n"
  "# `systemctl edit pacemaker` add RequiresMountsFor=/clusterfs to its section [Unit].\n"
  "# CHANGE: device, directory, fstype\n" },
	{ LAYOUT_COTDB,
  "# The databases. recovery_lock is an empty file on the cluster filesystem; cotdb makes it, and the\n"
  "# directory .cotdb if that is directly below the mount point. An existing cluster has to keep its own path.\n" },
	{ LAYOUT_SMBD,
  "# Samba. To run winbindd, too, give it the parameter winbindd=true.\n" },
	{ "o_stack",
  "# smbd needs cotdb on its node, and cotdb needs the filesystem\n" },
	{ "p_ip1",
  "# Addresses for clients. resource-stickiness keeps one where it is when a node comes back: each move ends its\n"
  "# connections. `cotdb addresses add` configures further ones.\n"
  "# CHANGE: ip, cidr_netmask and nic, twice\n" },
	{ LAYOUT_IPS_ORDER,
  "# An address stops before smbd. It is where smbd runs, each on a node of its own if there are enough.\n" },
	{ "l_ip1_served",
  "# It runs on a node only while smbd serves there, and leaves a node whose interface for it has lost its link.\n"
  "# cotdb sets these node attributes; their names end with the id of a primitive.\n" },
	{ "p_witness", "" },
	{ "o_ip1_witness",
  "# What starts after an address stops before it. Optional: an address that moves alone leaves the clone as it is\n" },
	/* clang-format on */
};

static void head(bool is_witness, enum layout_tool tool)
{
	const char *name = is_witness ? "witness" : "cotdb";
	bool is_crm = tool == LAYOUT_CRM;

	if (!is_crm)
		puts("# shellcheck shell=sh disable=SC1010  # pcs has a word \"then\"");
	printf("# SPDX-License-Identifier: GPL-3.0-or-later\n# %s.%s: ", name,
	       is_crm ? "crm" : "pcs");
	if (is_witness)
		printf("clients of Samba's witness service move to another node before their "
		       "address leaves, for %s.\n# An addition to cotdb.%s; configure.md says what "
		       "smb.conf needs.\n",
		       is_crm ? "crmsh" : "pcs", is_crm ? "crm" : "pcs");
	else
		printf("a file server on all nodes of a cluster, for %s. Change what is marked "
		       "with CHANGE, then:\n",
		       is_crm ? "crmsh" : "pcs");
	printf(is_crm ? "#\n#     crm configure load update %s.crm\n" : "#\n#     sh %s.pcs\n",
	       name);
	puts("#     cotdb check\n#");
	if (!is_witness)
		puts("# Needed before: fencing, with a device for each node, and "
		     "stonith-enabled=true.");
	printf(is_crm ? "# Resources that have these names already are replaced. The same for pcs "
			"is in %s.pcs.\n\n"
		      : "# It changes all at once, or nothing when something is wrong. The same "
			"for crmsh is in %s.crm.\nset -eu\n",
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
	static const char *const names[] = { "cotdb.crm", "cotdb.pcs", "witness.crm",
					     "witness.pcs" };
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

	for (size_t i = 0; i < COUNT(names) && argc == 2; i++) {
		enum layout_tool tool = i % 2 == 0 ? LAYOUT_CRM : LAYOUT_PCS;
		struct layout_plan plan = { .n = 0 };

		if (strcmp(argv[1], names[i]) != 0)
			continue;
		(i < 2 ? layout_cluster : layout_witness)(&plan, &spec);
		head(i >= 2, tool);
		plan_print(&plan, tool);
		layout_free(&plan);
		return fflush(stdout) == 0 ? EXIT_SUCCESS : EXIT_FAILURE;
	}
	fputs("usage: layout-example cotdb.crm|cotdb.pcs|witness.crm|witness.pcs\n", stderr);
	return EXIT_FAILURE;
}
