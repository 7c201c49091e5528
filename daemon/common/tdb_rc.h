/* SPDX-License-Identifier: GPL-3.0-or-later */
/* tdb_rc.h: why libtdb could not write */
#ifndef COTDB_TDB_RC_H
#define COTDB_TDB_RC_H

#include <errno.h>
#include <tdb.h>

/* The -errno of a failed call; errno must have been 0 before it. When libtdb cannot extend a file, it leaves the
 * previous call's error code, and with posix_fallocate() sets no errno either (tdb_expand_file()). */
static inline int tdb_rc(struct tdb_context *tdb)
{
	switch (tdb_error(tdb)) {
	case TDB_SUCCESS:
	case TDB_ERR_NOEXIST:
		return -ENOSPC;
	case TDB_ERR_OOM:
		return -ENOMEM;
	default:
		return errno == ENOSPC || errno == EDQUOT ? -ENOSPC : -EIO;
	}
}

#endif
