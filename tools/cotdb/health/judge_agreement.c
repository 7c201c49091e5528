/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_agreement.c: whether the nodes are one server: with the same shares, files, locks and users.
 *
 * Each is compared with the first one that can serve, so all nodes report the same.
 */
#include "config.h"
#include "judge.h"

#include <ctype.h>
#include <stdlib.h>
#include "tools/common/text_list.h"

#define SETTLED_MS 3000U /* by then all nodes have noticed a change of a file that they share */

/* Whether n has read its configuration so recently that the other's facts may be from before the same change */
static bool is_changing(const struct node *n, const struct node *other)
{
	return field(n->serving, "config.outdated_ms") != NULL ||
	       field_number(n->serving, "age_ms", 0) +
		       field_number(n->serving, "config.age_ms", 0) <
		   field_number(other->serving, "age_ms", 0) + SETTLED_MS;
}

bool difference_counts(struct judge *j, const struct node *a, const struct node *b)
{
	if (!is_changing(a, b) && !is_changing(b, a))
		return true;
	unknown_addf(j, "whether the nodes agree: Samba's configuration has just changed");
	j->is_pending = true;
	return false;
}

/* testparm leaves out defaults and what it does not know, and both change with its version */
static bool has_same_samba(const struct node *a, const struct node *b)
{
	const char *version = field_text(a->serving, "digests.version", NULL);

	return version != NULL && field_is(b->serving, "digests.version", version);
}

/* ---- shares ---- */

struct share_key {
	char text[256];
};

/* Samba ignores case */
static struct share_key key_of(const char *name)
{
	struct share_key key = { "" };

	for (size_t i = 0; name[i] != '\0' && i < sizeof(key.text) - 1; i++)
		key.text[i] = (char)tolower((unsigned char)name[i]);
	return key;
}

enum { ENTRY_GROUP, ENTRY_DIRECTORY, ENTRY_DIGEST, ENTRY_NAME };

/* A list of the above for each share, by its key; the caller's to put */
static json *index_of(const struct node *n)
{
	json *index = json_object_new_object();

	FOR_EACH_IN (group, field(n->serving, "shares")) {
		size_t i = 0;

		FOR_EACH_MEMBER (share, field(group, "names")) {
			json *entry = json_object_new_array();

			json_object_array_add(entry, json_object_get(group));
			json_object_array_add(entry, json_object_get(lh_entry_v(share)));
			json_object_array_add(entry,
					      json_object_get(field_at(group, "digests", i++)));
			json_object_array_add(entry, json_object_new_string(member_name(share)));
			json_object_object_add(index, key_of(member_name(share)).text, entry);
		}
	}
	return index;
}

static const char *entry_text(json *entry, size_t which)
{
	return json_object_get_string(list_at(entry, which));
}

enum difference {
	ABSENT,
	ABSENT_OPTIONAL,
	OTHER_STORAGE,
	LOCAL_STORAGE,
	OTHER_IDS,
	OTHER_DEVICES,
	OTHER_MODULES,
	OTHER_SETTINGS,
	DIFFERENCES
};

static const struct {
	enum problem problem;
	const char *what, *advice;
} differences[DIFFERENCES] = {
	[ABSENT] = { PROBLEM_SHARE_UNUSABLE, "not configured, unlike on",
		     "give all nodes the same smb.conf" },
	[ABSENT_OPTIONAL] = { PROBLEM_SHARE_LIMITED, "not configured, unlike on",
			      "give all nodes the same smb.conf" },
	[OTHER_STORAGE] = { PROBLEM_FILES_DIFFER, "not the same directory as on",
			    "give the share the same path on all nodes, and mount the same "
			    "filesystem there" },
	[LOCAL_STORAGE] = { PROBLEM_SETTINGS_DIFFER, "a local directory, and so not the same as on",
			    "move it to the cluster filesystem, or remove the share" },
	[OTHER_IDS] = { PROBLEM_FILES_DIFFER, "the file ids differ from those on", NULL },
	[OTHER_DEVICES] = { PROBLEM_FILES_DIFFER, "the file ids differ from those on",
			    "add fileid to the 'vfs objects' of each such share (its own list "
			    "replaces that of [global])" },
	[OTHER_MODULES] = { PROBLEM_SETTINGS_DIFFER, "'vfs objects' differs from that on", NULL },
	[OTHER_SETTINGS] = { PROBLEM_SETTINGS_DIFFER, "the settings differ from those on", NULL },
};

static bool is_on_shared(const struct node *n, json *group)
{
	return field_bool(
	    field_find(n->serving, "storage", "mount", field_text(group, "mount", "")), "is_shared",
	    false);
}

