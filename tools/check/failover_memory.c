/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * failover_memory.c: the scheduler's last answer in a file, with the digest of the model that it was about:
 *
 *     { "digest": "...", "end_s": 1800000000, "findings": [ { "rule", "nodeid", "text", "cure" }, ... ] }
 *
 * A file that is cut, or names a rule that this release lacks, is as good as an empty one.
 */
#include "config.h"
#include "failover_private.h"

#include <stdio.h>
#include <time.h>
#include <unistd.h>
#include <sodium.h>
#include "lib/json_add.h"
#include "lib/status/field.h"

bool memory_digest(xmlDoc *model, char digest[MEMORY_DIGEST_SIZE])
{
	unsigned char hash[crypto_hash_sha256_BYTES];
	xmlChar *text = NULL;
	int len = 0;

	xmlDocDumpMemory(model, &text, &len);
	if (text == NULL)
		return false;
	(void)crypto_hash_sha256(hash, text, (unsigned int)len);
	(void)sodium_bin2hex(digest, MEMORY_DIGEST_SIZE, hash, sizeof(hash));
	xmlFree(text);
	return true;
}

static bool finding_recall(json *from, struct cib_findings *f)
{
	enum cib_rule rule = 0;

	while (rule < CIB_RULE_COUNT &&
	       strcmp(field_text(from, "rule", ""), cib_rule_row(rule)->name) != 0)
		rule++;
	if (rule == CIB_RULE_COUNT)
		return false;
	cib_findings_add(f, rule, (uint32_t)field_number(from, "nodeid", 0), "%s", "");
	if (f->is_out_of_memory)
		return false;
	(void)snprintf(f->list[f->n - 1].text, CIB_TEXT_SIZE, "%s", field_text(from, "text", ""));
	cib_findings_cure(f, "%s", field_text(from, "cure", ""));
	return true;
}

bool memory_recall(int fd, const char *digest, struct cib_findings *f)
{
	json *memory = lseek(fd, 0, SEEK_SET) == 0 ? json_object_from_fd(fd) : NULL;
	bool holds = strcmp(field_text(memory, "digest", ""), digest) == 0 &&
		     (uint64_t)time(NULL) < field_number(memory, "end_s", 0);
	size_t before = f->n;

	for (size_t i = 0; holds && i < field_count(memory, "findings"); i++)
		holds = finding_recall(field_at(memory, "findings", i), f);
	if (!holds)
		f->n = before;
	json_object_put(memory);
	return holds;
}

void memory_keep(int fd, const char *digest, int64_t end_s, const struct cib_findings *f,
		 size_t first)
{
	json *memory = json_object_new_object(), *list = json_object_new_array();

	add_text(memory, "digest", digest);
	add_number(memory, "end_s", (uint64_t)end_s);
	json_object_object_add(memory, "findings", list);
	for (size_t i = first; i < f->n; i++) {
		json *to = json_object_new_object();

		add_text(to, "rule", cib_rule_row(f->list[i].rule)->name);
		add_number(to, "nodeid", f->list[i].nodeid);
		add_text(to, "text", f->list[i].text);
		add_text(to, "cure", f->list[i].cure);
		json_object_array_add(list, to);
	}
	if (!f->is_out_of_memory && lseek(fd, 0, SEEK_SET) == 0 && ftruncate(fd, 0) == 0)
		(void)json_object_to_fd(fd, memory, JSON_C_TO_STRING_PLAIN);
	json_object_put(memory);
}
