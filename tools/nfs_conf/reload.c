/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * reload.c: keeps a damaged file from a server that is running (judge.h).
 *
 * At a reload Ganesha removes each export that it can no longer read (prune_defunct_exports()). So a file with a new error
 * is refused, and the server keeps what it has. An error that the server already runs with does not count, or a file with
 * a repeated Export_Id could never take a client's access away. Each configuration lists its errors for that purpose.
 */
#include "config.h"
#include "judge.h"

#include <stdlib.h>
#include <string.h>
#include "lib/jenkins.h"
#include "tools/common/text_list.h"

#define ERROR_COMMENT "\n#cotdb error "
#define N_HASHES      65536

struct errors {
	FILE *out;
	uint32_t n_running[N_HASHES];
	unsigned int new_line; /* of the first new error; 0: there is none */
	char new_text[NFS_NOTE_SIZE];
};

/* Without digits, because an edit moves the lines that a text may name */
static uint32_t error_hash(const char *text)
{
	uint8_t letters[NFS_NOTE_SIZE];
	size_t len = 0;

	for (; *text != '\0'; text++)
		if (*text < '0' || *text > '9')
			letters[len++] = (uint8_t)*text;
	return jenkins_hash((struct slice){ letters, len }) % N_HASHES;
}

static void error_add(void *errors, enum nfs_note note, unsigned int line, const char *text)
{
	struct errors *e = errors;
	uint32_t hash;

	if (note != NFS_NOTE_ERROR)
		return;
	hash = error_hash(text);
	fprintf(e->out, "%s%u\n", &ERROR_COMMENT[1], hash);
	if (e->n_running[hash] > 0) {
		e->n_running[hash]--;
	} else if (e->new_line == 0) {
		e->new_line = line;
		(void)snprintf(e->new_text, sizeof(e->new_text), "%s", text);
	}
}

/* A quoted value may look like these comments, but cannot follow the last mark */
static void running_read(struct errors *e, const char *running)
{
	const char *at = running + strlen(running);

	while (at > running && strncmp(at, NFS_END_COMMENT, strlen(NFS_END_COMMENT)) != 0)
		if (strncmp(--at, ERROR_COMMENT, strlen(ERROR_COMMENT)) == 0)
			e->n_running[strtoul(at + strlen(ERROR_COMMENT), NULL, 10) % N_HASHES]++;
}

char *nfs_judge_reload(struct nfs_conf *c, const char *running)
{
	struct errors *e = allocated(calloc(1, sizeof(*e)));
	struct nfs_exports exports = nfs_exports_list(c);
	char *comments = NULL;
	size_t len;

	e->out = text_stream_open(&comments, &len);
	if (running != NULL)
		running_read(e, running);
	nfs_judge_run(&(struct nfs_judge){ c, &exports, error_add, e });
	if (running != NULL && e->new_line != 0)
		nfs_conf_refuse(c, e->new_line, "%s", e->new_text);
	if (running != NULL && nfs_conf_is_blank(c))
		nfs_conf_refuse(
		    c, 0, "the file of exports is empty; to serve nothing, leave a comment in it");
	text_stream_close(e->out);
	nfs_exports_free(&exports);
	free(e);
	return comments;
}
