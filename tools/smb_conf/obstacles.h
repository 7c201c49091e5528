/* SPDX-License-Identifier: GPL-3.0-or-later */
/* obstacles.h: what restricts access on a single server, and does not when its settings are copied to a cluster */
#ifndef COTDB_SAMBA_OBSTACLES_H
#define COTDB_SAMBA_OBSTACLES_H

#include "load.h"

struct samba_obstacle {
	const char *section, *name, *value;
	const char *why; /* it continues "..., which" */
	const char *fix; /* on the single server */
};

/* Calls found() for each; the texts are lent until it returns. server is loaded with SAMBA_ALL, and cluster_name is
 * the cluster's "netbios name". */
void samba_obstacles_find(const struct samba_config *server, const char *cluster_name,
			  void (*found)(const struct samba_obstacle *obstacle, void *arg),
			  void *arg);
/* Why a cluster does not get that share at all; NULL: it does */
const char *samba_section_obstacle(const struct smb_conf *conf, size_t section);
/* The name of a share that an admin has made: distributions install a smb.conf with [homes], [printers] and [print$].
 * Lent by conf; NULL: there is none. */
const char *samba_own_share(const struct smb_conf *conf);
/* Whether smbd listens only on the interfaces that the configuration lists */
bool samba_binds_interfaces(const struct smb_conf *conf);

#endif
