/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * samba_deletion.c: a deletion is pending while the file's share_mode_data (source3/librpc/idl/open_files.idl) has a
 * delete token. In NDR, that structure begins with these fields, all little endian:
 *
 *   u32 version, 4 bytes, u64 epoch, u16 flags, 2 bytes, u32 version, u32 pointer, 4 bytes     only in 4.25
 *   u64 epoch, u16 flags, 2 bytes
 *   3 x u32    pointers to the names of share, file and stream, numbered by ndr_push_unique_ptr()
 *   u32        the number of persistent opens                                                  only in 4.25
 *   2 x u32    the number of tokens, as a member and as the size of their array
 */
#include "samba_deletion.h"

#include "protocol.h"

static constexpr uint32_t SHARE_POINTER = 0x20000;
static constexpr uint32_t FILE_POINTER = 0x20004;
static constexpr uint32_t VERSION = 1;
/* With this id, Samba knows a process only by its pid (SERVERID_UNIQUE_ID_NOT_TO_VERIFY) */
static constexpr uint64_t NO_UNIQUE_ID = UINT64_MAX;

static bool word_is(struct cursor *in, uint32_t expected)
{
	uint32_t word;

	return !cursor_le32(in, &word) && word == expected;
}

static bool fields_have_token(struct cursor in, bool is_versioned)
{
	uint32_t n_tokens;

	if (is_versioned && (!word_is(&in, VERSION) || cursor_skip(&in, 16) ||
			     !word_is(&in, VERSION) || cursor_skip(&in, 8)))
		return false;
	return !cursor_skip(&in, 12) && word_is(&in, SHARE_POINTER) && word_is(&in, FILE_POINTER) &&
	       !cursor_skip(&in, 4) && (!is_versioned || word_is(&in, 0)) &&
	       !cursor_le32(&in, &n_tokens) && n_tokens > 0 && word_is(&in, n_tokens);
}

static bool data_has_token(struct slice data)
{
	struct cursor in = cursor_of(data.p, data.len);
	struct slice fields;
	uint32_t len;

	if (cursor_le32(&in, &len) || cursor_bytes(&in, len, &fields))
		return false;
	in = cursor_of(fields.p, fields.len);
	return fields_have_token(in, false) || fields_have_token(in, true);
}

static bool process_is_valid(const struct samba_process *p)
{
	return p->pid > 0 && p->pnn < CTDB_MAX_NODES && p->unique_id != NO_UNIQUE_ID;
}

static bool processes_are_valid(struct samba_deletion d)
{
	struct samba_process p;
	struct samba_open open;

	if (d.lock.exclusive.pid != 0 && !process_is_valid(&d.lock.exclusive))
		return false;
	while (d.lock.shared.left > 0)
		if (!samba_holder_next(&d.lock.shared, &p) || !process_is_valid(&p))
			return false;
	while (d.lock.waiters.left > 0)
		if (!samba_waiter_next(&d.lock.waiters, &p) || !process_is_valid(&p))
			return false;
	while (samba_open_next(&d.opens, &open))
		if (open.is_persistent || !process_is_valid(&open.process))
			return false;
	return true;
}

bool samba_deletion_parse(uint32_t flags, struct slice record, struct samba_deletion *d)
{
	/* Most records have no token, so that is looked at before their opens are read */
	return (flags & (CTDB_RECORD_PERSISTENT | CTDB_RECORD_PERSISTENT_PROGRESS)) == 0 &&
	       samba_lock_parse(flags, record, &d->lock) == 0 && data_has_token(d->lock.data) &&
	       samba_share_modes_parse(flags, record, &d->lock, &d->opens) == 0 &&
	       processes_are_valid(*d);
}

bool samba_deletion_next(struct samba_deletion *d, struct samba_process *p)
{
	struct samba_open open;

	if (d->lock.exclusive.pid != 0) {
		*p = d->lock.exclusive;
		d->lock.exclusive.pid = 0;
		return true;
	}
	if (samba_holder_next(&d->lock.shared, p) || samba_waiter_next(&d->lock.waiters, p))
		return true;
	if (!samba_open_next(&d->opens, &open))
		return false;
	*p = open.process;
	return true;
}
