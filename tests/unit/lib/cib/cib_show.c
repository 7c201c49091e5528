/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * cib_show.c: what cotdb reads out of a CIB, for tests that ask Pacemaker the same. Reads the file
 * (or "-") and prints lines "KIND RESOURCE NAME VALUE", "?" for a value that a rule leaves open:
 *   meta, clone (of the clone around it), on-fail and timeout (of NAME, an operation)
 * With --places FILE NODE... it prints for each node whether cotdb is "off" it, it is a "server", or that is "open".
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cib/cib.h"

#define DEFAULT_TIMEOUT_MS 20000

static void show(const char *kind, const struct cib_primitive *p, const char *name,
		 struct cib_value v)
{
	printf("%s %s %s %s\n", kind, p->id, name,
	       v.open_set != NULL ? "?"
	       : v.text != NULL	  ? v.text
				  : "");
}

static void show_op(const struct cib *cib, const struct cib_primitive *p, const struct cib_op *op)
{
	struct cib_value v = cib_op_value(cib, p, op, op->name, "timeout");
	uint64_t ms = cib_timeout_ms(v.text, 0);

	show("on-fail", p, op->name, cib_op_value(cib, p, op, op->name, "on-fail"));
	if (v.open_set != NULL)
		show("timeout", p, op->name, v);
	else
		printf("timeout %s %s %llu\n", p->id, op->name,
		       (unsigned long long)(ms > 0 ? ms : DEFAULT_TIMEOUT_MS));
}

static void show_place(const struct cib *cib, const char *name)
{
	const struct cib_node *node = cib_node_named(cib, name);
	const struct cib_primitive *p = cib_cotdb(cib);
	bool is_server =
	    p != NULL && node != NULL && cib_lets_run(cib, (size_t)(p - cib->primitives), node);

	printf("%s %s\n", name,
	       cib_keeps_cotdb_off(cib, name) ? "off"
	       : is_server		      ? "server"
					      : "open");
}

int main(int argc, char **argv)
{
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	bool is_places = argc > 2 && strcmp(argv[1], "--places") == 0;

	if (argc < 2 || cib_of_file(argv[1 + is_places], &cib, error, sizeof(error)) != 0) {
		fprintf(stderr, "cib_show: %s\n", argc < 2 ? "which file?" : error);
		return EXIT_FAILURE;
	}
	for (int k = 3; k < argc && is_places; k++)
		show_place(cib, argv[k]);
	for (size_t i = 0; i < cib->n_primitives && !is_places; i++) {
		const struct cib_primitive *p = &cib->primitives[i];

		for (int k = 2; k < argc; k++) {
			show("meta", p, argv[k], cib_meta(cib, p, argv[k]));
			if (p->clone_id != NULL)
				show("clone", p, argv[k], cib_clone_meta(cib, p, argv[k]));
		}
		for (size_t k = 0; k < p->n_ops; k++) {
			if (p->ops[k].name != NULL)
				show_op(cib, p, &p->ops[k]);
		}
	}
	cib_free(cib);
	return EXIT_SUCCESS;
}
