/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * quote.c: values of files as words of commands. crmsh splits its lines by Python's shlex, which reads quotes as
 * a shell does, so one way of quoting does for both.
 */
#include <stdlib.h>
#include <string.h>
#include "quote.h"
#include "text_list.h"

char *migrate_quote(const char *text)
{
	static const char plain[] =
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789@%+=:,./_-";
	size_t len = strlen(text);
	char *quoted, *to;

	if (len > 0 && strspn(text, plain) == len)
		return text_copy(text);
	quoted = allocated(malloc(5 * len + 3)); /* a ' becomes '"'"' */
	to = quoted;
	*to++ = '\'';
	for (; *text != '\0'; text++) {
		if (*text == '\'')
			to = stpcpy(to, "'\"'\"'");
		else
			*to++ = *text;
	}
	strcpy(to, "'");
	return quoted;
}

bool migrate_crm_takes(const char *text)
{
	for (; *text != '\0'; text++)
		if (*text < ' ' || *text > '~' || *text == '\\')
			return false;
	return true;
}

bool migrate_is_name(const char *text)
{
	static const char plain[] =
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";

	return *text != '\0' && text[strspn(text, plain)] == '\0';
}
