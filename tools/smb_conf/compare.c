/* SPDX-License-Identifier: GPL-3.0-or-later */
/* compare.c: see compare.h */
#include "config.h"
#include "compare.h"

#include <stdlib.h>
#include <string.h>
#include "index.h"
#include "tools/common/text_list.h"

struct comparison {
	const struct smb_conf *before, *after;
	bool is_after_registry;
	void (*found)(const struct samba_difference *difference, void *arg);
	void *arg;
};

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
	struct samba_index b = samba_index_make(before), a = samba_index_make(after);

	for (size_t i = 0, k = 0; i < before->n_sections || k < after->n_sections;) {
		const int order = i == before->n_sections  ? 1
				  : k == after->n_sections ? -1
							   : strcmp(b.of[i].key, a.of[k].key);
		struct samba_difference d = { .section_before = SAMBA_NO_SECTION,
					      .section_after = SAMBA_NO_SECTION };

		if (order >= 0) {
			d.section_after = a.of[k++].section;
			d.section = after->sections[d.section_after].name;
		}
		if (order <= 0) {
			d.section_before = b.of[i++].section;
			d.section = before->sections[d.section_before].name;
		}
		if (order == 0)
			section_compare(&c, d);
		else
			found(&d, arg);
	}
	samba_index_free(&a);
	samba_index_free(&b);
}

char *samba_value_text(const char *value)
{
	return value != NULL ? text_format("\"%.200s\"", value) : text_copy("not set");
}
