/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * layout_show CASE crm|pcs|xml|merge [ADDRESS/PREFIX...]: prints the plan of that case; for merge, the CIB of standard
 * input with it. The cases "given" and "pair" have these addresses, and "pair" uses that CIB's p_fs.
 */
#include "config.h"
#include "tools/layout/layout.h"

#include <stdlib.h>
#include <string.h>
#include "lib/cib/cib_xml.h"
#include "tools/common/service_address.h"

#define SET(spec, name, list)                                                                      \
	((spec).name = (list), (spec).n_##name = sizeof(list) / sizeof((list)[0]))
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

static char input[1 << 22];
static size_t input_len;

static void addresses_give(struct layout_spec *spec, char **words)
{
	static struct layout_address list[SERVICE_ADDRESSES_MAX];
	char error[SERVICE_ADDRESS_ERROR_SIZE];
	static struct service_addresses all;

	for (; *words != NULL; words++)
		if (!service_addresses_parse(&all, *words, error))
			abort();
	for (size_t i = 0; i < all.n; i++)
		list[i] =
		    (struct layout_address){ .ip = all.of[i].text, .prefix = all.of[i].prefix };
	spec->addresses = list;
	spec->n_addresses = all.n;
}

static void pair_make(struct layout_plan *plan, struct layout_spec spec)
{
	struct layout_anchor anchors[LAYOUT_ANCHORS_MAX];
	struct layout_filesystem fs = { .id = NULL };
	char error[CIB_TEXT_SIZE];
	struct cib *cib;

	if (cib_of_text(input, input_len, &cib, error, sizeof(error)) != 0)
		abort();
	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (strcmp(cib->primitives[i].id, "p_fs") != 0)
			continue;
		fs.id = attr_of(cib->primitives[i].xml, "id");
		spec.n_anchors = layout_anchors_find(cib, &cib->primitives[i], anchors);
	}
	spec.is_active_passive = true;
	spec.anchors = anchors;
	spec.filesystems = &fs;
	spec.n_filesystems = 1;
	layout_cluster(plan, &spec);
	cib_free(cib);
}

static bool plan_make(struct layout_plan *plan, const char *name, char **addresses)
{
	struct layout_spec spec = { .has_remote_nodes = true };

	SET(spec, voters, voters);
	SET(spec, addresses, two);
	if (strcmp(name, "active") == 0) {
		SET(spec, filesystems, mounts);
		spec.lock = "/it's <a> \"$(name)\" & more/lock";
		layout_cluster(plan, &spec);
	} else if (strcmp(name, "passive") == 0) {
		SET(spec, filesystems, replicated);
		spec.is_active_passive = true;
		layout_cluster(plan, &spec);
	} else if (strcmp(name, "given") == 0) {
		addresses_give(&spec, addresses);
		layout_cluster(plan, &spec);
	} else if (strcmp(name, "renamed") == 0) {
		spec.ids = (struct layout_ids){ "db", "db.all", "samba", "samba.all", NULL };
		spec.is_marked = true;
		layout_cluster(plan, &spec);
	} else if (strcmp(name, "pair") == 0) {
		addresses_give(&spec, addresses);
		pair_make(plan, spec);
	} else if (strcmp(name, "more") == 0) {
		SET(spec, addresses, more);
		layout_addresses(plan, &spec);
	} else if (strcmp(name, "more-long") == 0) {
		SET(spec, addresses, more);
		layout_addresses_long(plan, &spec, LAYOUT_SMBD_CLONE, LAYOUT_SMBD);
	}
	return plan->n > 0;
}

static bool merge_print(const struct layout_plan *plan)
{
	char *text = layout_merge(plan, input, input_len);
	bool is_done = text != NULL && fputs(text, stdout) != EOF;

	free(text);
	return is_done;
}

int main(int argc, char **argv)
{
	struct layout_plan plan = { .n = 0 };
	bool is_merge = argc >= 3 && strcmp(argv[2], "merge") == 0, is_done;

	if (is_merge)
		input_len = fread(input, 1, sizeof(input), stdin);
	is_done = argc >= 3 && plan_make(&plan, argv[1], argv + 3);
	if (is_done && is_merge)
		is_done = merge_print(&plan);
	else if (is_done)
		layout_print(stdout, &plan,
			     strcmp(argv[2], "crm") == 0   ? LAYOUT_CRM
			     : strcmp(argv[2], "pcs") == 0 ? LAYOUT_PCS
							   : LAYOUT_XML);
	layout_free(&plan);
	return is_done ? EXIT_SUCCESS : EXIT_FAILURE;
}
