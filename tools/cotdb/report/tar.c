/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tar.c: see tar.h */
#include "tar.h"

#include <string.h>

#define BLOCK_BYTES 512U

/* Numbers are octal digits */
struct header {
	char name[100], mode[8], uid[8], gid[8], size[12], mtime[12], checksum[8], type;
	char link[100], magic[6], version[2], user[32], group[32], major[8], minor[8];
	char prefix[155], unused[12];
};
_Static_assert(sizeof(struct header) == BLOCK_BYTES, "a header is one block");

static const char zeros[BLOCK_BYTES];

static void octal_put(char *field, size_t size, unsigned long long n)
{
	field[--size] = '\0';
	for (; size > 0; n >>= 3)
		field[--size] = (char)('0' + (n & 7));
}

void tar_add(FILE *out, const char *folder, const char *name, const char *text, time_t modified)
{
	struct header h = { .type = '0', .magic = "ustar", .version = { '0', '0' } };
	size_t len = strlen(text);
	unsigned int sum = 0;

	(void)snprintf(h.prefix, sizeof(h.prefix), "%s", folder);
	(void)snprintf(h.name, sizeof(h.name), "%s", name);
	octal_put(h.mode, sizeof(h.mode), 0600);
	octal_put(h.uid, sizeof(h.uid), 0);
	octal_put(h.gid, sizeof(h.gid), 0);
	octal_put(h.size, sizeof(h.size), len);
	octal_put(h.mtime, sizeof(h.mtime), (unsigned long long)modified);
	memset(h.checksum, ' ', sizeof(h.checksum));
	for (size_t i = 0; i < sizeof(h); i++)
		sum += ((const unsigned char *)&h)[i];
	octal_put(h.checksum, sizeof(h.checksum) - 1, sum);
	fwrite(&h, 1, sizeof(h), out);
	fwrite(text, 1, len, out);
	fwrite(zeros, 1, -len % BLOCK_BYTES, out);
}

void tar_end(FILE *out)
{
	fwrite(zeros, 1, BLOCK_BYTES, out);
	fwrite(zeros, 1, BLOCK_BYTES, out);
}
