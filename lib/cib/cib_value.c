/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_value.c: values of a CIB as Pacemaker understands them (cib.h) */
#include "config.h"
#include "cib.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define DEFAULT_FENCING_TIMEOUT_MS 60000U

const char *cib_pair_value(const struct cib_pair *pairs, size_t n, const char *name)
{
	for (size_t i = 0; i < n; i++) {
		if (pairs[i].ruled == NULL && strcmp(pairs[i].name, name) == 0)
			return pairs[i].value;
	}
	return NULL;
}

const char *cib_property(const struct cib *cib, const char *name)
{
	return cib_pair_value(cib->properties, cib->n_properties, name);
}

bool cib_is_true(const char *value, bool dflt)
{
	static const char *const yes[] = { "true", "on", "yes", "y", "1" };
	static const char *const no[] = { "false", "off", "no", "n", "0" };

	for (size_t i = 0; value != NULL && i < sizeof(yes) / sizeof(yes[0]); i++) {
		if (strcasecmp(value, yes[i]) == 0)
			return true;
		if (strcasecmp(value, no[i]) == 0)
			return false;
	}
	return dflt;
}

long cib_score(const char *text)
{
	static const struct {
		const char *name;
		long score;
	} words[] = {
		{ "INFINITY", 1000000 }, { "+INFINITY", 1000000 }, { "-INFINITY", -1000000 },
		{ "red", -1000000 },	 { "yellow", 0 },	   { "green", 0 },
	};
	long score;

	if (text == NULL)
		return 0;
	for (size_t i = 0; i < sizeof(words) / sizeof(words[0]); i++) {
		if (strcasecmp(text, words[i].name) == 0)
			return words[i].score;
	}
	score = strtol(text, NULL, 10);
	return score > 1000000 ? 1000000 : score < -1000000 ? -1000000 : score;
}

/* crm_get_msec() in 2.1, pcmk__parse_ms() in 3: what is behind the point does not count, and a unit
 * is known by its beginning ("seconds"); so it is minutes that begin with m alone */
uint64_t cib_timeout_ms(const char *value, uint64_t dflt_ms)
{
	static const struct {
		const char *name;
		uint64_t us;
	} units[] = {
		{ "ms", 1000 },	   { "us", 1 },		{ "s", 1000000 },
		{ "m", 60000000 }, { "h", 3600000000 },
	};
	unsigned long long n;
	uint64_t us = 0;
	char *end;

	while (value != NULL && isspace((unsigned char)*value))
		value++;
	if (value == NULL || !isdigit((unsigned char)*value))
		return dflt_ms;
	errno = 0;
	n = strtoull(value, &end, 10);
	if (errno != 0 || n > UINT32_MAX)
		n = UINT32_MAX;
	end += strspn(end, "0123456789.");
	while (isspace((unsigned char)*end))
		end++;
	if (*end == '\0')
		us = 1000000;
	for (size_t i = 0; i < sizeof(units) / sizeof(units[0]) && us == 0; i++) {
		if (strncasecmp(end, units[i].name, strlen(units[i].name)) == 0)
			us = units[i].us;
	}
	if (us == 0)
		return dflt_ms;
	return n * us / 1000 > UINT32_MAX ? UINT32_MAX : n * us / 1000;
}

/* ISO 8601, as crm_time_parse_duration() takes it: any order, a month has 30 days, a year 365 */
static uint64_t duration_ms(const char *at, uint64_t dflt_ms)
{
	static const struct {
		char name;
		bool is_time;
		uint32_t seconds;
	} units[] = {
		{ 'Y', false, 31536000 }, { 'M', false, 2592000 }, { 'W', false, 604800 },
		{ 'D', false, 86400 },	  { 'H', true, 3600 },	   { 'M', true, 60 },
		{ 'S', true, 1 },
	};
	bool is_time = false, has_any = false;
	uint64_t seconds = 0;

	for (; *at != '\0' && !isspace((unsigned char)*at); at++) {
		uint64_t n = 0;
		size_t i = 0;

		if (*at == 'T') {
			is_time = true;
			continue;
		}
		if (!isdigit((unsigned char)*at))
			return dflt_ms;
		for (; isdigit((unsigned char)*at); at++)
			n = n < UINT32_MAX ? n * 10 + (uint64_t)(*at - '0') : n;
		/* Only M needs the T to tell what it is */
		while (i < sizeof(units) / sizeof(units[0]) &&
		       (units[i].name != *at || (*at == 'M' && units[i].is_time != is_time)))
			i++;
		if (i == sizeof(units) / sizeof(units[0]))
			return dflt_ms;
		n = n > UINT32_MAX ? UINT32_MAX : n;
		seconds += n * units[i].seconds;
		seconds = seconds > UINT32_MAX ? UINT32_MAX : seconds;
		has_any = true;
	}
	if (!has_any)
		return dflt_ms;
	return seconds * 1000 > UINT32_MAX ? UINT32_MAX : seconds * 1000;
}

uint64_t cib_time_ms(const char *value, uint64_t dflt_ms)
{
	return value != NULL && value[0] == 'P' ? duration_ms(value + 1, dflt_ms)
						: cib_timeout_ms(value, dflt_ms);
}

bool cib_is_pacemaker(const struct cib *cib, unsigned int major, unsigned int minor,
		      unsigned int patch)
{
	const char *version = cib_property(cib, "dc-version");
	unsigned int part[3] = { 0 };

	if (version == NULL || sscanf(version, "%u.%u.%u", &part[0], &part[1], &part[2]) < 2)
		return true;
	if (part[0] != major)
		return part[0] > major;
	return part[1] != minor ? part[1] > minor : part[2] >= patch;
}

