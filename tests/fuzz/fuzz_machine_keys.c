/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_machine_keys.c: any bytes as the machine account's record in secrets.tdb, and as a keytab */
#include <stdlib.h>
#include "lib/samba/machine_keys.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct machine_keys keys;

	(void)machine_keys_parse(slice_of(p, len), &keys);
	if (keys.n > MACHINE_KEYS_MAX || keys.n_current > keys.n)
		abort();
	(void)keytab_compare(slice_of(p, len), &keys, "FILES$");
	return 0;
}
