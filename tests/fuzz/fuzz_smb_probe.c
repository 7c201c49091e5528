/* SPDX-License-Identifier: GPL-3.0-or-later */
/* fuzz_smb_probe.c: any bytes as an SMB server's answer to a probe, and as all its answers on a connection */
#include <stdlib.h>
#include <unistd.h>
#include "lib/smbd/smb1.h"
#include "lib/smbd/tree_connect.h"

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len);

/* They follow a good answer to NEGOTIATE, so that the later steps are reached */
static void answers_play(const uint8_t *p, size_t len)
{
	static const uint8_t negotiated[4 + 128] = { [3] = 128, 0xFE,	  'S',	     'M',      'B',
						     64,	[20] = 1, [68] = 65, [72] = 2, 2 };
	struct smb_probe probe;
	enum smb_step step;
	int fd[2];

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fd) != 0 ||
	    write(fd[1], negotiated, sizeof(negotiated)) < 0 || write(fd[1], p, len) < 0 ||
	    shutdown(fd[1], SHUT_WR) != 0)
		abort();
	step = tree_connect_try(fd[0], SMB_STEP_TREE, UINT64_MAX, &probe);
	if (step < SMB_STEP_SESSION ||
	    (probe.result == SMB_PROBE_ANSWERS && (step != SMB_STEP_TREE || probe.status != 0)))
		abort();
	(void)close(fd[0]);
	(void)close(fd[1]);
}

int LLVMFuzzerTestOneInput(const uint8_t *p, size_t len)
{
	struct smb_probe probe;
	char text[128];

	smb_probe_answer(slice_of(p, len), &probe);
	smb_probe_say(&probe, text, sizeof(text));
	if (probe.result == SMB_PROBE_ANSWERS && (probe.dialect < 0x0202 || probe.dialect > 0x0311))
		abort();
	smb1_answer(slice_of(p, len), &probe);
	smb_probe_say(&probe, text, sizeof(text));
	answers_play(p, len);
	return 0;
}
