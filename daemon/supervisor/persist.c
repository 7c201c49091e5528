/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * persist.c: the file of the last generation (persist.h). Lines of text that an admin can read:
 *
 *   cotdb-state 1
 *   generation 17
 *   outside
 *   node 0 9e3779b97f4a7c15
 *   over 1 7f4a7c159e3779b9
 *   sum 5d1c6f8e0a1b2c3d
 *
 * outside is there when this node was not in that generation.
 * over is a node's incarnation that has left, or was revoked. sum is FNV-1a (64 bits) over all that
 * precedes it. What is not exactly so is refused: to guess here could mean not to wait for a node
 * that still writes.
 */
#include "persist.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "daemon/common/state_file.h"

#define PERSIST_NAME	 "generation"
#define PERSIST_HEAD	 "cotdb-state 1\n"
#define PERSIST_OUTSIDE	 "outside\n"
#define PERSIST_MAX_SIZE (128U * 1024)

int persist_write(const char *dir, const struct persist *p)
{
	struct state_text t = { .p = malloc(PERSIST_MAX_SIZE), .size = PERSIST_MAX_SIZE };
	char path[4200];
	int rc;

	if (t.p == NULL)
		return -ENOMEM;
	if (p->n > CORE_MAX_NODES) {
		rc = -EINVAL;
		goto out;
	}
	state_text_add(&t, PERSIST_HEAD "generation %" PRIu32 "\n%s", p->generation,
		       p->is_outside ? PERSIST_OUTSIDE : "");
	for (size_t i = 0; i < p->n; i++)
		state_text_add(&t, "%s %" PRIu32 " %016" PRIx64 "\n",
			       p->is_over[i] ? "over" : "node", p->active[i].pnn.v,
			       p->active[i].boot_id);
	state_text_end(&t);
	snprintf(path, sizeof(path), "%s/" PERSIST_NAME, dir);
	rc = state_file_replace(path, &t);
out:
	free(t.p);
	return rc;
}

static int node_take(const char **p, struct persist *out)
{
	struct incarnation *inc = &out->active[out->n];
	uint64_t pnn, boot_id;

	out->is_over[out->n % CORE_MAX_NODES] = strncmp(*p, "over ", 5) == 0;
	if (out->n == CORE_MAX_NODES ||
	    (state_take_word(p, "node ") != 0 && state_take_word(p, "over ") != 0) ||
	    state_take_number(p, 10, CORE_MAX_NODES - 1, &pnn) != 0 ||
	    state_take_word(p, " ") != 0 || state_take_number(p, 16, UINT64_MAX, &boot_id) != 0 ||
	    boot_id == 0 || state_take_word(p, "\n") != 0)
		return -EBADMSG;
	*inc = (struct incarnation){ .pnn = { (uint32_t)pnn }, .boot_id = boot_id };
	for (size_t i = 0; i < out->n; i++) {
		if (incarnation_equal(out->active[i], *inc))
			return -EBADMSG;
	}
	out->n++;
	return 0;
}

static int text_parse(const char *text, size_t len, struct persist *p)
{
	const char *at = text;
	uint64_t v;

	if (strlen(text) != len || state_take_word(&at, PERSIST_HEAD) != 0 ||
	    state_take_word(&at, "generation ") != 0 ||
	    state_take_number(&at, 10, UINT32_MAX, &v) != 0 || state_take_word(&at, "\n") != 0)
		return -EBADMSG;
	p->generation = (uint32_t)v;
	p->is_outside = state_take_word(&at, PERSIST_OUTSIDE) == 0;
	while (strncmp(at, "sum ", 4) != 0) {
		if (node_take(&at, p) != 0)
			return -EBADMSG;
	}
	return state_take_end(&at, text);
}

int persist_read(const char *dir, struct persist *p, char *error, size_t error_size)
{
	char path[4200];
	char *text = malloc(PERSIST_MAX_SIZE);
	size_t len;
	int rc;

	if (text == NULL)
		return -ENOMEM;
	memset(p, 0, sizeof(*p));
	snprintf(path, sizeof(path), "%s/" PERSIST_NAME, dir);
	rc = state_file_read(path, text, PERSIST_MAX_SIZE, &len);
	if (rc == -ENOENT) {
		rc = 0;
	} else if (rc != 0) {
		snprintf(error, error_size, "cannot read %s: %s", path, strerror(-rc));
	} else if (text_parse(text, len, p) != 0) {
		memset(p, 0, sizeof(*p));
		snprintf(error, error_size,
			 "%s is damaged; remove it if no other node can have been active since, or "
			 "if all others are down",
			 path);
		rc = -EBADMSG;
	}
	free(text);
	return rc;
}
