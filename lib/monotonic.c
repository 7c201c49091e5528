/* SPDX-License-Identifier: GPL-3.0-or-later */
/* monotonic.c: see monotonic.h */
#include "monotonic.h"

#define WAIT_MS (MONOTONIC_STEP_MS / 2)

struct monotonic_pauses monotonic_pauses;

void monotonic_skip_pauses(void)
{
	monotonic_pauses.read_ms = monotonic_us() / 1000U;
}

int monotonic_wait_ms(int ms)
{
	return monotonic_pauses.read_ms != 0 && (ms < 0 || ms > WAIT_MS) ? WAIT_MS : ms;
}
