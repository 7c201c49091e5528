/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * name.c: see name.h.
 *
 * Samba stores users in lower case (strlower_m() in source3/passdb/pdb_tdb.c) and the registry's keys in upper case
 * (strupper_m() in source3/registry/reg_util_internal.c). It maps one character to one, by tables that do not depend on
 * the locale (lib/util/charset/codepoints.c). So does this, by the tables of the locale C.UTF-8, and in both directions:
 * a letter may have two lower cases, as the Greek sigma does. Names are taken to be in UTF-8, Samba's default.
 */
#include "name.h"

#include <fnmatch.h>
#include <limits.h>
#include <locale.h>
#include <stdlib.h>
#include <wchar.h>
#include <wctype.h>
#include "lib/utf8.h"
#include "text_list.h"

/* Makes C.UTF-8 this thread's locale, and returns the previous one. Where C.UTF-8 was removed, only ASCII has cases. */
static locale_t locale_enter(void)
{
	static locale_t utf8;

	if (utf8 == (locale_t)0)
		utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
	if (utf8 == (locale_t)0)
		utf8 = newlocale(LC_CTYPE_MASK, "C", (locale_t)0);
	return uselocale(utf8);
}

/* The caller frees the result. Bytes that are not in UTF-8 stay as they are. */
static char *name_fold(struct slice name)
{
	char *folded = allocated(malloc(2 * name.len + MB_LEN_MAX)),
	     *to = folded; /* 2 bytes may become 3 */

	for (size_t i = 0; i < name.len;) {
		uint32_t c = 0;
		size_t n = utf8_character(name.p + i, name.len - i, &c);
		size_t len = n > 0 ? wcrtomb(to, (wchar_t)towlower(towupper(c)), NULL) : SIZE_MAX;

		if (len == SIZE_MAX) {
			*to = (char)name.p[i];
			len = n = 1;
		}
		to += len;
		i += n;
	}
	*to = '\0';
	return folded;
}

static int pattern_compare(const char *pattern, const char *name)
{
	return fnmatch(pattern, name, FNM_NOESCAPE);
}

static bool folded_agree(struct slice a, struct slice b, int (*compare)(const char *, const char *))
{
	locale_t before = locale_enter();
	char *x = name_fold(a), *y = name_fold(b);
	bool agree = compare(x, y) == 0;

	free(x);
	free(y);
	(void)uselocale(before);
	return agree;
}

char *name_folded(struct slice name)
{
	locale_t before = locale_enter();
	char *folded = name_fold(name);

	(void)uselocale(before);
	return folded;
}

bool name_equal(const char *a, const char *b)
{
	return folded_agree(slice_of(a, strlen(a)), slice_of(b, strlen(b)), strcmp);
}

bool name_match(const char *pattern, const char *name)
{
	return folded_agree(slice_of(pattern, strlen(pattern)), slice_of(name, strlen(name)),
			    pattern_compare);
}
