/* SPDX-License-Identifier: GPL-3.0-or-later */
/* report.c: what cotdb-watch knows, as the JSON of doc/design/serving.md */
#include "config.h"
#include "watch.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/sysmacros.h>
#include "lib/monotonic.h"

/* With the limit of findings, these keep the facts below SERVING_FACTS_MAX */
#define SHARES_BYTES   (660U << 10)
#define ACCOUNTS_BYTES (128U << 10) /* what they take beyond that is at the cost of the shares */
#define STORAGE_BYTES  (64U << 10)
#define SETTINGS_MAX   200
#define PATHS_MAX      20 /* in a group */

static const char *const state_names[] = {
	[STATE_UNTESTED] = "untested",	 [STATE_OK] = "ok",
	[STATE_UNCHECKED] = "unchecked", [STATE_MISSING] = "missing",
	[STATE_READ_ONLY] = "read-only", [STATE_FAILED] = "failed",
	[STATE_HANGS] = "hangs",	 [STATE_NOT_MOUNTED] = "not-mounted",
};

/* Adds the time since then_ms, or null if that is 0 */
static void add_age(json *to, const char *name, const struct watch *w, uint64_t then_ms)
{
	json_object_object_add(
	    to, name, then_ms != 0 ? json_object_new_uint64(ms_since(w->now_ms, then_ms)) : NULL);
}

static size_t json_bytes(json *value)
{
	return strlen(json_object_to_json_string_ext(value, REPORT_STYLE));
}

/* ---- each second ---- */

/* input: the task on whose result it depends */
static json *task_json(const struct watch *w, const struct task *t, const struct task *input)
{
	const char *error = t->error[0] != '\0' ? t->error : input->error;
	json *to = json_object_new_object();

	add_age(to, "age_ms", w, t->done_ms);
	add_age(to, "outdated_ms", w, t->outdated_ms != 0 ? t->outdated_ms : input->outdated_ms);
	add_text(to, "error", error[0] != '\0' ? error : NULL);
	return to;
}

/* NULL: the storage is not full, or no client could write to it anyway. CephFS has no limit on inodes, whatever it
 * reports. */
static const char *shortage_name(const struct watch *w, const struct storage *s)
{
	if (s->state != STATE_OK || s->seen.is_read_only || s->seen.shortage == SHORTAGE_NONE ||
	    (s->seen.shortage == SHORTAGE_INODES && strstr(s->type, "ceph") != NULL))
		return NULL;
	for (const struct share *share = s->first; share != NULL; share = share->next)
		if (share_is_writable(&w->conf, share->section))
			return s->seen.shortage == SHORTAGE_INODES ? "inodes" : "space";
	return NULL;
}

static json *storage_json(const struct watch *w, const struct storage *s)
{
	json *to = json_object_new_object();

	add_text(to, "mount", s->directory);
	add_text(to, "type", s->is_mounted ? s->type : NULL);
	add_text(to, "source", s->is_mounted ? s->source : NULL);
	add_bool(to, "is_shared", s->is_shared);
	add_text(to, "state", state_names[s->state]);
	add_text(to, "error", s->state == STATE_FAILED ? strerror(s->seen.error) : NULL);
	add_age(to, "for_ms", w, s->state_ms);
	add_age(to, "age_ms", w, s->answered_ms);
	add_number(to, "waiting_ms", ms_since(w->now_ms, s->progress_ms));
	add_number(to, "shares", s->n_shares);
	add_text(to, "shortage", shortage_name(w, s));
	json_object_object_add(to, "free_bytes",
			       s->state == STATE_OK ? json_object_new_uint64(s->seen.free_bytes)
						    : NULL);
	return to;
}

/* Storages that are not ok come first, in case not all fit. bytes: how much of the limit their tests have used */
static json *storages_json(const struct watch *w, size_t bytes)
{
	json *list = json_object_new_array();

	for (int is_ok = 0; is_ok <= 1; is_ok++) {
		TAILQ_EACH (s, &w->storages, link) {
			json *one;

			if ((s->state == STATE_OK) != is_ok || bytes >= STORAGE_BYTES)
				continue;
			one = storage_json(w, s);
			bytes += json_bytes(one);
			json_object_array_add(list, one);
		}
	}
	return list;
}

