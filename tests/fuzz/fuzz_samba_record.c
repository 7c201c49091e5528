/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_samba_record.c: any bytes as a record of locking.tdb, and as the data in one */
#include <stdlib.h>
#include "lib/samba_record.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

static void file_try(struct slice data)
{
	struct samba_file file;

	if (samba_file_parse(data, &file) == 0 &&
	    strlen(file.directory) + strlen(file.path) >= data.len)
		abort();
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct samba_process process;
	struct samba_lock lock;
	uint32_t db_id;

	file_try(slice_of(p, len));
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
