/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tar.c: see tar.h */
#include "tar.h"

#include <string.h>

static const char zeros[TAR_BLOCK_BYTES];

static void octal_put(char *field, size_t size, unsigned long long n)
{
	field[--size] = '\0';
	for (; size > 0; n >>= 3)
		field[--size] = (char)('0' + (n & 7));
}

struct tar_header tar_header(const char *folder, const char *name, uint64_t len_bytes,
			     uint64_t modified_s)
{
	struct tar_header h = { .type = '0',
				.magic = "ustar",
				.version = { '0', '0' },
				.user = "root",
				.group = "root" };
	unsigned int sum = 0;

	(void)snprintf(h.prefix, sizeof(h.prefix), "%s", folder);
	(void)snprintf(h.name, sizeof(h.name), "%s", name);
	octal_put(h.mode, sizeof(h.mode), 0600);
	octal_put(h.uid, sizeof(h.uid), 0);
	octal_put(h.gid, sizeof(h.gid), 0);
	octal_put(h.size, sizeof(h.size), len_bytes);
	octal_put(h.mtime, sizeof(h.mtime), modified_s);
	memset(h.checksum, ' ', sizeof(h.checksum));
	for (size_t i = 0; i < sizeof(h); i++)
		sum += ((const unsigned char *)&h)[i];
	octal_put(h.checksum, sizeof(h.checksum) - 1, sum);
	return h;
}

void tar_add(FILE *out, const char *folder, const char *name, const char *text, time_t modified)
{
	size_t len = strlen(text);
	struct tar_header h = tar_header(folder, name, len, (uint64_t)modified);

	fwrite(&h, 1, sizeof(h), out);
	fwrite(text, 1, len, out);
	fwrite(zeros, 1, -len % TAR_BLOCK_BYTES, out);
}

void tar_end(FILE *out)
{
	fwrite(zeros, 1, TAR_BLOCK_BYTES, out);
	fwrite(zeros, 1, TAR_BLOCK_BYTES, out);
}