struct cib_fencing_option cib_fencing_option(const struct cib *cib, const char *name)
{
	struct cib_fencing_option o;
	bool is_new;

	(void)snprintf(o.new_name, sizeof(o.new_name), "fencing-%s", name);
	(void)snprintf(o.old_name, sizeof(o.old_name), "stonith-%s", name);
	o.new_text = cib_property(cib, o.new_name);
	o.old_text = cib_property(cib, o.old_name);
	is_new = o.new_text != NULL && cib_is_pacemaker(cib, 3, 0, 2);
	o.text = is_new ? o.new_text : o.old_text;
	memcpy(o.name, is_new ? o.new_name : o.old_name, sizeof(o.name));
	return o;
}

bool cib_is_fencing_enabled(const struct cib *cib)
{
	return cib_is_true(cib_fencing_option(cib, "enabled").text, true);
}

const struct cib_primitive *cib_fencing_device(const struct cib *cib, bool is_stopped)
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		if (p->cls != NULL && strcmp(p->cls, "stonith") == 0 && p->is_stopped == is_stopped)
			return p;
	}
	return NULL;
}

bool cib_has_fencing_device(const struct cib *cib)
{
	return cib_fencing_device(cib, false) != NULL || cib_has_watchdog_fencing(cib);
}

bool cib_has_watchdog_fencing(const struct cib *cib)
{
	const char *watchdog = cib_fencing_option(cib, "watchdog-timeout").text;

	/* A negative value means: computed from the watchdog's own time-out */
	return cib_is_true(cib_property(cib, "have-watchdog"), false) && watchdog != NULL &&
	       (watchdog[0] == '-' || cib_time_ms(watchdog, 0) > 0);
}

const char *cib_fence_action(const struct cib *cib)
{
	const char *action = cib_fencing_option(cib, "action").text;

	/* "poweroff" is an old name of off */
	if (action != NULL &&
	    (strcasecmp(action, "off") == 0 || strcasecmp(action, "poweroff") == 0))
		return "off";
	return "reboot";
}

uint64_t cib_fence_timeout_ms(const struct cib *cib)
{
	return cib_time_ms(cib_fencing_option(cib, "timeout").text, DEFAULT_FENCING_TIMEOUT_MS);
}

static bool is_of_cotdb(const struct cib_primitive *p, const char *type)
{
	return p->cls != NULL && p->provider != NULL && p->type != NULL &&
	       strcmp(p->cls, "ocf") == 0 && strcmp(p->provider, "cotdb") == 0 &&
	       strcmp(p->type, type) == 0;
}

bool cib_is_cotdb(const struct cib_primitive *p)
{
	return is_of_cotdb(p, "cotdbd");
}

const struct cib_primitive *cib_cotdb(const struct cib *cib)
{
	for (size_t i = 0; i < cib->n_primitives; i++) {
		if (cib_is_cotdb(&cib->primitives[i]))
			return &cib->primitives[i];
	}
	return NULL;
}

/* Whether Pacemaker has the system run a service of one of these names */
static bool is_service(const struct cib_primitive *p, const char *const names[], size_t n)
{
	size_t len = p->type != NULL ? strcspn(p->type, ".") : 0;

	if (len == 0 || (p->type[len] != '\0' && strcmp(p->type + len, ".service") != 0) ||
	    p->cls == NULL ||
	    (strcmp(p->cls, "systemd") != 0 && strcmp(p->cls, "lsb") != 0 &&
	     strcmp(p->cls, "service") != 0))
		return false;
	for (size_t i = 0; i < n; i++) {
		if (strlen(names[i]) == len && strncmp(p->type, names[i], len) == 0)
			return true;
	}
	return false;
}

bool cib_is_smbd(const struct cib_primitive *p)
{
	static const char *const names[] = { "smbd", "smb", "samba", "sernet-samba-smbd" };

	return is_of_cotdb(p, "smbd") || is_service(p, names, sizeof(names) / sizeof(names[0]));
}

bool cib_is_witness(const struct cib_primitive *p)
{
	return is_of_cotdb(p, "witness");
}

bool cib_is_nfs(const struct cib_primitive *p)
{
	return is_of_cotdb(p, "nfs");
}

bool cib_is_events(const struct cib_primitive *p)
{
	return is_of_cotdb(p, "events");
}

bool cib_is_nmbd(const struct cib_primitive *p)
{
	static const char *const names[] = { "nmbd", "nmb", "sernet-samba-nmbd" };

	return is_service(p, names, sizeof(names) / sizeof(names[0]));
}

bool cib_is_winbindd(const struct cib_primitive *p)
{
	static const char *const names[] = { "winbind", "winbindd", "sernet-samba-winbindd" };

	return is_service(p, names, sizeof(names) / sizeof(names[0]));
}

bool cib_is_ctdbd(const struct cib_primitive *p)
{
	static const char *const names[] = { "ctdb", "sernet-samba-ctdbd" };

	return is_service(p, names, sizeof(names) / sizeof(names[0])) ||
	       (p->cls != NULL && p->provider != NULL && p->type != NULL &&
		strcmp(p->cls, "ocf") == 0 && strcmp(p->provider, "heartbeat") == 0 &&
		strcmp(p->type, "CTDB") == 0);
}
