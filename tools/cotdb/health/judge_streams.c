/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_streams.c: whether the nodes give a named stream the same id (share_hashes_device() says why they may not).
 *
 * Each share is compared with the first node that reports a device for it. Nodes that disagree on the directory or on
 * the ids of plain files are not compared, because judge_agreement.c reports that.
 */
#include "config.h"
#include "judge.h"

#include <ctype.h>
#include <stdlib.h>
#include "tools/common/text_list.h"

/* The caller frees the result. Samba ignores the case of a name. */
static char *key_of(json *group, struct lh_entry *share)
{
	const char *directory = json_object_get_string(lh_entry_v(share));
	char *key = text_format("%s %s %s", field_text(group, "device_id", ""),
				directory != NULL ? directory : "", member_name(share));

	for (char *c = key; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	return key;
}

enum { FIRST_DEVICE, FIRST_NODE };

static const char *first_text(json *first, size_t which)
{
	return json_object_get_string(list_at(first, which));
}

/* Reports the names, if there are any, and empties them */
static void names_report(struct judge *j, const struct node *n, const char *device, json *first,
			 struct names *names)
{
	if (names->n > 0)
		problem_addf(j, PROBLEM_STREAM_IDS_DIFFER, (struct instance){ .node = n->name },
			     "%s %s: the device number is %s, but %s on %s",
			     names->n > 1 ? "shares" : "share", names->text, device,
			     first_text(first, FIRST_DEVICE), first_text(first, FIRST_NODE));
	*names = (struct names){ 0 };
}

/* firsts: by a share's key, the device and the name of the first node that has it */
static void group_compare(struct judge *j, const struct node *n, json *group, json *firsts)
{
	const char *device = field_text(group, "stream_device", NULL);
	json *own, *other = NULL;
	struct names names = { 0 };

	if (device == NULL)
		return;
	own = json_object_new_array();
	json_object_array_add(own, json_object_new_string(device));
	json_object_array_add(own, json_object_new_string(n->name));
	FOR_EACH_MEMBER (share, field(group, "names")) {
		char *key = key_of(group, share);
		json *first;

		if (!json_object_object_get_ex(firsts, key, &first)) {
			json_object_object_add(firsts, key, json_object_get(own));
		} else if (texts_differ(device, first_text(first, FIRST_DEVICE))) {
			if (first != other)
				names_report(j, n, device, other, &names);
			other = first;
			names_add(&names, member_name(share));
		}
		free(key);
	}
	names_report(j, n, device, other, &names);
	json_object_put(own);
}

void judge_streams(struct judge *j)
{
	json *firsts = json_object_new_object();

	FOR_EACH_NODE (n, j) {
		if (!n->is_tested)
			continue;
		FOR_EACH_IN (group, field(n->serving, "shares"))
			group_compare(j, n, group, firsts);
	}
	json_object_put(firsts);
}
