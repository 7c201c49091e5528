/* SPDX-License-Identifier: GPL-3.0-or-later */
/* json_print.c: see json_print.h */
#include "json_print.h"

#include "clean.h"
#include "lib/utf8.h"

bool json_print(FILE *out, struct json_object *object, int style)
{
	const char *text = json_object_to_json_string_ext(object, style);
	bool is_there = text != NULL;

	while (is_there && *text != '\0') {
		uint32_t c = 0;
		size_t len = utf8_character((const uint8_t *)text, 4, &c);

		/* json-c escapes only the control characters below the space */
		if (len == 0)
			fputc('?', out);
		else if (c > '~' && clean_character((const uint8_t *)text, len) == 0)
			fprintf(out, "\\u%04x", c);
		else
			fwrite_unlocked(text, 1, len, out);
		text += len > 0 ? len : 1;
	}
	fputc('\n', out);
	json_object_put(object);
	return fflush(out) == 0 && !ferror(out) && is_there;
}

struct json_object *json_outcome(int code, const char *text)
{
	struct json_object *o = json_object_new_object();

	json_object_object_add(o, "code", json_object_new_int(code));
	json_object_object_add(o, "text", json_object_new_string(text));
	return o;
}
