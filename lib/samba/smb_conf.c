/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * smb_conf.c: see smb_conf.h. testparm prints a parameter under its main name; in [global] if it differs from
 * Samba's default, and in a share if it differs from [global]. One with a colon in its name is printed as it was
 * written, and found whatever its case and spaces (get_parametric_helper() of Samba).
 */
#include "config.h"
#include "smb_conf.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define LIST_SEPARATORS " \t,;\""

static void line_add(struct smb_conf *conf, char *line, size_t *n_settings)
{
	size_t len = strlen(line);
	char *equals = strchr(line, '=');

	if (line[0] == '[' && line[len - 1] == ']') {
		line[len - 1] = '\0';
		conf->sections[conf->n_sections++] =
		    (struct smb_section){ line + 1, conf->settings + *n_settings, 0 };
	} else if (line[0] == '\t' && equals != NULL && conf->n_sections > 0) {
		if (equals[-1] == ' ')
			equals[-1] = '\0';
		*equals++ = '\0';
		conf->settings[(*n_settings)++] =
		    (struct smb_setting){ line + 1, equals + strspn(equals, " ") };
		conf->sections[conf->n_sections - 1].n++;
	}
}

int smb_conf_parse(char *text, struct smb_conf *conf)
{
	size_t lines = 1, n_settings = 0;
	char *rest = NULL;

	for (const char *at = text; *at != '\0'; at++)
		lines += *at == '\n';
	*conf = (struct smb_conf){
		.text = text,
		.settings = calloc(lines, sizeof(*conf->settings)),
		.sections = calloc(lines, sizeof(*conf->sections)),
	};
	if (conf->settings == NULL || conf->sections == NULL)
		return -ENOMEM;
	for (char *line = strtok_r(text, "\n", &rest); line != NULL;
	     line = strtok_r(NULL, "\n", &rest))
		line_add(conf, line, &n_settings);
	return conf->n_sections > 0 && strcmp(conf->sections[0].name, "global") == 0 ? 0 : -EBADMSG;
}

void smb_conf_free(struct smb_conf *conf)
{
	free(conf->text);
	free(conf->settings);
	free(conf->sections);
	memset(conf, 0, sizeof(*conf));
}

bool smb_name_equal(const char *a, const char *b)
{
	for (;; a++, b++) {
		a += strspn(a, " \t");
		b += strspn(b, " \t");
		if (tolower((unsigned char)*a) != tolower((unsigned char)*b))
			return false;
		if (*a == '\0')
			return true;
	}
}

const char *smb_section_text(const struct smb_section *section, const char *name)
{
	for (size_t i = 0; i < section->n; i++) {
		if (smb_name_equal(section->settings[i].name, name))
			return section->settings[i].value;
	}
	return NULL;
}

const char *smb_conf_text(const struct smb_conf *conf, size_t section, const char *name,
			  const char *dflt)
{
	const char *value = smb_section_text(&conf->sections[section], name);

	if (value == NULL && section > 0)
		value = smb_section_text(&conf->sections[0], name);
	return value != NULL ? value : dflt;
}

/* Samba reads an invalid boolean as false (lp_bool()) */
static bool is_true(const char *value)
{
	return strcasecmp(value, "yes") == 0 || strcasecmp(value, "true") == 0 ||
	       strcasecmp(value, "on") == 0 || strcmp(value, "1") == 0;
}

bool smb_conf_bool(const struct smb_conf *conf, size_t section, const char *name, bool dflt)
{
	const char *value = smb_conf_text(conf, section, name, "");

	return value[0] == '\0' ? dflt : is_true(value);
}

const char *smb_list_find(const char *list, const char *word)
{
	size_t wanted = strlen(word);

	for (size_t len; *list != '\0'; list += len) {
		list += strspn(list, LIST_SEPARATORS);
		len = strcspn(list, LIST_SEPARATORS);
		if (len >= wanted && strncmp(list, word, wanted) == 0 &&
		    (len == wanted || list[wanted] == ':'))
			return list;
	}
	return NULL;
}

bool smb_list_has(const char *list, const char *word)
{
	return smb_list_find(list, word) != NULL;
}

