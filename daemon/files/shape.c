/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * shape.c: see shape.h. A search for one record reads half of its chain, and a file cannot get more chains while
 * clients have it open. So even an empty database gets enough of them for a million records.
 *
 * The exception is group_mapping.tdb. A walk over all records reads the head of each chain, and smbd walks over this
 * database whenever it opens or closes a file (pdb_default_getgrgid() in Samba's source3/passdb/pdb_interface.c).
 * Chains that are not needed would cost it more than all else.
 */
#include "shape.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>
#include "daemon/common/tdb_rc.h"

#define WALKED "group_mapping.tdb."

/* Primes, because persistent databases have libtdb's old hash. Each transaction copies the heads of all chains. */
static const uint32_t sizes[] = { 1009, 10007, 100003, 1000003 };
enum { SIZES = sizeof(sizes) / sizeof(sizes[0]), USUAL = 2, RECORDS_PER_CHAIN = 8 };

uint32_t shape_chains(const char *path, uint64_t records)
{
	const char *slash = strrchr(path, '/');
	size_t i =
	    strncmp(slash != NULL ? slash + 1 : path, WALKED, strlen(WALKED)) == 0 ? 0 : USUAL;

	while (i < SIZES - 1 && records > (uint64_t)RECORDS_PER_CHAIN * sizes[i])
		i++;
	return sizes[i];
}

int shape_add(struct tdb_context *to, TDB_DATA key, TDB_DATA value)
{
	errno = 0;
	return tdb_store(to, key, value, TDB_INSERT) == 0 ? 0 : tdb_rc(to);
}

int shape_build(const char *path, uint32_t chains, int tdb_flags,
		int (*fill)(struct tdb_context *to, void *arg), void *arg)
{
	struct tdb_context *to;
	int rc;

	if (unlink(path) != 0 && errno != ENOENT)
		return -errno;
	errno = 0;
	to = tdb_open(path, (int)chains, tdb_flags | TDB_NOLOCK | TDB_NOSYNC,
		      O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (to == NULL)
		rc = errno != 0 ? -errno : -EIO;
	else
		rc = fill(to, arg);
	if (rc == 0 && fsync(tdb_fd(to)) != 0)
		rc = -errno;
	if (to != NULL)
		(void)tdb_close(to);
	if (rc != 0)
		(void)unlink(path);
	return rc;
}
