/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * node_names.c: see node_names.h. The file is beside the one of the last generation (persist.c):
 *
 *   cotdb-names 1
 *   3 fs7
 *   sum 5d1c6f8e0a1b2c3d
 */
#include "config.h"
#include "node_names.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "daemon/common/state_file.h"

#define NAMES_FILE     "names"
#define NAMES_HEAD     "cotdb-names 1\n"
#define NAMES_MAX_SIZE (CIB_MAX_NODES * (CIB_NAME_SIZE + 6U) + 64U)

static bool name_is_usable(const char *name)
{
	size_t len = strlen(name);

	if (len == 0 || len >= CIB_NAME_SIZE)
		return false;
	for (; *name != '\0'; name++)
		if (iscntrl((unsigned char)*name) || isspace((unsigned char)*name))
			return false;
	return true;
}

bool node_names_learn(struct node_names *t, uint32_t nodeid, const char *name)
{
	char **known, *copy;

	if (nodeid == 0 || nodeid > CIB_MAX_NODES || !name_is_usable(name))
		return false;
	known = &t->name[nodeid - 1];
	if (*known != NULL && strcmp(*known, name) == 0)
		return false;
	copy = strdup(name);
	if (copy == NULL)
		return false;
	free(*known);
	*known = copy;
	return true;
}

const char *node_names_in_cib(const struct cib *cib, uint32_t nodeid)
{
	char id[16];

	(void)snprintf(id, sizeof(id), "%" PRIu32, nodeid);
	for (size_t i = 0; cib != NULL && i < cib->n_nodes; i++) {
		const struct cib_node *n = &cib->nodes[i];

		if (!n->is_remote && n->id != NULL && n->name != NULL && strcmp(n->id, id) == 0)
			return n->name;
	}
	return NULL;
}

/* Whether another node has the name. The caller knows that the CIB lacks this nodeid. */
static bool name_is_taken(const char *name, uint32_t nodeid, const struct cib *cib,
			  const struct cib_corosync *corosync)
{
	for (size_t i = 0; cib != NULL && i < cib->n_nodes; i++)
		if (cib->nodes[i].name != NULL && strcasecmp(cib->nodes[i].name, name) == 0)
			return true;
	for (size_t i = 0; i < corosync->n_members; i++)
		if (corosync->members[i].nodeid != nodeid &&
		    strcasecmp(corosync->members[i].name, name) == 0)
			return true;
	return false;
}

const char *node_names_find(const struct node_names *t, uint32_t nodeid, const struct cib *cib,
			    const struct cib_corosync *corosync)
{
	const char *name = node_names_in_cib(cib, nodeid);

	if (name != NULL)
		return name;
	if (nodeid > 0 && nodeid <= CIB_MAX_NODES)
		name = t->name[nodeid - 1];
	return name == NULL || name_is_taken(name, nodeid, cib, corosync) ? "" : name;
}

static int line_take(const char **p, struct node_names *t)
{
	char name[CIB_NAME_SIZE];
	uint64_t nodeid;
	size_t len;

	if (state_take_number(p, 10, CIB_MAX_NODES, &nodeid) != 0 || nodeid == 0 ||
	    state_take_word(p, " ") != 0)
		return -EBADMSG;
	len = strcspn(*p, "\n");
	if (len >= sizeof(name))
		return -EBADMSG;
	memcpy(name, *p, len);
	name[len] = '\0';
	*p += len;
	(void)node_names_learn(t, (uint32_t)nodeid, name);
	return state_take_word(p, "\n");
}

int node_names_read(struct node_names *t, const char *dir)
{
	char path[4200], *text = malloc(NAMES_MAX_SIZE);
	const char *at = text;
	size_t len;
	int rc;

	if (text == NULL)
		return -ENOMEM;
	(void)snprintf(path, sizeof(path), "%s/" NAMES_FILE, dir);
	rc = state_file_read(path, text, NAMES_MAX_SIZE, &len);
	if (rc == 0)
		rc = state_take_word(&at, NAMES_HEAD);
	while (rc == 0 && strncmp(at, "sum ", 4) != 0)
		rc = line_take(&at, t);
	if (rc == 0)
		rc = state_take_end(&at, text);
	free(text);
	if (rc != 0) /* a wrong name would have the wrong node fenced */
		node_names_free(t);
	return rc == -ENOENT ? 0 : rc;
}

int node_names_write(const struct node_names *t, const char *dir)
{
	struct state_text text = { .p = malloc(NAMES_MAX_SIZE), .size = NAMES_MAX_SIZE };
	char path[4200];
	int rc;

	if (text.p == NULL)
		return -ENOMEM;
	(void)snprintf(path, sizeof(path), "%s/" NAMES_FILE, dir);
	state_text_add(&text, NAMES_HEAD);
	for (uint32_t i = 0; i < CIB_MAX_NODES; i++)
		if (t->name[i] != NULL)
			state_text_add(&text, "%" PRIu32 " %s\n", i + 1, t->name[i]);
	state_text_end(&text);
	rc = state_file_replace(path, &text);
	free(text.p);
	return rc;
}

void node_names_free(struct node_names *t)
{
	for (uint32_t i = 0; i < CIB_MAX_NODES; i++)
		free(t->name[i]);
	memset(t, 0, sizeof(*t));
}
