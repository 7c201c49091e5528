# SPDX-License-Identifier: GPL-3.0-or-later
pkglibexec_PROGRAMS += cotdb-forward
cotdb_forward_SOURCES = \
	daemon/forward/forward.h \
	daemon/forward/forward_main.c \
	daemon/forward/hold.c \
	daemon/forward/proof.c \
	daemon/forward/rules.c \
	daemon/forward/socket.c
cotdb_forward_CPPFLAGS = $(AM_CPPFLAGS) $(GLIB_CFLAGS) $(NFTABLES_CFLAGS)
cotdb_forward_LDADD = libcommon.a libcotdb-base.a $(GLIB_LIBS) $(NFTABLES_LIBS)
