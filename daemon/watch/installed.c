/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * installed.c: compares the installed Samba with the one that runs.
 *
 * cotdb-check asks the installed programs for their version, and returns it with a stamp of their files. Each report
 * takes that stamp again, so it never names a version that has just been replaced.
 */
#include "config.h"
#include "watch.h"

#include <string.h>
#include "lib/status/field.h"

static const char *build_text(const struct watch *w, const char *name)
{
	return field_text(field(w->findings_json, "smbd_build"), name, "");
}

void installed_check(struct watch *w)
{
	struct smbd_stamp now = smbd_stamp_of(build_text(w, "program"), build_text(w, "modules"));

	if (build_text(w, "program")[0] == '\0' || strcmp(now.text, w->installed.text) == 0)
		return;
	if (w->installed.text[0] != '\0' || strcmp(now.text, build_text(w, "stamp")) != 0) {
		task_request(&w->check, w->now_ms);
		task_request(&w->config, w->now_ms); /* testparm has changed too */
	}
	w->installed = now;
}

json *installed_json(const struct watch *w)
{
	const char *program = build_text(w, "program"), *version = build_text(w, "version"),
		   *error = build_text(w, "error");
	bool is_current =
	    program[0] != '\0' && strcmp(w->installed.text, build_text(w, "stamp")) == 0;
	bool is_known = is_current && error[0] == '\0';
	struct smbd_build running;
	bool is_running = smbd_build_read(w->options.text[OPTION_run_dir], &running);
	json *to = json_object_new_object();

	add_text(to, "running", is_running ? running.version : NULL);
	add_text(to, "installed", is_known ? version : NULL);
	add_text(to, "error", is_current && !is_known ? error : NULL);
	add_bool(to, "is_replaced",
		 is_running && program[0] != '\0' &&
		     (smbd_build_is_replaced(&running, program) ||
		      (is_known && strcmp(version, running.version) != 0)));
	if (w->conf.n_sections > 0)
		add_bool(to, "allows_mixed",
			 smb_conf_bool(&w->conf, 0, "allow unsafe cluster upgrade", false));
	return to;
}
