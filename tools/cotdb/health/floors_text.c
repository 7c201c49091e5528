/* SPDX-License-Identifier: GPL-3.0-or-later */
/* floors_text.c: see floors_text.h */
#include "floors_text.h"

#include <stdlib.h>
#include "lib/status/field.h"
#include "tools/common/text_list.h"

const char *floors_text_remark(struct json_object *status, struct json_object *node)
{
	FOR_EACH_IN (unlisted, field(status, "floors.unlisted_nodes"))
		if (json_object_equal(unlisted, node))
			return " (not in the nodelist)";
	return "";
}

char *floors_text_nodes(struct json_object *status, struct json_object *nodes)
{
	char *text = text_copy("");

	FOR_EACH_IN (node, nodes) {
		char *longer =
		    text_format("%s%s%s%s", text, text[0] != '\0' ? ", " : "",
				json_object_get_string(node), floors_text_remark(status, node));

		free(text);
		text = longer;
	}
	return text;
}
