/* SPDX-License-Identifier: GPL-3.0-or-later */
/* own_findings.c: this node's findings, which cotdb-watch publishes (check.h) */
#include "config.h"
#include "check.h"

#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include "lib/cib/cib_corosync.h"
#include "lib/cib/cib_fetch.h"
#include "failover.h"
#include "lib/fd.h"
#include "lib/json_add.h"
#include "smbd.h"
#include "tools/common/json_print.h"

/* Thousands of shares may have the same fault */
#define FINDINGS_PER_RULE 20
#define FINDINGS_MAX	  100
#define SIMULATION_MS	  30000U

/* Returns an empty text if the input ends early */
static const char *text_after(const char *text, const char *end)
{
	text += strlen(text);
	return text < end ? text + 1 : end;
}

/* Returns NULL if the input cannot be read. The caller frees *build and the result, which holds the texts of *run. */
static char *input_read(struct testparm_run *run, json **build)
{
	size_t len;
	char *text = fd_text(STDIN_FILENO, &len);

	if (text == NULL)
		return NULL;
	run->path = text;
	run->dump = text_after(run->path, text + len);
	run->log = text_after(run->dump, text + len);
	*build = json_tokener_parse(text_after(run->log, text + len));
	if (!json_object_is_type(*build, json_type_object)) {
		json_object_put(*build);
		*build = json_object_new_object();
	}
	return text;
}

/* Returns how many findings are dropped. The first one of each rule always stays. */
static size_t findings_thin(struct cib_findings *f)
{
	size_t of_rule[CIB_RULE_COUNT] = { 0 }, all = f->n;

	f->n = 0;
	for (size_t i = 0; i < all; i++)
		if (of_rule[f->list[i].rule]++ < (f->n < FINDINGS_MAX ? FINDINGS_PER_RULE : 1))
			f->list[f->n++] = f->list[i];
	return all - f->n;
}

int check_findings(void)
{
	int memory_fd = fcntl(STDERR_FILENO + 1, F_SETFD, FD_CLOEXEC) == 0 ? STDERR_FILENO + 1 : -1;
	struct cib_corosync corosync = { .is_known = false };
	char error[CIB_TEXT_SIZE] = "cannot read standard input";
	struct cib_findings f = { 0 };
	struct testparm_run run;
	json *to, *build = NULL;
	char *input = input_read(&run, &build);
	struct cib *cib = NULL;
	bool is_done;

	if (input == NULL || cib_fetch(&cib, error, sizeof(error)) != 0) {
		fprintf(stderr, "%s\n", error);
		json_object_put(build);
		free(input);
		return TOOL_EXIT_UNREADABLE;
	}
	(void)cib_corosync_read(&corosync);
	(void)check_configuration(cib, &corosync, CHECK_SCHEMA, true, &f);
	check_address_failures(cib, true, &f);
	check_failover(cib, &corosync, memory_fd, SIMULATION_MS, &f);
	check_smbd_after(cib, &run, build, corosync.own_nodeid, &f);
	to = json_object_new_object();
	json_object_object_add(to, "smbd_build", build);
	add_number(to, "findings_omitted", findings_thin(&f));
	json_object_object_add(to, "findings", check_findings_json(&f, &corosync));
	is_done = json_print(stdout, to, JSON_ON_A_LINE) && !f.is_out_of_memory;
	cib_findings_free(&f);
	cib_corosync_free(&corosync);
	cib_free(cib);
	free(input);
	return is_done ? TOOL_EXIT_OK : TOOL_EXIT_UNREADABLE;
}
