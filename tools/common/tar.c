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

static bool octal_read(const char *field, size_t size, uint64_t *n)
{
	size_t i = 0;

	for (*n = 0; i < size && field[i] >= '0' && field[i] <= '7'; i++)
		*n = *n << 3 | (uint64_t)(field[i] - '0');
	while (i < size && (field[i] == ' ' || field[i] == '\0'))
		i++;
	return i == size;
}

static unsigned int header_sum(struct tar_header h)
{
	unsigned int sum = 0;

	memset(h.checksum, ' ', sizeof(h.checksum));
	for (size_t i = 0; i < sizeof(h); i++)
		sum += ((const unsigned char *)&h)[i];
	return sum;
}

struct tar_header tar_header(const char *directory, const char *name, uint64_t len_bytes,
			     uint64_t modified_s)
{
	struct tar_header h = { .type = '0',
				.magic = "ustar",
				.version = { '0', '0' },
				.user = "root",
				.group = "root" };

	(void)snprintf(h.prefix, sizeof(h.prefix), "%s", directory);
	(void)snprintf(h.name, sizeof(h.name), "%s", name);
	octal_put(h.mode, sizeof(h.mode), 0600);
	octal_put(h.uid, sizeof(h.uid), 0);
	octal_put(h.gid, sizeof(h.gid), 0);
	octal_put(h.size, sizeof(h.size), len_bytes);
	octal_put(h.mtime, sizeof(h.mtime), modified_s);
	memset(h.checksum, ' ', sizeof(h.checksum));
	octal_put(h.checksum, sizeof(h.checksum) - 1, header_sum(h));
	return h;
}

bool tar_header_read(const struct tar_header *h, uint64_t *len_bytes)
{
	uint64_t sum;

	return octal_read(h->checksum, sizeof(h->checksum), &sum) && sum == header_sum(*h) &&
	       octal_read(h->size, sizeof(h->size), len_bytes);
}

void tar_add(FILE *out, const char *directory, const char *name, const char *text, time_t modified)
{
	size_t len = strlen(text);
	struct tar_header h = tar_header(directory, name, len, (uint64_t)modified);

	fwrite(&h, 1, sizeof(h), out);
	fwrite(text, 1, len, out);
	fwrite(zeros, 1, -len % TAR_BLOCK_BYTES, out);
}

void tar_end(FILE *out)
{
	fwrite(zeros, 1, TAR_BLOCK_BYTES, out);
	fwrite(zeros, 1, TAR_BLOCK_BYTES, out);
}
