/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_file_ids.c: whether a file has the same id through all shares that reach it. Each node compares its own shares
 * (daemon/watch/file_ids.c), and judge_agreement.c compares a share's directory between the nodes.
 */
#include "config.h"
#include "judge.h"

#include <stdlib.h>
#include "tools/common/text_list.h"

void ids_report(struct judge *j, struct instance one, const char *change)
{
	char *advice = text_format("file ids must not change under a running smbd, so stop it on "
				   "all nodes, %s, and start it again; to stop it",
				   change);

	one.advice = advice;
	one.command = FIX_STOP "RESOURCE";
	one.word = field_text(j->facts, "pacemaker.smbd.resource", NULL);
	problem_add(j, PROBLEM_FILES_DIFFER, one);
	free(advice);
}

/* cause: as cotdb-watch names it; more: there are others, which are not named */
static void conflict_report(struct judge *j, const struct node *n, const char *share,
			    const char *other, const char *cause, bool has_more)
{
	bool lacks_module = strcmp(cause, "module") == 0,
	     has_two_mounts = strcmp(cause, "mounts") == 0;
	char *change =
	    lacks_module ? text_format("add fileid to the 'vfs objects' of %.100s, with the fileid "
				       "settings of %.100s",
				       other, share)
	    : has_two_mounts
		? text_copy("let both shares use one mount of the filesystem")
		: text_copy("give both shares the same 'vfs objects' and fileid settings");
	char *detail =
	    text_format("shares %.100s and %.100s: the same files, but different file ids%s", share,
			other, has_more ? "; there are more such shares" : "");

	ids_report(j,
		   (struct instance){ .node = n->name,
				      .detail = detail,
				      .affected = "users of the two shares do not see each other's "
						  "locks, and can overwrite each other's changes" },
		   change);
	free(detail);
	free(change);
}

static void conflicts_judge(struct judge *j, const struct node *n)
{
	json *ids = field(n->serving, "file_ids");
	size_t left = field_count(ids, "conflicts");

	FOR_EACH_IN (one, field(ids, "conflicts"))
		conflict_report(j, n, field_text(one, "share", "?"), field_text(one, "other", "?"),
				field_text(one, "cause", ""),
				--left == 0 && field_number(ids, "conflicts_omitted", 0) > 0);
	if (field_bool(ids, "is_partial", false))
		not_tested_addf(j, "whether all files have one id: the shares reach too many "
				   "directories or mounts");
}

/* Whether other nodes can reach the files of that element of "excluded" */
static bool is_shared(const struct judge *j, const struct node *n, json *excluded)
{
	const char *birth = field_text(excluded, "birth", NULL);

	if (birth == NULL)
		return excluded != NULL;
	FOR_EACH_NODE (other, j)
		if (other != n &&
		    field_find(other->serving, "file_ids.excluded", "birth", birth) != NULL)
			return true;
	return false;
}

bool mount_is_excluded(const struct judge *j, const struct node *n, const char *mount)
{
	return n->has_file_ids &&
	       is_shared(j, n, field_find(n->serving, "file_ids.excluded", "mount", mount));
}

/* Device numbers that are equal now may differ after the next mount */
static void excluded_report(struct judge *j, const struct node *n, json *excluded)
{
	const char *share = field_text(excluded, "share", "?"),
		   *mount = field_text(excluded, "mount", "?");
	const char *setting = field_text(excluded, "setting", "?");
	const char *word =
	    strstr(setting, "fstype") != NULL ? field_text(excluded, "type", "?") : mount;
	const char *quote = strpbrk(word, " ,;") != NULL ? "\"" : "";
	const bool denies = strstr(setting, "deny") != NULL;
	char *detail = text_format("share %.100s: '%s' excludes %s", share, setting, mount);
	char *change = text_format(
	    "%s %s%s%s %s the '%s' of %.100s and of any other share that reaches it",
	    denies ? "remove" : "add", quote, word, quote, denies ? "from" : "to", setting, share);

	ids_report(
	    j,
	    (struct instance){
		.node = n->name,
		.detail = detail,
		.affected =
		    "whenever that mount's device number differs between nodes, their users do not "
		    "see each other's locks, and can overwrite each other's changes" },
	    change);
	free(change);
	free(detail);
}

/* Each mount is compared with the first node that has it */
static void nested_judge(struct judge *j, const struct node *n, json *ours)
{
	const char *mount = field_text(ours, "mount", "?");

	for (const struct node *other = j->nodes; other < n; other++) {
		json *theirs = field_find(other->serving, "file_ids.nested", "mount", mount);

		if (!other->has_file_ids || theirs == NULL)
			continue;
		if (texts_differ(field_text(ours, "device_id", NULL),
				 field_text(theirs, "device_id", NULL)) &&
		    !mount_is_excluded(j, n, mount) && difference_counts(j, other, n))
			problem_addf(j, PROBLEM_FILES_DIFFER, (struct instance){ .node = n->name },
				     "share %.100s: the file ids in %s differ from those on %s",
				     field_text(ours, "share", "?"), mount, other->name);
		return;
	}
}

/* A connection keeps the ids with which it has begun */
static void change_judge(struct judge *j, const struct node *n)
{
	json *change = field(n->serving, "changes.file_ids");
	const uint64_t ago_ms =
	    field_number(change, "ago_ms", 0) + field_number(n->serving, "age_ms", 0);

	if (change != NULL && field_number(n->status, "samba.oldest_connection_ms", 0) > ago_ms)
		problem_addf(j, PROBLEM_FILES_DIFFER,
			     (struct instance){ .node = n->name,
						.for_ms = ago_ms,
						.affected =
						    "clients that have connected before and after "
						    "the change do not see each other's locks",
						.advice = "let all clients reconnect",
						.command = "cotdb rolling-restart" },
			     "share %.100s: its file ids were changed while clients were connected",
			     field_text(change, "share", "?"));
}

void judge_file_ids(struct judge *j)
{
	FOR_EACH_NODE (n, j) {
		if (n->is_tested)
			change_judge(j, n);
		if (!n->has_file_ids)
			continue;
		conflicts_judge(j, n);
		FOR_EACH_IN (excluded, field(n->serving, "file_ids.excluded"))
			if (is_shared(j, n, excluded))
				excluded_report(j, n, excluded);
		FOR_EACH_IN (nested, field(n->serving, "file_ids.nested"))
			nested_judge(j, n, nested);
	}
}
