/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_smbd_claim.c: any bytes as the record in which smbds claim their version */
#include <stdlib.h>
#include <string.h>
#include "lib/smbd/claim.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct smbd_claim c;
	struct smbd_holder h;
	struct cursor in;
	size_t n = 0;

	if (smbd_claim_parse(slice_of(p, len), &c) != 0)
		return 0;
	in = cursor_of(c.holders.p, c.holders.len);
	while (smbd_claim_next(&in, &h))
		n++;
	if (n + strlen(c.version) > len)
		abort();
	return 0;
}