/* Quotes keep a word together (str_list_make_v3()) */
bool smb_list_next(const char **list, char *word, size_t size)
{
	static const char separators[] = " \t,;";
	const char *start = *list + strspn(*list, separators), *c = start;
	bool is_quoted = false;
	size_t len = 0;

	for (; *c != '\0' && (is_quoted || strchr(separators, *c) == NULL); c++) {
		if (*c == '"')
			is_quoted = !is_quoted;
		else if (len + 1 < size)
			word[len++] = *c;
	}
	word[len] = '\0';
	*list = c;
	return c > start;
}

bool smb_list_has_exactly(const char *list, const char *word)
{
	char next[PATH_MAX];

	while (smb_list_next(&list, next, sizeof(next)))
		if (strcmp(next, word) == 0)
			return true;
	return false;
}

void smb_list_join(const char *list, char *text, size_t size)
{
	text[0] = '\0';
	for (size_t len, n = 0; n < size && *(list += strspn(list, LIST_SEPARATORS)) != '\0';
	     list += len) {
		len = strcspn(list, LIST_SEPARATORS);
		n += (size_t)snprintf(text + n, size - n, "%s%.*s", n > 0 ? " " : "", (int)len,
				      list);
	}
}

/* The lines are those of lp_do_section(), do_parameter() and lp_do_parameter(), in Samba 4.17 to 4.24 */
bool smb_log_next_ignored(struct smb_log_reader *r, const char *name)
{
	static const char ignoring[] = "Ignoring unknown parameter ";
	bool is_wanted = false;

	while (*r->rest != '\0') {
		size_t len = strcspn(r->rest, "\n");
		char line[256], setting[64], value[8] = "";

		(void)snprintf(line, sizeof(line), "%.*s", (int)len, r->rest);
		r->rest += len + (r->rest[len] != '\0');
		if (sscanf(line, "Processing section \"[%80[^]]", r->section) == 1)
			continue;
		if (is_wanted && strncmp(line, ignoring, sizeof(ignoring) - 1) == 0)
			return true;
		if (sscanf(line, "doing parameter %63[^=]= %7s", setting, value) > 0)
			is_wanted = smb_name_equal(setting, name) && is_true(value);
	}
	return false;
}

bool smb_log_next_file(struct smb_log_reader *r, char *name, size_t size)
{
	static const char doing[] = "doing parameter ";
	const char *line;

	while ((line = strstr(r->rest, doing)) != NULL) {
		size_t len = strcspn(line += strlen(doing), "=\n");
		const char *value = line + len + strspn(line + len, "= ");
		char setting[32];

		r->rest = strchrnul(line, '\n');
		(void)snprintf(setting, sizeof(setting), "%.*s", (int)len, line);
		if (smb_name_equal(setting, "include") || smb_name_equal(setting, "config file")) {
			(void)snprintf(name, size, "%.*s", (int)(r->rest - value), value);
			return true;
		}
	}
	return false;
}

/* lp_load_ex() logs the parser's result, and the line before that is Samba's complaint about a setting. It has none
 * about a missing file or wrong syntax. */
void smb_log_failure(const char *log, char *text, size_t size)
{
	const char *end = strstr(log, "\npm_process() returned No"), *complaint = NULL;
	char setting[64] = "";

	if (strstr(log, "Error loading services") == NULL)
		return;
	for (const char *line = log; end != NULL && line < end; line = strchr(line, '\n') + 1) {
		char head[96];

		(void)snprintf(head, sizeof(head), "%.95s", line);
		complaint = sscanf(head, "doing parameter %63[^=\n]", setting) == 1 ||
				    line[0] == ' ' || strstr(head, "Processing section") == head
				? NULL
				: line;
	}
	if (complaint != NULL && setting[0] != '\0')
		(void)snprintf(text, size, "testparm has failed at '%.*s': %.*s",
			       (int)strlen(setting) - 1, setting, (int)(end - complaint),
			       complaint);
	else
		(void)snprintf(
		    text, size,
		    "testparm has failed: the configuration is unreadable, or has a syntax error");
}
