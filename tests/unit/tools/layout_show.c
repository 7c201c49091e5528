/* SPDX-License-Identifier: GPL-3.0-or-later */
/* layout_show CASE crm|pcs|xml|merge: prints the plan of that case; for merge, the CIB of standard input with it */
#include "config.h"
#include "tools/layout/layout.h"

#include <stdlib.h>
#include <string.h>

#define SET(wish, name, list)                                                                      \
	((wish).name = (list), (wish).n_##name = sizeof(list) / sizeof((list)[0]))
#define ADDRESS(last)                                                                              \
	{                                                                                          \
		.ip = "192.0.2." #last, .prefix = 24, .nic = "eth0"                                \
	}
#define OLD(name)                                                                                  \
	{                                                                                          \
		.id = (name), .ip = "192.0.2.1", .prefix = 24, .exists = true                      \
	}

static const struct layout_filesystem mounts[] = {
	{ .device = "/dev/a", .directory = "/it's <a> \"$(name)\" & more", .fstype = "gfs2" },
	{ .device = "localhost:/b",
	  .directory = "/b",
	  .fstype = "glusterfs",
	  .is_for_shares = true },
};
static const struct layout_filesystem replicated[] = {
	{ .id = "c_drbd", .is_promotable = true },
	{ .device = "/dev/drbd0", .directory = "/files", .fstype = "xfs" },
};
static const struct layout_address two[] = { ADDRESS(11), ADDRESS(12) };
static const struct layout_address more[] = { OLD("p_ip1"), OLD("p_ip2"), ADDRESS(13) };
static const char *const voters[] = { "voter" };

static bool plan_make(struct layout_plan *plan, const char *name)
{
	struct layout_wish wish = { .has_remote_nodes = true };

	SET(wish, voters, voters);
	SET(wish, addresses, two);
	if (strcmp(name, "active") == 0) {
		SET(wish, filesystems, mounts);
		wish.lock = "/it's <a> \"$(name)\" & more/lock";
		layout_cluster(plan, &wish);
	} else if (strcmp(name, "passive") == 0) {
		SET(wish, filesystems, replicated);
		wish.is_active_passive = true;
		layout_cluster(plan, &wish);
	} else if (strcmp(name, "more") == 0) {
		SET(wish, addresses, more);
		layout_addresses(plan, &wish);
	} else if (strcmp(name, "more-long") == 0) {
		SET(wish, addresses, more);
		layout_addresses_long(plan, &wish, LAYOUT_SMBD_CLONE, LAYOUT_SMBD);
	}
	return plan->n > 0;
}

static bool merge_print(const struct layout_plan *plan)
{
	static char cib[1 << 20];
	char *text = layout_merge(plan, cib, fread(cib, 1, sizeof(cib), stdin));
	bool is_done = text != NULL && fputs(text, stdout) != EOF;

	free(text);
	return is_done;
}

int main(int argc, char **argv)
{
	struct layout_plan plan = { .n = 0 };
	bool is_done = argc == 3 && plan_make(&plan, argv[1]);

	if (is_done && strcmp(argv[2], "merge") == 0)
		is_done = merge_print(&plan);
	else if (is_done)
		layout_print(stdout, &plan,
			     strcmp(argv[2], "crm") == 0   ? LAYOUT_CRM
			     : strcmp(argv[2], "pcs") == 0 ? LAYOUT_PCS
							   : LAYOUT_XML);
	layout_free(&plan);
	return is_done ? EXIT_SUCCESS : EXIT_FAILURE;
}
