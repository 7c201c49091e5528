/* SPDX-License-Identifier: GPL-3.0-or-later */
/* answer_text.c: see answer_text.h */
#include "config.h"
#include "answer_text.h"

#include "lib/status/field.h"
#include "text_list.h"

char *answer_text_list(struct json_object *list, const char *between)
{
	char *text = NULL;
	size_t len_bytes;
	FILE *out = text_stream_open(&text, &len_bytes);

	FOR_EACH_IN (one, list)
		fprintf(out, "%s%s", ftell(out) > 0 ? between : "", json_object_get_string(one));
	text_stream_close(out);
	return text;
}

char *answer_text_where(struct json_object *problem)
{
	const char *detail = field_text(problem, "detail", "");
	char *nodes = answer_text_list(field(problem, "nodes"), ", ");
	char *text =
	    text_format("%s%s%s", nodes, nodes[0] != '\0' && detail[0] != '\0' ? ": " : "", detail);

	free(nodes);
	return text;
}
