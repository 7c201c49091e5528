/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * digest.c: digests of Samba's settings, by which `cotdb health` finds any difference between nodes.
 *
 * testparm prints what is in effect, in one spelling; of a share, what differs from [global]. So the digests of a share
 * and of [global] together cover all that applies to it. It leaves out defaults, which depend on its version. It does
 * not replace %h and the like, except in `include`. The options of modules come in the order of the file, so digests
 * are sums.
 */
#include "config.h"
#include "watch.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include "lib/jenkins.h"

#define GLOBALS_MAX 200
#define NAME_SIZE   64

/* Each name has a '|' on both sides. doc/reference.md names them, under settings-differ. */
static const char not_compared[] =
    /* Where the settings come from */
    "|include|copy|config file"
    /* What may be a node's own */
    "|interfaces|bind interfaces only|cluster addresses|nbt client socket address|server string"
    "|log file|log level|logging|max log size|syslog|syslog only|timestamp logs|smbd profiling "
    "level"
    "|lock directory|state directory|cache directory|pid directory|private dir|binddns dir"
    "|utmp directory|wtmp directory|smb passwd file|ctdbd socket|ncalrpc dir"
    "|winbindd socket directory|ntp signd socket directory"
    "|ceph:user_id|ceph:config_file|ceph_new:user_id|ceph_new:config_file"
    "|glusterfs:volfile_server|glusterfs:logfile|glusterfs:loglevel"
    /* What is published in "settings", as is idmap config */
    "|netbios name|workgroup|realm|security|clustering|passdb backend|";

struct name {
	char text[256];
};

/* An option of a module is printed as it was written, and Samba ignores its case and spaces */
static struct name name_of(const struct smb_setting *s)
{
	bool is_option = strchr(s->name, ':') != NULL;
	struct name name = { "" };
	size_t n = 0;

	for (const char *c = s->name; *c != '\0' && n < sizeof(name.text) - 1; c++)
		if (!isspace((unsigned char)*c) || (!is_option && c[1] != '\0'))
			name.text[n++] = (char)tolower((unsigned char)*c);
	return name;
}

static bool is_compared(const struct name *name)
{
	char word[sizeof(name->text) + 2];

	(void)snprintf(word, sizeof(word), "|%s|", name->text);
	return strstr(not_compared, word) == NULL && strncmp(name->text, "debug ", 6) != 0 &&
	       strncmp(name->text, "idmapconfig", 11) != 0;
}

static uint32_t text_digest(const char *text, uint32_t start)
{
	char both[24];

	(void)snprintf(both, sizeof(both), "%" PRIx32 " %" PRIx32, start,
		       jenkins_hash(slice_of(text, strlen(text))));
	return jenkins_hash(slice_of(both, strlen(both)));
}

static uint32_t setting_digest(const struct name *name, const char *value)
{
	return text_digest(value, text_digest(name->text, 0));
}

static uint32_t section_digest(const struct smb_section *section)
{
	uint32_t sum = 0;

	for (const struct smb_setting *s = section->settings; s < section->settings + section->n;
	     s++) {
		struct name name = name_of(s);

		if (is_compared(&name))
			sum += setting_digest(&name, s->value);
	}
	return sum;
}

static json *digest_json(uint32_t digest)
{
	char text[9];

	(void)snprintf(text, sizeof(text), "%08" PRIx32, digest);
	return json_object_new_string(text);
}

json *digest_of_share(const struct watch *w, const struct share *s)
{
	return digest_json(section_digest(&w->conf.sections[s->section]));
}

/* Adds a digest for each setting. Returns the sum of those that do not fit. */
static uint32_t globals_add(json *to, const struct smb_section *global)
{
	uint32_t rest = 0;

	for (const struct smb_setting *s = global->settings; s < global->settings + global->n;
	     s++) {
		struct name name = name_of(s);
		uint32_t digest = setting_digest(&name, s->value);

		if (!is_compared(&name))
			continue;
		if (json_object_object_length(to) < GLOBALS_MAX && strlen(name.text) < NAME_SIZE)
			json_object_object_add(to, name.text, digest_json(digest));
		else
			rest += digest;
	}
	return rest;
}

json *digests_json(const struct watch *w)
{
	json *to = json_object_new_object(), *globals = json_object_new_object();
	uint32_t rest = globals_add(globals, &w->conf.sections[0]);
	char version[64];

	/* Printers and IPC$ */
	for (size_t i = 1; i < w->conf.n_sections; i++)
		if (!share_has_files(&w->conf, i) && smb_conf_bool(&w->conf, i, "available", true))
			rest += text_digest(w->conf.sections[i].name,
					    section_digest(&w->conf.sections[i]));
	add_text(to, "version", sscanf(w->dump, "Version %63[^\n]", version) == 1 ? version : NULL);
	json_object_object_add(to, "globals", globals);
	json_object_object_add(to, "rest", digest_json(rest));
	return to;
}