/* The task, and the members of its result */
static json *result_json(const struct watch *w, const struct task *t, json *result)
{
	json *to = task_json(w, t, t);

	if (result != NULL) {
		json_object_object_foreach (result, name, value)
			json_object_object_add(to, name, json_object_get(value));
	}
	return to;
}

static json *directories_json(const struct watch *w)
{
	json *to = task_json(w, &w->directories, &w->directories);

	json_object_object_add(to, "local_homes",
			       json_object_get(field(w->directories_json, "local_homes")));
	add_text(to, "username_map", field_text(w->directories_json, "username_map", NULL));
	return to;
}

static json *tests_json(const struct watch *w)
{
	static struct serving_test list[SERVING_TESTS_MAX];
	struct serving_tests tests = { list, 0 };
	json *all = json_object_new_array();

	report_tests(w, &tests);
	for (const struct serving_test *t = list; t < list + tests.n; t++) {
		bool fails = t->result == SERVING_FAILS;
		json *to = json_object_new_object();

		add_text(to, "name", t->name);
		add_text(to, "result", serving_result_names[t->result]);
		add_text(to, "why", fails ? t->why : NULL);
		add_text(to, "impact", fails ? serving_impact_names[t->effect.impact] : NULL);
		add_text(to, "stops", fails ? serving_stops_names[t->effect.stops] : NULL);
		json_object_array_add(all, to);
	}
	return all;
}

static json *awaited_mount_json(const struct awaited_mount *awaited)
{
	json *to = json_object_new_object();

	add_text(to, "mount", awaited->mount);
	add_text(to, "share", awaited->share);
	add_number(to, "shares", awaited->shares);
	return to;
}

static json *domain_json(const struct watch *w)
{
	const struct controller_clock *clock = &w->domain.last.clock;
	json *to = admission_json(w, &w->domain.admission);

	json_object_object_add(to, "clock_ahead_s",
			       clock->is_known ? json_object_new_int64(clock->ahead_s) : NULL);
	return to;
}

static json *now_json(const struct watch *w)
{
	static const char *const smbd[] = { "unknown", "none", "stopped", "started" };
	json *to = json_object_new_object(), *socket = json_object_new_object();
	json *config = task_json(w, &w->config, &w->stamp), *check, *tests = tests_json(w);
	struct task input = { .outdated_ms = w->config.error[0] == '\0' && w->smbd == SMBD_STARTED
						 ? w->config.outdated_ms
						 : 0 };

	add_text(to, "smbd", smbd[w->smbd]);
	json_object_object_add(to, "samba", installed_json(w));
	add_text(socket, "path", w->options.text[OPTION_socket]);
	add_bool(socket, "is_there", socket_is_there(w));
	json_object_object_add(to, "socket", socket);
	add_text(config, "path", w->config_path[0] != '\0' ? w->config_path : NULL);
	json_object_object_add(to, "config", config);
	json_object_object_add(to, "accounts", task_json(w, &w->accounts, &w->accounts));
	check = task_json(w, &w->check, &input);
	json_object_object_add(to, "check", check);
	json_object_object_add(to, "file_ids", result_json(w, &w->file_ids, w->file_ids_json));
	json_object_object_add(to, "caches", result_json(w, &w->caches, w->caches_json));
	json_object_object_add(to, "directories", directories_json(w));
	json_object_object_add(to, "changes", changes_json(w));
	json_object_object_add(to, "storage", storages_json(w, json_bytes(tests)));
	json_object_object_add(to, "tests", tests);
	json_object_object_add(to, "connect", admission_json(w, &w->connect.admission));
	json_object_object_add(to, "other_connections", other_ports_json(w));
	if (domain_is_member(w))
		json_object_object_add(to, "domain", domain_json(w));
	if (w->keytab.task.rules != NULL)
		json_object_object_add(to, "keytab", result_json(w, &w->keytab.task, NULL));
	if (w->dns_name.task.rules != NULL)
		json_object_object_add(to, "dns_name",
				       result_json(w, &w->dns_name.task, w->dns_name.result));
	if (w->other_mounts.hangs)
		json_object_object_add(to, "awaited_mount",
				       awaited_mount_json(&w->other_mounts.awaited));
	return to;
}

