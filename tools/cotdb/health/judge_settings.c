/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * judge_settings.c: whether the nodes have the same global settings, SID and username map.
 *
 * A problem's detail goes into `cotdb report`, which knows only its own node's secrets. So it has no user's name, and
 * only the values that report/public.def lets through.
 */
#include "config.h"
#include "judge.h"

#include <stdlib.h>
#include <strings.h>
#include "lib/samba/smb_conf.h"
#include "lib/shell_word.h"
#include "tools/common/text_list.h"

void sections_differ(struct judge *j, const struct node *n, const char *section, const char *detail)
{
	const char *path = field_text(n->serving, "config.path", SMB_CONF_PATH);
	bool is_default = strcmp(path, SMB_CONF_PATH) == 0;
	char *command =
	    text_format("testparm -s%s%s%s%s", section != NULL ? " --section-name=" : "",
			section != NULL ? shell_word(section).text : "", is_default ? "" : " ",
			is_default ? "" : shell_path(path).text);

	problem_add(j, PROBLEM_SETTINGS_DIFFER,
		    (struct instance){ .node = n->name,
				       .detail = detail,
				       .advice = "give all nodes the same smb.conf; to see the "
						 "difference, run this on both nodes",
				       .command = command });
	free(command);
}

/* ---- by their values ---- */

static bool value_is_public(const char *name)
{
	const char *option = strrchr(name, ':');

	return option == NULL || strcmp(option, ":backend") == 0 || strcmp(option, ":range") == 0 ||
	       strcmp(option, ":rangesize") == 0;
}

static const char *member_text(json *object, const char *name)
{
	return json_object_get_string(json_object_object_get(object, name));
}

static void setting_compare(struct judge *j, const struct node *first, const struct node *n,
			    const char *name)
{
	const char *ours = member_text(field(first->serving, "settings"), name),
		   *theirs = member_text(field(n->serving, "settings"), name);
	char *detail;

	if ((ours == NULL || theirs == NULL ? ours == theirs : strcasecmp(ours, theirs) == 0) ||
	    !difference_counts(j, first, n))
		return;
	if (value_is_public(name))
		detail = text_format("'%s' is %s, but %s on %s", name,
				     theirs != NULL ? theirs : "not set",
				     ours != NULL ? ours : "not set", first->name);
	else
		detail = text_format("'%s' differs from that on %s", name, first->name);
	sections_differ(j, n, "global", detail);
	free(detail);
}

void settings_compare(struct judge *j, const struct node *first, const struct node *n)
{
	FOR_EACH_MEMBER (setting, field(first->serving, "settings"))
		setting_compare(j, first, n, member_name(setting));
	FOR_EACH_MEMBER (setting, field(n->serving, "settings"))
		setting_compare(j, first, n, member_name(setting));
}

/* "LOW-HIGH", from which cotdb-watch has dropped the spaces */
static bool is_range(const char *text)
{
	char *end;
	unsigned long low = strtoul(text, &end, 10);

	return end != text && *end == '-' && strtoul(end + 1, NULL, 10) >= low;
}

/* Every idmap backend maps only within its range. Without one, smbd still admits a user who has a Unix account. */
void idmap_judge(struct judge *j, const struct node *n)
{
	json *settings = field(n->serving, "settings");
	const char *security = member_text(settings, "security");

	if (security == NULL ||
	    (strcasecmp(security, "ADS") != 0 && strcasecmp(security, "DOMAIN") != 0))
		return;
	FOR_EACH_MEMBER (setting, settings) {
		const char *option = strrchr(member_name(setting), ':');
		const char *value = json_object_get_string(lh_entry_v(setting));

		if (option != NULL && strcmp(option, ":range") == 0 && value != NULL &&
		    is_range(value))
			return;
	}
	problem_add(j, PROBLEM_IDMAP_MISSING, (struct instance){ .node = n->name });
}

/* ---- by their digests ---- */

void globals_compare(struct judge *j, const struct node *first, const struct node *n)
{
	json *ours = field(first->serving, "digests.globals"),
	     *theirs = field(n->serving, "digests.globals");
	struct names names = { 0 };
	char *detail;

	FOR_EACH_MEMBER (m, ours) {
		if (!json_object_equal(lh_entry_v(m),
				       json_object_object_get(theirs, member_name(m))))
			names_add(&names, member_name(m));
	}
	FOR_EACH_MEMBER (m, theirs) {
		if (!json_object_object_get_ex(ours, member_name(m), NULL))
			names_add(&names, member_name(m));
	}
	if ((names.n == 0 && field_is(n->serving, "digests.rest",
				      field_text(first->serving, "digests.rest", ""))) ||
	    !difference_counts(j, first, n))
		return;
	if (names.n > 0)
		detail =
		    text_format("[global]: not the same as on %s: %s", first->name, names.text);
	else
		detail =
		    text_format("printers or other settings differ from those on %s", first->name);
	sections_differ(j, n, names.n > 0 ? "global" : NULL, detail);
	free(detail);
}

/* ---- who the server and its users are ---- */

void identities_compare(struct judge *j, const struct node *first, const struct node *n)
{
	const char *ours = field_text(first->serving, "sid", NULL),
		   *theirs = field_text(n->serving, "sid", NULL);
	struct instance one = { .node = n->name };

	if (texts_differ(ours, theirs))
		problem_addf(j, PROBLEM_SETTINGS_DIFFER, one,
			     "the cluster's SID is %s, but %s on %s", theirs, ours, first->name);
	one.advice = "keep that file on the cluster filesystem, where no user can change it";
	if (first->has_directories && n->has_directories &&
	    texts_differ(field_text(first->serving, "directories.username_map", NULL),
			 field_text(n->serving, "directories.username_map", NULL)))
		problem_addf(j, PROBLEM_SETTINGS_DIFFER, one,
			     "the file of 'username map' differs from that on %s", first->name);
}
