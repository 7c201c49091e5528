/* SPDX-License-Identifier: GPL-3.0-or-later */
/* scripts.c: the site's event scripts as resources of ocf:cotdb:events, and its notifications as an alert (write.h) */
#include "config.h"
#include "write.h"

#include <stdlib.h>
#include "tools/common/text_list.h"

#define ALERT_AGENT PKGDATADIR "/alert_notify.sh"

/* 0: ctdbd's default applies */
static unsigned int seconds_of(const struct migrate_config *c, enum migrate_use use)
{
	uint32_t seconds = 0;

	return migrate_tunable(migrate_find(c, use), &seconds) && seconds <= 3600 ? seconds : 0;
}

static void events_write(struct migrate_writer *w)
{
	const unsigned int event_s = seconds_of(w->c, MIGRATE_EVENT_TIMEOUT);
	struct layout_plan plan = { .n = 0 };
	struct layout_object *p =
	    layout_events(&plan, &(struct layout_spec){ .clone_max = w->carried.clone_max },
			  seconds_of(w->c, MIGRATE_INTERVAL), event_s);
	char text[32];

	(void)snprintf(text, sizeof(text), "%u", event_s);
	if (event_s != 0)
		migrate_param(w, p, NULL, "event_timeout", text);
	if (w->carried.config_dir != NULL)
		migrate_param(w, p, NULL, "config_dir", w->carried.config_dir);
	for (size_t i = 0; i < w->addresses; i++) {
		(void)snprintf(text, sizeof(text), "p_ip%zu", i + 1);
		layout_address_events(&plan, text, w->c->address[i].ip);
	}
	migrate_write_plan(w, &plan);
}

static void alert_write(struct migrate_writer *w)
{
	const bool is_crm = w->spec->output == LAYOUT_CRM;
	char *option =
	    text_format("script=%s/notify.sh",
			w->carried.config_dir != NULL ? w->carried.config_dir : MIGRATE_CONFIG_DIR);
	char *agent = migrate_quote(ALERT_AGENT), *quoted = migrate_quote(option);

	if (migrate_has_odd_characters(option) || (is_crm && !migrate_crm_takes(option)))
		migrate_problem(w->c, "ctdb_config_dir", 0, "give that directory a plain name");
	else
		fprintf(w->out,
			is_crm ? "alert " MIGRATE_ALERT " %s attributes %s\n"
			       : "pcs -f \"$cib\" alert create id=" MIGRATE_ALERT
				 " path=%s options %s\n",
			agent, quoted);
	text_list_add(&w->made, &w->mades, MIGRATE_ALERT);
	free(quoted);
	free(agent);
	free(option);
}

void migrate_scripts(struct migrate_writer *w)
{
	fputc('\n', w->out);
	migrate_comment(w, "---- event scripts and notifications");
	migrate_explain(w, MIGRATE_SCRIPTS);
	if (migrate_find(w->c, MIGRATE_EVENTS) != NULL)
		events_write(w);
	else
		migrate_comment(w, "No event script has to be carried over.");
	if (migrate_find(w->c, MIGRATE_NOTIFY) != NULL)
		alert_write(w);
}
