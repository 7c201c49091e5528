# SPDX-License-Identifier: GPL-3.0-or-later
pkglibexec_PROGRAMS += cotdb-floors
cotdb_floors_SOURCES = daemon/floors/floors_main.c
cotdb_floors_LDADD = libcommon.a libcotdb-base.a
