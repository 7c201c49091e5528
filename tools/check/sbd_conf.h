/* SPDX-License-Identifier: GPL-3.0-or-later */
/* sbd_conf.h: the settings that sbd gets from its file when it next starts */
#ifndef COTDB_CHECK_SBD_CONF_H
#define COTDB_CHECK_SBD_CONF_H

#include <stddef.h>
#include <stdint.h>

#define SBD_DEVICE_SIZE 256

struct sbd_conf {
	const char *path;
	const char *problem; /* why the settings are not known; NULL: they are */
	unsigned int watchdog_s;
	unsigned int
	    feeding_s; /* how long sbd goes on feeding the watchdog after the last good report */
	uint64_t variable_ms;	      /* SBD_WATCHDOG_TIMEOUT as Pacemaker reads it; 0: not set */
	char device[SBD_DEVICE_SIZE]; /* the first disk; "": there is none */

	/* Each is the setting that has this effect, or NULL */
	const char *uses_disk;
	const char *disables_watchdog;
	const char *ignores_cluster;
};

/* The text has a NUL behind its len bytes. Leaves the path NULL. */
void sbd_conf_parse(const char *text, size_t len, struct sbd_conf *c);
/* Reads the first of these files that exists; without any, sbd has its defaults. The list ends with NULL, and lends
 * the path. */
void sbd_conf_read(const char *const *paths, struct sbd_conf *c);
/* The same for this node */
void sbd_conf_read_own(struct sbd_conf *c);

#endif