static bool has_id_module(json *group)
{
	const char *modules = field_text(group, "modules", "");

	return strstr(modules, "fileid") != NULL || strstr(modules, "glusterfs_fuse") != NULL;
}

/* The difference between the entries of a share on n and on the other node. DIFFERENCES: none */
static enum difference difference_of(const struct judge *j, const struct node *n, json *ours,
				     const struct node *other, json *theirs)
{
	json *group = list_at(ours, ENTRY_GROUP), *their_group = list_at(theirs, ENTRY_GROUP);

	if (theirs == NULL && field_number(other->serving, "shares_omitted", 0) > 0)
		return DIFFERENCES;
	if (theirs == NULL)
		return field_bool(group, "is_optional", false) ? ABSENT_OPTIONAL : ABSENT;
	if (texts_differ(entry_text(ours, ENTRY_DIRECTORY), entry_text(theirs, ENTRY_DIRECTORY)))
		return is_on_shared(n, group) || is_on_shared(other, their_group) ? OTHER_STORAGE
										  : LOCAL_STORAGE;
	if (texts_differ(field_text(group, "device_id", NULL),
			 field_text(their_group, "device_id", NULL)) &&
	    !mount_is_excluded(j, n, field_text(group, "mount", "")))
		return has_id_module(group) || has_id_module(their_group) ? OTHER_IDS
									  : OTHER_DEVICES;
	if (texts_differ(field_text(group, "modules", NULL),
			 field_text(their_group, "modules", NULL)))
		return OTHER_MODULES;
	return texts_differ(entry_text(ours, ENTRY_DIGEST), entry_text(theirs, ENTRY_DIGEST))
		   ? OTHER_SETTINGS
		   : DIFFERENCES;
}

/* Reports how `other` differs in the shares that n has, from one kind of difference to another */
static void shares_compare(struct judge *j, const struct node *n, const struct node *other,
			   enum difference from, enum difference to)
{
	struct names names[DIFFERENCES + 1] = { { 0 } };
	const char *example[DIFFERENCES + 1] = { NULL };
	json *ours = index_of(n), *theirs = index_of(other);

	FOR_EACH_MEMBER (share, ours) {
		const char *name = entry_text(lh_entry_v(share), ENTRY_NAME);
		enum difference d =
		    difference_of(j, n, lh_entry_v(share), other,
				  json_object_object_get(theirs, member_name(share)));

		if (names[d].n == 0)
			example[d] = name;
		names_add(&names[d], name);
	}
	for (enum difference d = from; d <= to; d++) {
		struct instance one = { .node = other->name, .advice = differences[d].advice };
		char *detail;

		if (names[d].n == 0 || !difference_counts(j, n, other))
			continue;
		one.detail = detail =
		    text_format("%s %s: %s %s", names[d].n > 1 ? "shares" : "share", names[d].text,
				differences[d].what, n->name);
		if (d >= OTHER_MODULES)
			sections_differ(j, other, example[d], detail);
		else if (d == OTHER_DEVICES)
			ids_report(j, one, differences[d].advice);
		else
			problem_add(j, differences[d].problem, one);
		free(detail);
	}
	json_object_put(theirs);
	json_object_put(ours);
}

/* ---- all ---- */

static bool is_comparable(const struct node *n)
{
	return n->is_tested && field(n->serving, "settings") != NULL;
}

/* A node whose Samba is not that of the first is compared with another that has the same */
static void versions_compare(struct judge *j, const struct node *first, const struct node *n)
{
	not_tested_addf(j, "whether %s and %s agree on all settings: Samba's versions differ",
			first->name, n->name);
	for (const struct node *other = j->nodes; other < n; other++) {
		if (is_comparable(other) && has_same_samba(other, n)) {
			shares_compare(j, other, n, OTHER_SETTINGS, OTHER_SETTINGS);
			globals_compare(j, other, n);
			return;
		}
	}
}

void judge_agreement(struct judge *j)
{
	const struct node *first = NULL;

	FOR_EACH_NODE (n, j) {
		if (!is_comparable(n))
			continue;
		idmap_judge(j, n);
		if (first == NULL || (node_has_fault(first) && !node_has_fault(n)))
			first = n;
	}
	FOR_EACH_NODE (n, j) {
		if (n == first || !is_comparable(n))
			continue;
		shares_compare(j, first, n, ABSENT,
			       has_same_samba(first, n) ? OTHER_SETTINGS : OTHER_MODULES);
		shares_compare(j, n, first, ABSENT, ABSENT_OPTIONAL);
		settings_compare(j, first, n);
		if (has_same_samba(first, n))
			globals_compare(j, first, n);
		else
			versions_compare(j, first, n);
		if (first->has_accounts && n->has_accounts)
			identities_compare(j, first, n);
	}
}
