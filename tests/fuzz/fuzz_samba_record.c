/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_samba_record.c: any bytes as a record of Samba's, and as the data in one */
#include <stdlib.h>
#include "lib/protocol.h"
#include "lib/samba_deletion.h"
#include "lib/samba_notify.h"
#include "lib/samba_open.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static void file_try(struct slice data)
{
	struct samba_file file;

	if (samba_file_parse(data, &file) == 0 &&
	    strlen(file.directory) + strlen(file.path) >= data.len)
		abort();
}

/* A record that was accepted can be read to its end. */
static void entries_try(struct slice data)
{
	struct cursor record = cursor_of(data.p, data.len);
	struct samba_entries entries;
	struct samba_channel channel;
	struct samba_range range;
	struct samba_open open;

	if (samba_opens_parse(data, &entries) == 0)
		while (entries.rest.left > 0)
			if (!samba_open_next(&entries, &open))
				abort();
	if (samba_ranges_parse(data.len > 0 ? data.p[0] : 0, data, &entries) == 0)
		while (entries.rest.left > 0)
			if (!samba_range_next(&entries, &range))
				abort();
	(void)samba_session_check(data);
	(void)samba_subkeys_are_valid(data);
	while (samba_channel_next(&record, &channel))
		if (channel.server[0] == '\0' || channel.client[0] == '\0')
			abort();
}

/* A record that may be emptied is read to its end, and names only processes that can be asked about. */
static void deletion_try(struct slice record)
{
	struct samba_deletion d;
	struct samba_process p;

	if (!samba_deletion_parse(0, record, &d))
		return;
	while (samba_deletion_next(&d, &p))
		if (p.pid <= 0 || p.pnn >= CTDB_MAX_NODES)
			abort();
	if (d.lock.shared.left > 0 || d.lock.waiters.left > 0 || d.opens.rest.left > 0)
		abort();
}

static void watch_try(void *message, struct slice path, const struct samba_process *p,
		      uint64_t uptime_us)
{
	const struct slice *data = &((const struct samba_message *)message)->data;

	(void)uptime_us;
	if (p->pid <= 0 || path.p < data->p || path.p + path.len > data->p + data->len)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct samba_message message;
	struct samba_process process;
	struct samba_lock lock;
	uint32_t db_id;

	file_try(slice_of(p, len));
	entries_try(slice_of(p, len));
	deletion_try(slice_of(p, len));
	if (samba_message_parse(slice_of(p, len), &message) == 0)
		(void)samba_watches_parse(message.data, message.from.pnn, watch_try, &message);
	(void)samba_transaction_key(slice_of(p, len), &db_id);
	if (samba_lock_parse(len > 0 ? p[len - 1] : 0, slice_of(p, len), &lock) != 0)
		return 0;
	while (samba_holder_next(&lock.shared, &process) ||
	       samba_waiter_next(&lock.waiters, &process))
		if (process.pid < 0)
			abort();
	file_try(lock.data);
	return 0;
}
