/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * sbd_conf.c: see sbd_conf.h. sbd.service puts the file into the environment, and SBD_OPTS on the command line. Their
 * meaning and precedence are those of main() in sbd 1.5.2.
 *
 * SBD_TIMEOUT_ACTION does not matter: each of its actions stops the node, and the watchdog stays armed during the flush.
 */
#include "sbd_conf.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/cib/cib.h"
#include "env_file.h"
#include "lib/fd.h"

#ifdef __s390__
#define DEFAULT_WATCHDOG_S 15U
#else
#define DEFAULT_WATCHDOG_S 5U
#endif
#define DEFAULT_IO_S   3U
#define DEFAULT_LOOP_S 1U
#define MAX_S	       1000000U
#define WITH_ARGUMENT  "Cwdnp12345tIFSsr"
#define TURNED_OFF     " turned off, or a comment after its value"
#define SPACES	       " \t\r\n\v\f"

enum variable { DEVICE, WATCHDOG_DEV, WATCHDOG, WATCHDOG_TIMEOUT, PACEMAKER, OPTS, VARIABLES };

static const char *const names[VARIABLES] = {
	[DEVICE] = "SBD_DEVICE",       [WATCHDOG_DEV] = "SBD_WATCHDOG_DEV",
	[WATCHDOG] = "SBD_WATCHDOG",   [WATCHDOG_TIMEOUT] = "SBD_WATCHDOG_TIMEOUT",
	[PACEMAKER] = "SBD_PACEMAKER", [OPTS] = "SBD_OPTS",
};

/* The command line, by option letter */
struct sbd_options {
	unsigned int count[128];
	const char *argument[128]; /* the last one */
};

/* sbd skips leading spaces, and takes an empty value for none */
static const char *value_of(const char *text)
{
	if (text != NULL)
		text += strspn(text, SPACES);
	return text != NULL && *text != '\0' ? text : NULL;
}

/* As getopt() does. The options borrow from the line, which is changed. */
static void command_line_parse(char *line, struct sbd_options *o)
{
	const char *word;

	while ((word = env_word_next(&line)) != NULL && strcmp(word, "--") != 0) {
		if (word[0] != '-')
			continue;
		while (*++word != '\0') {
			const unsigned char letter = (unsigned char)*word;

			if (letter >= 128)
				continue;
			o->count[letter]++;
			if (strchr(WITH_ARGUMENT, letter) == NULL)
				continue;
			o->argument[letter] =
			    value_of(word[1] != '\0' ? word + 1 : env_word_next(&line));
			break;
		}
	}
}

static unsigned int seconds_of(const char *text, uint64_t default_s)
{
	const uint64_t seconds = text != NULL ? strtoull(text, NULL, 10) : default_s;

	return seconds < MAX_S ? (unsigned int)seconds : MAX_S;
}

/* An option turns its feature on, and off if it is given twice. Without it the variable decides. Returns the setting
 * that turns the feature off, or NULL. */
static const char *switch_off(unsigned int count, const char *option, const char *value,
			      const char *variable)
{
	if (count > 0)
		return count % 2 == 0 ? option : NULL;
	return value != NULL && !cib_is_true(value, false) ? variable : NULL;
}

static const char *watchdog_disabler(const char *const *value, const struct sbd_options *o)
{
	const char *device = o->argument['w'] != NULL ? o->argument['w'] : value[WATCHDOG_DEV];

	if (device != NULL && strcmp(device, "/dev/null") == 0)
		return o->argument['w'] != NULL ? "-w /dev/null in SBD_OPTS"
						: "SBD_WATCHDOG_DEV=/dev/null";
	/* In its debug modes, sbd disarms the watchdog (do_exit()) */
	if (o->count['Z'] > 0)
		return "-Z in SBD_OPTS";
	return switch_off(o->count['W'], "-W -W in SBD_OPTS", value[WATCHDOG],
			  "SBD_WATCHDOG" TURNED_OFF);
}

static void settings_derive(const char *const *value, const struct sbd_options *o,
			    struct sbd_conf *c)
{
	const char *device = o->argument['d'] != NULL ? o->argument['d'] : value[DEVICE];

	c->variable_ms = cib_timeout_ms(value[WATCHDOG_TIMEOUT], 0);
	c->watchdog_s =
	    seconds_of(o->argument['1'], value[WATCHDOG_TIMEOUT] != NULL ? c->variable_ms / 1000
									 : DEFAULT_WATCHDOG_S);
	c->feeding_s = seconds_of(o->argument['I'], DEFAULT_IO_S) +
		       seconds_of(o->argument['3'], DEFAULT_LOOP_S);
	if (device != NULL) {
		c->uses_disk = o->argument['d'] != NULL ? "-d in SBD_OPTS" : names[DEVICE];
		device += strspn(device, ";" SPACES);
		(void)snprintf(c->device, sizeof(c->device), "%.*s",
			       (int)strcspn(device, ";" SPACES), device);
	}
	c->disables_watchdog = watchdog_disabler(value, o);
	/* -P is about Pacemaker and the quorum, and -c about corosync. The variable is the default of both. */
	c->ignores_cluster = switch_off(o->count['P'], "-P -P in SBD_OPTS", value[PACEMAKER],
					"SBD_PACEMAKER" TURNED_OFF);
	if (c->ignores_cluster == NULL)
		c->ignores_cluster = switch_off(o->count['c'], "-c -c in SBD_OPTS",
						value[PACEMAKER], "SBD_PACEMAKER" TURNED_OFF);
}

void sbd_conf_parse(const char *text, size_t len, struct sbd_conf *c)
{
	struct sbd_options o = { 0 };
	const char *value[VARIABLES];
	char *raw[VARIABLES];

	*c = (struct sbd_conf){ .problem = env_file_parse(text, len, names, raw, VARIABLES) };
	if (c->problem != NULL)
		return;
	for (size_t i = 0; i < VARIABLES; i++)
		value[i] = value_of(raw[i]);
	if (raw[OPTS] != NULL)
		command_line_parse(raw[OPTS], &o);
	settings_derive(value, &o, c);
	for (size_t i = 0; i < VARIABLES; i++)
		free(raw[i]);
}

void sbd_conf_read(const char *const *paths, struct sbd_conf *c)
{
	for (size_t i = 0; paths[i] != NULL; i++) {
		const int fd = open(paths[i], O_RDONLY | O_CLOEXEC | O_NONBLOCK);
		size_t len = 0;
		char *text;

		if (fd < 0 && errno == ENOENT)
			continue;
		text = fd >= 0 ? fd_text(fd, &len) : NULL;
		if (text != NULL)
			sbd_conf_parse(text, len, c);
		else
			*c = (struct sbd_conf){ .problem = strerror(errno) };
		c->path = paths[i];
		free(text);
		if (fd >= 0)
			(void)close(fd);
		return;
	}
	sbd_conf_parse("", 0, c);
	c->path = paths[0];
}

void sbd_conf_read_own(struct sbd_conf *c)
{
	/* Debian's sbd reads only the first, and that of other systems only the second */
	static const char *const paths[] = { "/etc/default/sbd", "/etc/sysconfig/sbd", NULL };

	sbd_conf_read(paths, c);
}
