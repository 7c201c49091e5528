/* SPDX-License-Identifier: GPL-3.0-or-later */
/* index.c: see index.h */
#include "config.h"
#include "index.h"

#include <stdlib.h>
#include <string.h>
#include "tools/common/name.h"
#include "tools/common/text_list.h"

static struct samba_index_entry entry_of(const char *name, size_t section)
{
	return (struct samba_index_entry){ name_folded(slice_of(name, strlen(name))), section };
}

static int entry_compare(const void *a, const void *b)
{
	return strcmp(((const struct samba_index_entry *)a)->key,
		      ((const struct samba_index_entry *)b)->key);
}

struct samba_index samba_index_make(const struct smb_conf *conf)
{
	struct samba_index index = { allocated(calloc(conf->n_sections + 1, sizeof(*index.of))),
				     conf->n_sections };

	for (size_t i = 0; i < index.n; i++)
		index.of[i] = entry_of(i > 0 ? conf->sections[i].name : "", i);
	qsort(index.of, index.n, sizeof(*index.of), entry_compare);
	return index;
}

size_t samba_index_find(const struct samba_index *index, const char *name)
{
	const struct samba_index_entry wanted = entry_of(name, 0);
	const struct samba_index_entry *found =
	    index->n > 0 ? bsearch(&wanted, index->of, index->n, sizeof(wanted), entry_compare)
			 : NULL;

	free(wanted.key);
	return found != NULL ? found->section : 0;
}

void samba_index_free(struct samba_index *index)
{
	for (size_t i = 0; i < index->n; i++)
		free(index->of[i].key);
	free(index->of);
	*index = (struct samba_index){ .n = 0 };
}

size_t samba_section_find(const struct smb_conf *conf, const char *name)
{
	for (size_t i = 1; i < conf->n_sections; i++)
		if (name_equal(conf->sections[i].name, name))
			return i;
	return 0;
}
