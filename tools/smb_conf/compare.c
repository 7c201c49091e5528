/* SPDX-License-Identifier: GPL-3.0-or-later */
/* compare.c: see compare.h */
#include "config.h"
#include "compare.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/name.h"
#include "tools/common/text_list.h"

struct comparison {
	const struct smb_conf *before, *after;
	bool is_after_registry;
	void (*found)(const struct samba_difference *difference, void *arg);
	void *arg;
};

struct entry {
	char *key;
	size_t section;
};

static int entry_compare(const void *a, const void *b)
{
	return strcmp(((const struct entry *)a)->key, ((const struct entry *)b)->key);
}

/* The sections in the order of their names, with [global] first. The caller frees it, and each key. */
static struct entry *entries_sort(const struct smb_conf *conf)
{
	struct entry *all = calloc(conf->n_sections, sizeof(*all));

	if (all == NULL)
		abort();
	for (size_t i = 0; i < conf->n_sections; i++) {
		const char *name = i > 0 ? conf->sections[i].name : "";

		all[i] = (struct entry){ name_folded(slice_of(name, strlen(name))), i };
	}
	qsort(all, conf->n_sections, sizeof(*all), entry_compare);
	return all;
}

static void setting_compare(const struct comparison *c, struct samba_difference d, const char *name)
{
	const bool is_copy = strcmp(name, "copy") == 0;

	if (strcmp(name, "include") == 0 || (is_copy && !c->is_after_registry))
		return;
	d.name = name;
	d.before = is_copy ? "" : smb_conf_text(c->before, d.section_before, name, NULL);
	d.after = smb_conf_text(c->after, d.section_after, name, NULL);
	if (d.before != NULL && d.after != NULL ? strcmp(d.before, d.after) != 0
						: d.before != d.after)
		c->found(&d, c->arg);
}

static void section_compare(const struct comparison *c, struct samba_difference d)
{
	const struct smb_section *before = &c->before->sections[d.section_before];
	const struct smb_section *after = &c->after->sections[d.section_after];

	for (size_t i = 0; i < before->n; i++)
		setting_compare(c, d, before->settings[i].name);
	for (size_t i = 0; i < after->n; i++)
		if (smb_section_text(before, after->settings[i].name) == NULL)
			setting_compare(c, d, after->settings[i].name);
}

void samba_compare(const struct smb_conf *before, const struct smb_conf *after,
		   bool is_after_registry,
		   void (*found)(const struct samba_difference *difference, void *arg), void *arg)
{
	const struct comparison c = { before, after, is_after_registry, found, arg };
	struct entry *b = entries_sort(before), *a = entries_sort(after);

	for (size_t i = 0, k = 0; i < before->n_sections || k < after->n_sections;) {
		const int order = i == before->n_sections  ? 1
				  : k == after->n_sections ? -1
							   : entry_compare(&b[i], &a[k]);
		struct samba_difference d = { .section_before = SAMBA_NO_SECTION,
					      .section_after = SAMBA_NO_SECTION };

		if (order >= 0) {
			d.section_after = a[k].section;
			d.section = after->sections[d.section_after].name;
			free(a[k++].key);
		}
		if (order <= 0) {
			d.section_before = b[i].section;
			d.section = before->sections[d.section_before].name;
			free(b[i++].key);
		}
		if (order == 0)
			section_compare(&c, d);
		else
			found(&d, arg);
	}
	free(a);
	free(b);
}

char *samba_value_text(const char *value)
{
	return value != NULL ? text_format("\"%.200s\"", value) : text_copy("not set");
}
