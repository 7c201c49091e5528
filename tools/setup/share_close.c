/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * share_close.c: disconnects the clients of the shares whose locking changes (registry.h).
 *
 * An open file must not meet the new settings. It would keep its lease. smbd releases its locks in the kernel only while
 * POSIX locks are on, and panics if they are on and it has taken none (decrement_lock_ref_count()).
 *
 * An smbd goes by the settings that it has loaded. At close-share it first closes the share's files, and then loads the
 * registry again (conn_force_tdis_done()). So the new settings are written just before, and no reload comes in between:
 * the share is closed with its old settings, and a client that connects again at once gets the new ones.
 */
#include "config.h"
#include "registry.h"

#include <stdlib.h>
#include "tools/common/name.h"

#define ADVICE "; see smbstatus --shares, and run this command again"

/* The connections to shares on all nodes, as "tcons" (source3/utils/status_json.c). The caller puts the result. NULL:
 * they are not known. */
static json *connections_read(void)
{
	char *text = command_output(WORDS("smbstatus", "--json", "--shares"));
	json *answer = text != nullptr ? json_tokener_parse(text) : nullptr;

	free(text);
	return answer;
}

/* smbd serves [homes] under each user's name (lp_add_home()) */
static bool is_closed(const struct setup *s, const struct texts *shares, const char *service)
{
	return texts_have_name(shares, service) ||
	       (texts_have_name(shares, "homes") && !name_equal(service, "IPC$") &&
		samba_section_find(&s->registry.effective, service) == 0);
}

/* The ids of the connections to these shares, each with the name of its share. The caller puts the result. NULL: they
 * are not known. */
static json *clients_find(const struct setup *s, const struct texts *shares)
{
	json *all = connections_read(),
	     *found = all != nullptr ? json_object_new_object() : nullptr;

	FOR_EACH_MEMBER (one, field(all, "tcons")) {
		const char *service = field_text(lh_entry_v(one), "service", "");

		if (is_closed(s, shares, service))
			add_text(found, member_name(one), service);
	}
	json_object_put(all);
	return found;
}

/* A run that was interrupted after the change may not have closed the shares yet */
void shares_to_close_find(const struct setup *s, const struct registry_changes *changes,
			  struct texts *shares)
{
	const struct texts *named[] = { &s->smb_only, &s->mixed };

	if (s->may_change_ids || s->restarts_smbd)
		return;
	for (size_t i = 0; i < changes->n; i++)
		if (changes->of[i].closes_share)
			texts_add(shares, "%s", changes->of[i].section);
	for (size_t i = 0; i < COUNT(named) && s->may_be_repeated; i++)
		for (size_t k = 0; k < named[i]->n; k++)
			if (!texts_have_name(shares, named[i]->text[k]) &&
			    samba_section_find(&s->registry.effective, named[i]->text[k]) != 0)
				texts_add(shares, "%s", named[i]->text[k]);
}

void shares_close_plan(struct setup *s, const struct texts *shares)
{
	json *clients = shares->n > 0 ? clients_find(s, shares) : nullptr;
	char *names = texts_join(shares, "], [");

	if (clients != nullptr)
		texts_add(
		    &s->plan,
		    "close [%s] on all nodes for the change: clients lose their open files and "
		    "locks there, and can connect again at once (connections now: %d)",
		    names, json_object_object_length(clients));
	else if (shares->n > 0)
		setup_refuse(s, "[%s] must be closed for the change, but smbstatus --shares fails",
			     names);
	json_object_put(clients);
	free(names);
}

struct closing {
	const struct setup *s;
	const struct texts *shares;
	json *clients; /* at the beginning */
};

static bool have_left(void *arg, struct verdict *v)
{
	const struct closing *c = arg;
	json *now = clients_find(c->s, c->shares);

	if (now == nullptr)
		return not_yet(v, "smbstatus --shares fails");
	v->total = v->done = (size_t)json_object_object_length(c->clients);
	FOR_EACH_MEMBER (one, c->clients)
		v->done -= json_object_object_get_ex(now, member_name(one), nullptr) != 0;
	json_object_put(now);
	return v->done == v->total || not_yet(v, "smbd has not closed all connections");
}

static int close_send(struct setup *s, const char *share)
{
	return command_change(s, WORDS("smbcontrol", "--", "all", "close-share", share), nullptr);
}

/* The names under which [homes] is served, and the wait */
static int close_finish(struct setup *s, struct closing *c)
{
	const struct wait w = { s->t, s->t->deadline_ms, "setup is unfinished", ADVICE };
	int code = 0;

	FOR_EACH_MEMBER (one, c->clients) {
		const char *service = json_object_get_string(lh_entry_v(one));

		if (code == 0 && !texts_have_name(c->shares, service))
			code = close_send(s, service);
	}
	return code != 0 ? code : wait_for(&w, have_left, c);
}

int shares_close_and_write(struct setup *s, const struct texts *shares,
			   const struct registry_changes *changes)
{
	struct closing c = { s, shares, clients_find(s, shares) };
	int code = 0;

	if (c.clients == nullptr)
		return tool_fail(s->t, TOOL_EXIT_FAILED,
				 "setup is unfinished: smbstatus fails" ADVICE);
	/* An smbd whose client has left the share forgets it (lp_killunused()), and so loads it anew when it is needed */
	if (changes->n > 0 &&
	    (code = command_change(s, WORDS("smbcontrol", "all", "reload-config"), nullptr)) == 0)
		code = registry_changes_write(s, changes);
	for (size_t i = 0; code == 0 && i < shares->n; i++)
		code = close_send(s, shares->text[i]);
	if (code == 0)
		code = close_finish(s, &c);
	json_object_put(c.clients);
	return code;
}
