# SPDX-License-Identifier: GPL-3.0-or-later
# The one description of a right cluster. It needs libtools.a and libcotdb-cib.a behind it.
noinst_LIBRARIES += liblayout.a
liblayout_a_SOURCES = \
	tools/layout/addresses.c \
	tools/layout/cluster.c \
	tools/layout/layout.h \
	tools/layout/plan.c tools/layout/plan.h \
	tools/layout/print.c \
	tools/layout/samba.c \
	tools/layout/xml.c
