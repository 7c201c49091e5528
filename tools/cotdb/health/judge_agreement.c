/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_agreement.c: whether the nodes are one server: with the same shares, files, locks and users.
 *
 * Each is compared with the first one that can serve, so all nodes report the same.
 */
#include "config.h"
#include "judge.h"

#include <ctype.h>
#include <strings.h>

#define SETTLED_MS 3000U /* by then all nodes have noticed a change of a file that they share */

static bool is_changing(const struct node *n)
{
	return field(n->serving, "config.outdated_ms") != NULL ||
	       field_number(n->serving, "config.age_ms", 0) < SETTLED_MS;
}

/* The nodes do not read a change at the same moment, so a difference may be about to end */
static bool difference_counts(struct judge *j, const struct node *a, const struct node *b)
{
	if (!is_changing(a) && !is_changing(b))
		return true;
	unknown_addf(j, "whether the nodes agree: Samba's configuration has just changed");
	j->is_pending = true;
	return false;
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

/* [ group, id of the directory ] by the share's key; the caller's to put */
static json *index_of(const struct node *n)
{
	json *index = json_object_new_object();

	FOR_EACH_IN (group, field(n->serving, "shares")) {
		FOR_EACH_MEMBER(share, field(group, "names"))
		{
			json *entry = json_object_new_array();

			json_object_array_add(entry, json_object_get(group));
			json_object_array_add(entry, json_object_get(lh_entry_v(share)));
			json_object_object_add(index, key_of(member_name(share)).text, entry);
		}
	}
	return index;
}

enum difference { ABSENT, OTHER_STORAGE, LOCAL_STORAGE, OTHER_IDS, OTHER_MODULES, DIFFERENCES };

static const struct {
	enum problem problem;
	const char *what, *advice;
} differences[DIFFERENCES] = {
	[ABSENT] = { PROBLEM_SHARE_UNUSABLE, "not configured, unlike on",
		     "give all nodes the same smb.conf" },
	[OTHER_STORAGE] = { PROBLEM_FILES_DIFFER, "not the same directory as on",
			    "give the share the same path on all nodes, and mount the same file "
			    "system there" },
	[LOCAL_STORAGE] = { PROBLEM_SETTINGS_DIFFER, "a local directory, and so not the same as on",
			    "move it to the cluster file system, or remove the share" },
	[OTHER_IDS] = { PROBLEM_FILES_DIFFER, "the file ids differ from those on", NULL },
	[OTHER_MODULES] = { PROBLEM_SETTINGS_DIFFER, "'vfs objects' differs from that on", NULL },
};

static bool is_on_shared(const struct node *n, json *group)
{
	return field_bool(
	    field_find(n->serving, "storage", "mount", field_text(group, "mount", "")), "is_shared",
	    false);
}

static bool texts_differ(const char *a, const char *b)
{
	return a != NULL && b != NULL && strcmp(a, b) != 0;
}

/* Of n's share from the entry of other's index. DIFFERENCES: none */
static enum difference difference_of(const struct node *n, json *group, json *id,
				     const struct node *other, json *entry)
{
	json *theirs = list_at(entry, 0);

	if (entry == NULL)
		return field_number(other->serving, "shares_omitted", 0) == 0 ? ABSENT
									      : DIFFERENCES;
	if (texts_differ(json_object_get_string(id), json_object_get_string(list_at(entry, 1))))
		return is_on_shared(n, group) || is_on_shared(other, theirs) ? OTHER_STORAGE
									     : LOCAL_STORAGE;
	if (texts_differ(field_text(group, "device_id", NULL),
			 field_text(theirs, "device_id", NULL)))
		return OTHER_IDS;
	return texts_differ(field_text(group, "modules", NULL), field_text(theirs, "modules", NULL))
		   ? OTHER_MODULES
		   : DIFFERENCES;
}

/* Reports how `other` differs in the shares that n has, up to that difference */
static void shares_compare(struct judge *j, const struct node *n, const struct node *other,
			   enum difference last)
{
	struct names names[DIFFERENCES + 1] = { { 0 } };
	json *index = index_of(other);

	FOR_EACH_IN (group, field(n->serving, "shares")) {
		FOR_EACH_MEMBER(share, field(group, "names"))
		{
			json *entry =
			    json_object_object_get(index, key_of(member_name(share)).text);

			names_add(&names[difference_of(n, group, lh_entry_v(share), other, entry)],
				  member_name(share));
		}
	}
	for (enum difference d = 0; d <= last; d++)
		if (names[d].n > 0 && difference_counts(j, n, other))
			problem_addf(j, differences[d].problem,
				     (struct instance){ .node = other->name,
							.advice = differences[d].advice },
				     "%s %s: %s %s", names[d].n > 1 ? "shares" : "share",
				     names[d].text, differences[d].what, n->name);
	json_object_put(index);
}

/* ---- settings and users ---- */

static void setting_compare(struct judge *j, const struct node *first, const struct node *n,
			    const char *name)
{
	const char *ours =
	    json_object_get_string(json_object_object_get(field(first->serving, "settings"), name));
	const char *theirs =
	    json_object_get_string(json_object_object_get(field(n->serving, "settings"), name));

	if ((ours == NULL || theirs == NULL ? ours != theirs : strcasecmp(ours, theirs) != 0) &&
	    difference_counts(j, first, n))
		problem_addf(j, PROBLEM_SETTINGS_DIFFER, (struct instance){ .node = n->name },
			     "'%s' is %s, but %s on %s", name, theirs != NULL ? theirs : "not set",
			     ours != NULL ? ours : "not set", first->name);
}

static void accounts_compare(struct judge *j, const struct node *first, const struct node *n)
{
	const char *ours = field_text(first->serving, "sid", NULL),
		   *theirs = field_text(n->serving, "sid", NULL);
	struct instance one = { .node = n->name };
	struct names users = { 0 };

	if (texts_differ(ours, theirs))
		problem_addf(j, PROBLEM_SETTINGS_DIFFER, one,
			     "the server's SID is %s, but %s on %s", theirs, ours, first->name);
	FOR_EACH_MEMBER(user, field(first->serving, "users"))
	{
		json *uid;

		if (json_object_object_get_ex(field(n->serving, "users"), member_name(user),
					      &uid) &&
		    !json_object_equal(uid, lh_entry_v(user)))
			names_add(&users, member_name(user));
	}
	one.advice = "give each user of Samba an account with the same uid on all nodes";
	if (users.n > 0)
		problem_addf(j, PROBLEM_SETTINGS_DIFFER, one,
			     "the uid of %s differs from that on %s, or one node has none",
			     users.text, first->name);
}

static bool is_comparable(const struct node *n)
{
	return n->is_tested && field(n->serving, "settings") != NULL;
}

void judge_agreement(struct judge *j)
{
	const struct node *first = NULL;

	FOR_EACH_NODE (n, j)
		if (is_comparable(n) &&
		    (first == NULL || (node_has_fault(first) && !node_has_fault(n))))
			first = n;
	FOR_EACH_NODE (n, j) {
		if (n == first || !is_comparable(n))
			continue;
		shares_compare(j, first, n, DIFFERENCES - 1);
		shares_compare(j, n, first, ABSENT);
		FOR_EACH_MEMBER(setting, field(first->serving, "settings"))
		setting_compare(j, first, n, member_name(setting));
		FOR_EACH_MEMBER(setting, field(n->serving, "settings"))
		setting_compare(j, first, n, member_name(setting));
		if (first->has_accounts && n->has_accounts)
			accounts_compare(j, first, n);
	}
}
