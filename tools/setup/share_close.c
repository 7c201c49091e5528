/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * share_close.c: keeps clients out of the shares whose locking changes (registry.h).
 *
 * An open file must not meet the new settings. It would keep its lease. smbd releases its locks in the kernel only while
 * POSIX locks are on, and panics if they are on and it has taken none (decrement_lock_ref_count()). smbd loads the
 * registry again at many occasions, even between two connections that it closes (conn_force_tdis_done()), and clients
 * connect again at once. So a share is unavailable, and has no client, when its settings change.
 *
 * CLOSED_SETTING says that setup has made the share unavailable. After an interruption, any later run opens it again.
 */
#include "config.h"
#include "registry.h"

#include <stdlib.h>
#include "lib/samba/share.h"

#define AVAILABLE "available"

/* Adds the share of each connection to one of these shares, on all nodes (source3/utils/status_json.c). False: they are
 * not known. */
static bool connections_find(const struct texts *shares, struct texts *connected)
{
	char *text = command_output(WORDS("smbstatus", "--json", "--shares"));
	json *all = text != nullptr ? json_tokener_parse(text) : nullptr;
	const bool is_known = field(all, "tcons") != nullptr;

	FOR_EACH_MEMBER (one, field(all, "tcons")) {
		const char *share = field_text(lh_entry_v(one), "service", "");

		if (texts_have_name(shares, share))
			texts_add(connected, "%s", share);
	}
	json_object_put(all);
	free(text);
	return is_known;
}

void closing_disregard(struct smb_conf *conf)
{
	for (size_t i = 1; i < conf->n_sections; i++) {
		struct smb_setting *own =
		    conf->settings + (conf->sections[i].settings - conf->settings);

		for (size_t k = 0; k < conf->sections[i].n; k++)
			if (smb_name_equal(own[k].name, AVAILABLE) &&
			    share_turns_on(conf, i, CLOSED_SETTING))
				own[k].value = "Yes";
	}
}

struct closing closing_find(const struct setup *s, const struct registry_changes *changes)
{
	const struct smb_conf *conf = &s->registry.effective, *own = &s->registry.own;
	struct closing c = {};

	for (size_t i = 1; i < own->n_sections; i++)
		if (share_turns_on(own, i, CLOSED_SETTING))
			texts_add(&c.marked, "%s", own->sections[i].name);
	for (size_t i = 0; i < changes->n && !s->may_change_ids && !s->restarts_smbd; i++) {
		const char *share = changes->of[i].section;

		if (!changes->of[i].closes_share)
			continue;
		texts_add(&c.shares, "%s", share);
		if (smb_conf_bool(conf, samba_section_find(conf, share), AVAILABLE, true) &&
		    !texts_have_name(&c.marked, share))
			texts_add(&c.marked, "%s", share);
	}
	return c;
}

void closing_free(struct closing *c)
{
	texts_free(&c->shares);
	texts_free(&c->marked);
}

void closing_plan(struct setup *s, const struct closing *c)
{
	char *names = texts_join(&c->shares, "], [");
	struct texts connected = {};

	if (c->shares.n > 0 && connections_find(&c->shares, &connected))
		texts_add(
		    &s->plan,
		    "close [%s] on all nodes during the change, for some seconds: clients lose "
		    "their open files and locks there (connections now: %zu)",
		    names, connected.n);
	else if (c->shares.n > 0)
		setup_refuse(s, "[%s] must be closed for the change, but smbstatus --shares fails",
			     names);
	for (size_t i = 0; i < c->marked.n; i++)
		if (!texts_have_name(&c->shares, c->marked.text[i]))
			texts_add(&s->plan, "open [%s] again, which an interrupted run has closed",
				  c->marked.text[i]);
	texts_free(&connected);
	free(names);
}

/* Writes that setting in all these shares; value nullptr: deletes it */
static int shares_set(struct setup *s, const struct texts *shares, const char *name,
		      const char *value)
{
	struct registry_changes changes = {};
	int code = 0;

	for (size_t i = 0; i < shares->n; i++) {
		struct registry_change *change = registry_change_of(&changes, shares->text[i]);

		layout_set(&change->pairs, name, value != nullptr ? value : "yes");
		change->deleted = value == nullptr ? name : nullptr;
	}
	if (changes.n > 0)
		code = registry_changes_write(s, &changes);
	registry_changes_free(&changes);
	return code;
}

/* Sends close-share again for a client that has got in before its smbd has reloaded */
static bool all_have_left(void *shares, struct verdict *v)
{
	struct texts connected = {}, sent = {};
	bool have_left =
	    connections_find(shares, &connected) || not_yet(v, "smbstatus --shares fails");

	for (size_t i = 0; i < connected.n; i++) {
		if (texts_have(&sent, connected.text[i]))
			continue;
		texts_add(&sent, "%s", connected.text[i]);
		free(command_output(
		    WORDS("smbcontrol", "--", "all", "close-share", connected.text[i])));
		have_left = not_yet(v, "[%s] still has clients", connected.text[i]);
	}
	texts_free(&sent);
	texts_free(&connected);
	return have_left;
}

int closing_begin(struct setup *s, struct closing *c)
{
	const struct wait w = { s->t, s->t->deadline_ms, "setup is unfinished",
				"; see smbstatus --shares. The share stays closed until you run "
				"cotdb setup again" };
	int code;

	if (c->shares.n == 0)
		return 0;
	if ((code = shares_set(s, &c->marked, CLOSED_SETTING, "yes")) != 0 ||
	    (code = shares_set(s, &c->marked, AVAILABLE, "no")) != 0 ||
	    (code = command_change(s, WORDS("smbcontrol", "all", "reload-config"), nullptr)) != 0)
		return code;
	return wait_for(&w, all_have_left, &c->shares);
}

int closing_end(struct setup *s, const struct closing *c)
{
	const bool is_default = smb_conf_bool(&s->registry.effective, 0, AVAILABLE, true);
	const int code = shares_set(s, &c->marked, AVAILABLE, is_default ? nullptr : "yes");

	s->changes_shares |= c->marked.n > 0;
	return code != 0 ? code : shares_set(s, &c->marked, CLOSED_SETTING, nullptr);
}
