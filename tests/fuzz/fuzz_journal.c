/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * fuzz_journal.c: libFuzzer's entry for the file of events (daemon/common/journal.c). The input is that file, but with
 * this boot's number and a good checksum in each slot. Run by tests/fuzz/run; with FUZZ_SEEDS=DIRECTORY writes a
 * good file there.
 */
#include <fcntl.h>
#include <json-c/json.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/journal.h"
#include "lib/fd.h"
#include "lib/jenkins.h"

#define SLOT_BYTES 512U

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);
int LLVMFuzzerInitialize(int *argc, char ***argv);

static char directory[256], path[sizeof(directory) + sizeof(JOURNAL_FILE)];

static void must(bool is_so)
{
	if (!is_so)
		abort();
}

static void directory_remove(void)
{
	(void)unlink(path);
	(void)rmdir(directory);
}

static size_t events_count(void)
{
	size_t n = 0;

	while (journal_at(n) != NULL)
		n++;
	return n;
}

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	const char *seeds = getenv("FUZZ_SEEDS"), *tmp = getenv("TMPDIR");

	(void)argc;
	(void)argv;
	if (seeds != NULL) {
		must(journal_open(seeds, true) == 0);
		journal_add(&(struct event){ EVENT_NODE_FENCED, "fs1", "fs2", "admin", 7, 1 },
			    "fenced");
		journal_add(&(struct event){ .kind = EVENT_QUORUM_LOST }, "lost");
		exit(0);
	}
	(void)snprintf(directory, sizeof(directory), "%s/fuzz-journal-XXXXXX",
		       tmp != NULL ? tmp : "/tmp");
	must(mkdtemp(directory) != NULL && atexit(directory_remove) == 0);
	(void)snprintf(path, sizeof(path), "%s/" JOURNAL_FILE, directory);
	must(journal_open(directory, true) == 0); /* for journal_boot() */
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	int fd = creat(path, 0600);
	struct json_object *answer;
	size_t n;

	for (; len >= SLOT_BYTES; p += SLOT_BYTES, len -= SLOT_BYTES) {
		uint32_t slot[SLOT_BYTES / sizeof(uint32_t)];

		memcpy(slot, p, SLOT_BYTES);
		slot[1] = journal_boot();
		slot[0] = jenkins_hash(slice_of(slot + 1, SLOT_BYTES - sizeof(slot[0])));
		must(fd_write(fd, slot, SLOT_BYTES) == 0);
	}
	must(fd_write(fd, p, len) == 0 && close(fd) == 0 && journal_open(directory, true) == 0);
	n = events_count();
	answer = journal_json(0);
	must(json_object_to_json_string(answer) != NULL);
	json_object_put(answer);

	/* What was accepted is written back, and takes more */
	journal_add(&(struct event){ .kind = EVENT_QUORUM_REGAINED }, "back");
	must(journal_open(directory, false) == 0 && events_count() == n + 1);
	return 0;
}