/* ---- settings ---- */

static void spaces_drop(const char *text, char *to, size_t size)
{
	size_t n = 0;

	for (; *text != '\0' && n < size - 1; text++)
		if (!isspace((unsigned char)*text))
			to[n++] = *text;
	to[n] = '\0';
}

/* Samba ignores case and spaces in a name, so "Idmap Config * : range" becomes "idmap config *:range" */
static void idmap_add(json *to, const struct smb_setting *s)
{
	static const char prefix[] = "idmapconfig";
	char bare[128], name[sizeof(bare) + 16], value[128];

	spaces_drop(s->name, bare, sizeof(bare));
	for (char *c = bare; *c != '\0'; c++)
		*c = (char)tolower((unsigned char)*c);
	if (strncmp(bare, prefix, strlen(prefix)) != 0 ||
	    json_object_object_length(to) >= SETTINGS_MAX)
		return;
	(void)snprintf(name, sizeof(name), "idmap config %s", bare + strlen(prefix));
	spaces_drop(s->value, value, sizeof(value));
	add_text(to, name, value);
}

static json *settings_json(const struct watch *w)
{
	/* With Samba's defaults, which testparm leaves out. A passdb backend may have a node's own server behind it. */
	static const struct smb_setting agreed[] = {
		{ "workgroup", "WORKGROUP" },
		{ "realm", "" },
		{ "clustering", "No" },
		{ "passdb backend", "tdbsam" },
	};
	json *to = json_object_new_object();
	const char *security = smb_conf_text(&w->conf, 0, "security", "AUTO");
	char value[256];

	add_text(to, "netbios name", config_netbios_name(w));
	add_text(to, "security", strcasecmp(security, "AUTO") == 0 ? "USER" : security);
	for (size_t i = 0; i < sizeof(agreed) / sizeof(agreed[0]); i++) {
		(void)snprintf(value, sizeof(value), "%s",
			       smb_conf_text(&w->conf, 0, agreed[i].name, agreed[i].value));
		value[strcspn(value, ":")] = '\0';
		add_text(to, agreed[i].name, value);
	}
	for (size_t i = 0; i < w->conf.sections[0].n; i++)
		idmap_add(to, &w->conf.sections[0].settings[i]);
	return to;
}

/* ---- shares ---- */

static json *id_json(bool is_known, uint64_t id)
{
	char text[17];

	(void)snprintf(text, sizeof(text), "%016" PRIx64, id);
	return is_known ? json_object_new_string(text) : NULL;
}

/* Finds or adds the group of shares with the same state, mount, modules and device. by_key is the index of the
 * groups. */
static json *group_of(const struct watch *w, const struct share *s, json *groups, json *by_key,
		      size_t *bytes)
{
	const char *why = share_why(s), *mount = s->storage != NULL ? s->storage->directory : NULL;
	enum state state = share_state(s);
	char modules[512], device[24] = "", key[PATH_MAX + 1024];
	json *group;

	smb_list_join(smb_conf_text(&w->conf, s->section, "vfs objects", ""), modules,
		      sizeof(modules));
	if (share_has_ids(s) && share_hashes_device(&w->conf, s->section))
		(void)snprintf(device, sizeof(device), "%u:%u", major(s->seen.dev),
			       minor(s->seen.dev));
	(void)snprintf(key, sizeof(key), "%d %d %" PRIx64 " %s %s\n%s\n%s", (int)state,
		       share_is_optional(s), share_has_ids(s) ? s->device_id : 0, device,
		       why != NULL ? why : "", modules, mount != NULL ? mount : "");
	if (json_object_object_get_ex(by_key, key, &group))
		return group;
	group = json_object_new_object();
	add_text(group, "state", state_names[state]);
	add_text(group, "why", why);
	add_text(group, "mount", mount);
	add_bool(group, "is_optional", share_is_optional(s));
	add_text(group, "modules", modules);
	json_object_object_add(group, "device_id", id_json(share_has_ids(s), s->device_id));
	add_text(group, "stream_device", device[0] != '\0' ? device : NULL);
	json_object_object_add(group, "names", json_object_new_object());
	json_object_object_add(group, "digests", json_object_new_array());
	json_object_object_add(group, "paths", json_object_new_object());
	*bytes += json_bytes(group) + 1;
	json_object_object_add(by_key, key, json_object_get(group));
	json_object_array_add(groups, group);
	return group;
}

