# SPDX-License-Identifier: GPL-3.0-or-later
.PHONY: check-fuzz
check-fuzz:
	$(srcdir)/tests/fuzz/run
