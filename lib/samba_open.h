/* SPDX-License-Identifier: GPL-3.0-or-later */
/* samba_open.h: open files, byte-range locks and connections in the records of Samba 4.17 to 4.25 */
#ifndef COTDB_SAMBA_OPEN_H
#define COTDB_SAMBA_OPEN_H

#include <netinet/in.h>
#include "samba_record.h"

/* The entries of a record that are still to be read. They are lent by the record. */
struct samba_entries {
	struct cursor rest;
	size_t format;
};

struct samba_open {
	struct samba_process process; /* pid 0: the handle is disconnected */
	uint32_t uid;
	uint64_t opened_us; /* since 1970, by its node's clock */
	bool is_persistent;
	bool may_delete; /* as it has to for a delete-on-close, which Samba keeps elsewhere */
	bool may_cache;	 /* it has an exclusive oplock, or a lease of any kind */
};

/* Parses the data of a lock in locking.tdb. 0, or -EBADMSG for an unknown format. */
[[nodiscard]] int samba_opens_parse(struct slice data, struct samba_entries *opens);
/* The same from a whole record of locking.tdb, given the flags of its header */
[[nodiscard]] int samba_share_modes_parse(uint32_t flags, struct slice record,
					  struct samba_lock *lock, struct samba_entries *opens);
/* False: there are no more */
bool samba_open_next(struct samba_entries *opens, struct samba_open *open);

struct samba_range {
	struct samba_process process; /* pid 0: the handle is disconnected */
	bool is_persistent;
};

/* Parses a record of brlock.tdb, given the flags of its header. 0, or -EBADMSG for an unknown format. */
[[nodiscard]] int samba_ranges_parse(uint32_t flags, struct slice record,
				     struct samba_entries *ranges);
bool samba_range_next(struct samba_entries *ranges, struct samba_range *range);

struct samba_channel {
	struct samba_process process;
	char server[INET6_ADDRSTRLEN], client[INET6_ADDRSTRLEN]; /* as inet_ntop() spells them */
	bool is_probe;						 /* by ctdb_address_is_probe() */
};

/* 0, or -EBADMSG: the record of smbXsrv_session_global.tdb has a session, but no connection can be found in it */
[[nodiscard]] int samba_session_check(struct slice record);
/* Finds the next TCP connection in a record of smbXsrv_session_global.tdb. */
bool samba_channel_next(struct cursor *record, struct samba_channel *channel);

#endif