/* An upper bound for the text's length in JSON */
static size_t text_bytes(const char *text)
{
	size_t n = 4;

	for (; *text != '\0'; text++)
		n += (unsigned char)*text < ' ' ? 6 : *text == '"' || *text == '\\' ? 2 : 1;
	return n;
}

static void share_add(const struct watch *w, const struct share *s, json *group, size_t *bytes)
{
	const char *name = w->conf.sections[s->section].name;
	json *paths = json_object_object_get(group, "paths");

	json_object_object_add(json_object_object_get(group, "names"), name,
			       id_json(share_has_ids(s), s->directory_id));
	json_object_array_add(json_object_object_get(group, "digests"), digest_of_share(w, s));
	*bytes += text_bytes(name) + 18 + 11;
	if (s->path[0] == '\0' || json_object_object_length(paths) >= PATHS_MAX)
		return;
	add_text(paths, name, s->path);
	*bytes += text_bytes(name) + text_bytes(s->path);
}

size_t report_accounts_excess(const struct watch *w)
{
	const size_t bytes = json_bytes(w->accounts_json);

	return bytes > ACCOUNTS_BYTES ? bytes - ACCOUNTS_BYTES : 0;
}

static void shares_add(json *to, const struct watch *w)
{
	json *groups = json_object_new_array(), *by_key = json_object_new_object();
	size_t bytes = report_accounts_excess(w), omitted = 0;

	for (int is_ok = 0; is_ok <= 1; is_ok++) {
		for (size_t i = 0; i < w->n_shares; i++) {
			const struct share *s = &w->shares[i];

			if ((share_state(s) == STATE_OK) != is_ok)
				continue;
			if (bytes < SHARES_BYTES)
				share_add(w, s, group_of(w, s, groups, by_key, &bytes), &bytes);
			else
				omitted++;
		}
	}
	json_object_put(by_key);
	json_object_object_add(to, "shares", groups);
	add_number(to, "shares_omitted", omitted);
}

json *report_part(const struct watch *w, enum serving_part part)
{
	json *kept = part == PART_FINDINGS   ? w->findings_json
		     : part == PART_ACCOUNTS ? w->accounts_json
					     : NULL;
	json *to;

	if (part == PART_NOW)
		return now_json(w);
	if (kept != NULL)
		return json_object_get(kept);
	to = json_object_new_object();
	if (part == PART_SETTINGS && w->conf.n_sections > 0) {
		json_object_object_add(to, "settings", settings_json(w));
		json_object_object_add(to, "digests", digests_json(w));
	}
	if (part == PART_SHARES && w->conf.n_sections > 0)
		shares_add(to, w);
	return to;
}

void task_take_json(struct watch *w, struct task *t, json **result, enum serving_part part)
{
	char *text = job_text(t->job.out, NULL);
	json *parsed = t->job.status == 0 ? json_tokener_parse(text) : NULL;
	bool is_good = json_object_is_type(parsed, json_type_object);

	free(text);
	task_end(t, is_good, w->now_ms);
	json_object_put(is_good ? *result : parsed);
	if (!is_good)
		return;
	*result = parsed;
	watch_changed(w, part);
}

void task_forget(struct task *t, json **result)
{
	job_drop(&t->job);
	json_object_put(*result);
	*result = NULL;
	*t = (struct task){ .rules = t->rules };
}
