# SPDX-License-Identifier: GPL-3.0-or-later
.PHONY: check-fuzz
check-fuzz:
	COTDB_BUILD=$(abs_builddir) $(srcdir)/tests/fuzz/run
