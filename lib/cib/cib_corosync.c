/* SPDX-License-Identifier: GPL-3.0-or-later */
/* cib_corosync.c: the nodelist and the flags that the CIB is compared with, from cmap */
#include "config.h"
#include "cib_corosync.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <corosync/cmap.h>
#include <corosync/quorum.h>
#include "lib/cib/corosync_crypto.h"

#define MAX_POSITIONS 4096U

static bool get_flag(cmap_handle_t cmap, const char *key)
{
	uint8_t value = 0;

	return cmap_get_uint8(cmap, key, &value) == CS_OK && value != 0;
}

static int members_read(cmap_handle_t cmap, struct cib_corosync *c)
{
	cmap_iter_handle_t iter;
	char key[CMAP_KEYNAME_MAXLEN + 1];
	uint32_t own_position = UINT32_MAX;
	int error = 0;

	(void)cmap_get_uint32(cmap, "nodelist.local_node_pos", &own_position);
	if (cmap_iter_init(cmap, "nodelist.node.", &iter) != CS_OK)
		return -ENOTCONN;
	while (cmap_iter_next(cmap, iter, key, NULL, NULL) == CS_OK) {
		struct cib_member *grown, *m;
		char name_key[64], *name = NULL, *status = NULL;
		unsigned int position;
		uint32_t nodeid;
		int end = 0;

		if (sscanf(key, "nodelist.node.%u.nodeid%n", &position, &end) != 1 || end == 0 ||
		    key[end] != '\0' || position >= MAX_POSITIONS ||
		    cmap_get_uint32(cmap, key, &nodeid) != CS_OK)
			continue;
		grown = reallocarray(c->members, c->n_members + 1, sizeof(*grown));
		if (grown == NULL) {
			error = -ENOMEM;
			break;
		}
		c->members = grown;
		m = &grown[c->n_members++];
		m->nodeid = nodeid;
		m->name[0] = '\0';
		(void)snprintf(name_key, sizeof(name_key), "nodelist.node.%u.name", position);
		if (cmap_get_string(cmap, name_key, &name) == CS_OK && name != NULL)
			(void)snprintf(m->name, sizeof(m->name), "%s", name);
		free(name);
		(void)snprintf(name_key, sizeof(name_key), "runtime.members.%u.status", nodeid);
		m->is_missing = cmap_get_string(cmap, name_key, &status) != CS_OK ||
				status == NULL || strcmp(status, "joined") != 0;
		free(status);
		if (position == own_position)
			c->own_nodeid = nodeid;
	}
	(void)cmap_iter_finalize(cmap, iter);
	return error;
}

/* False also where no quorum provider is configured, or it does not tell */
static bool has_no_quorum(void)
{
	quorum_callbacks_t none = { 0 };
	quorum_handle_t quorum;
	uint32_t type;
	int is_quorate = 1;

	if (quorum_initialize(&quorum, &none, &type) != CS_OK)
		return false;
	if (type != QUORUM_SET || quorum_getquorate(quorum, &is_quorate) != CS_OK)
		is_quorate = 1;
	(void)quorum_finalize(quorum);
	return is_quorate == 0;
}

/* The defaults are those of corosync-qdevice(8) */
static void device_read(cmap_handle_t cmap, struct cib_corosync *c)
{
	char *model = NULL;

	if (cmap_get_string(cmap, "quorum.device.model", &model) != CS_OK)
		return;
	free(model);
	c->device_timeout_ms = 10000;
	c->device_sync_ms = 30000;
	(void)cmap_get_uint32(cmap, "quorum.device.timeout", &c->device_timeout_ms);
	(void)cmap_get_uint32(cmap, "quorum.device.sync_timeout", &c->device_sync_ms);
}

int cib_corosync_read(struct cib_corosync *c)
{
	cmap_handle_t cmap;
	int error;

	memset(c, 0, sizeof(*c));
	if (cmap_initialize(&cmap) != CS_OK)
		return -ENOTCONN;
	c->is_two_node = get_flag(cmap, "quorum.two_node");
	c->has_auto_tie_breaker = get_flag(cmap, "quorum.auto_tie_breaker");
	/* votequorum's: 1 from its start until all nodes were there together */
	c->is_waiting_for_all = get_flag(cmap, "runtime.votequorum.wait_for_all_status");
	(void)cmap_get_uint32(cmap, "runtime.config.totem.token", &c->token_ms);
	(void)cmap_get_uint32(cmap, "runtime.config.totem.consensus", &c->consensus_ms);
	device_read(cmap, c);
	c->is_without_quorum = has_no_quorum();
	c->is_crypto_off = !corosync_is_encrypted(cmap);
	c->can_encrypt = corosync_can_encrypt(cmap);
	error = members_read(cmap, c);
	(void)cmap_finalize(cmap);
	c->is_known = error == 0;
	return error;
}

void cib_corosync_free(struct cib_corosync *c)
{
	free(c->members);
	memset(c, 0, sizeof(*c));
}
