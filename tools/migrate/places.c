/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * places.c: locations, tickets and tags that name an old resource (old.h).
 *
 * Each holds for all clones that take its place. Their colocations alone would not do: where symmetric-cluster is
 * false each clone needs a location of its own, and so does resource-discovery.
 */
#include "config.h"
#include "old.h"

#include <stdlib.h>

#include "tools/common/text_list.h"

struct places {
	struct migrate_old *old;
	bool has_nmbd;
};

struct heirs {
	const char *id[4];
	size_t n;
};

/* The resource itself, if it stays, is the first */
static struct heirs heirs_of(const struct places *p, const char *id)
{
	struct migrate_fate f = migrate_fate(p->old, id);
	bool has_smbd = f.has[p->old->daemon[OLD_SMBD] != NULL ? OLD_SMBD : OLD_CTDBD];
	struct heirs h = { .n = 0 };

	if (f.is != OLD_REPLACED)
		h.id[h.n++] = id;
	if (f.has[OLD_CTDBD])
		h.id[h.n++] = "c_cotdb";
	if (has_smbd || f.has[OLD_WINBINDD])
		h.id[h.n++] = "c_smbd";
	if (p->old->daemon[OLD_NMBD] != NULL ? f.has[OLD_NMBD] : p->has_nmbd && has_smbd)
		h.id[h.n++] = "c_nmbd";
	return h;
}

static bool has_ref(const xmlNode *list, const char *id)
{
	FOR_EACH_CHILD (ref, list, NULL)
		if (strcmp(attr_of(ref, "id"), id) == 0)
			return true;
	return false;
}

/* Copies a tag or a resource set */
static void list_copy(const struct places *p, xmlNode *parent, const xmlNode *list,
		      const char *name)
{
	xmlNode *copy = migrate_copy_to(parent, list, false);

	FOR_EACH_CHILD (ref, list, name) {
		struct heirs h = heirs_of(p, attr_of(ref, "id"));

		for (size_t i = 0; i < h.n; i++)
			if (!has_ref(copy, h.id[i]))
				migrate_attr_set(migrate_copy_to(copy, ref, false), "id", h.id[i]);
	}
}

static void ids_extend(xmlNode *element, const char *end)
{
	char *id;

	if (attr_of(element, "id") != NULL) {
		id = text_format("%s-%s", attr_of(element, "id"), end);
		migrate_attr_set(element, "id", id);
		free(id);
	}
	FOR_EACH_CHILD (n, element, NULL)
		ids_extend(n, end);
}

/* crm_resource --clear finds what --ban and --move have made by the resource's name in the id */
static void cli_id_set(xmlNode *copy, const char *id, const char *from, const char *to)
{
	size_t begin = strncmp(id, "cli-ban-", 8) == 0	     ? 8
		       : strncmp(id, "cli-prefer-", 11) == 0 ? 11
							     : 0;
	char *text;

	if (begin == 0 || strncmp(id + begin, from, strlen(from)) != 0)
		return;
	text = text_format("%.*s%s%s", (int)begin, id, to, id + begin + strlen(from));
	migrate_attr_set(copy, "id", text);
	free(text);
}

static void copy_for(const struct places *p, const xmlNode *constraint, const char *resource,
		     bool is_first)
{
	xmlNode *copy = migrate_copy_to(p->old->constraints, constraint, true);
	const char *from = attr_of(constraint, "rsc");

	migrate_attr_set(copy, "rsc-pattern", NULL);
	migrate_attr_set(copy, "rsc", resource);
	if (!is_first)
		ids_extend(copy, resource);
	if (from != NULL)
		cli_id_set(copy, attr_of(constraint, "id"), from, resource);
	/* Bans of smbd and winbindd from one node become one */
	FOR_EACH_CHILD (n, p->old->constraints, (const char *)copy->name) {
		if (n != copy && strcmp(attr_of(n, "id"), attr_of(copy, "id")) == 0) {
			xmlUnlinkNode(copy);
			xmlFreeNode(copy);
			return;
		}
	}
}

static void constraint_copy(const struct places *p, const xmlNode *constraint)
{
	const char *resource = attr_of(constraint, "rsc");
	xmlNode *copy;

	if (resource != NULL) {
		struct heirs h = heirs_of(p, resource);

		for (size_t i = 0; i < h.n; i++)
			copy_for(p, constraint, h.id[i], i == 0);
		return;
	}
	copy = migrate_copy_to(p->old->constraints, constraint, false);
	FOR_EACH_CHILD (n, constraint, NULL) {
		if (is_element(n, "resource_set"))
			list_copy(p, copy, n, "resource_ref");
		else
			(void)migrate_copy_to(copy, n, true);
	}
}

/* The constraint stays; a clone whose new name it misses gets a copy */
static void pattern_follow(const struct places *p, const xmlNode *location, const char *pattern)
{
	static const char *const clones[] = { "c_cotdb", "c_smbd", "c_nmbd" };

	for (size_t k = 0; k < sizeof(clones) / sizeof(clones[0]); k++) {
		bool is_meant = false;

		for (size_t d = 0; d < OLD_DAEMONS; d++) {
			const struct cib_primitive *daemon = p->old->daemon[d];
			struct heirs h = { .n = 0 };

			if (daemon != NULL &&
			    cib_pattern_matches(pattern, attr_of(daemon->xml, "id")))
				h = heirs_of(p, daemon->id);
			for (size_t i = 0; i < h.n; i++)
				is_meant |= strcmp(h.id[i], clones[k]) == 0;
		}
		if (is_meant && !cib_pattern_matches(pattern, clones[k]))
			copy_for(p, location, clones[k], false);
	}
}

void migrate_places(struct migrate_old *old, bool has_nmbd)
{
	const xmlNode *configuration = cib_configuration(old->cib);
	const struct places p = { old, has_nmbd };

	FOR_EACH_CHILD (tag, child_of(configuration, "tags"), "tag") {
		if (!migrate_is_concerned(old, tag))
			continue;
		migrate_gone_add(old, tag);
		list_copy(&p, old->tags, tag, "obj_ref");
	}
	FOR_EACH_CHILD (n, child_of(configuration, "constraints"), NULL) {
		if (!is_element(n, "rsc_location") && !is_element(n, "rsc_ticket"))
			continue;
		if (attr_of(n, "rsc-pattern") != NULL) {
			pattern_follow(&p, n, attr_of(n, "rsc-pattern"));
		} else if (migrate_is_concerned(old, n)) {
			migrate_gone_add(old, n);
			constraint_copy(&p, n);
		}
	}
}
