# SPDX-License-Identifier: GPL-3.0-or-later
# Which node is meant to serve what, and whether it does
noinst_LIBRARIES += libpicture.a
libpicture_a_SOURCES = \
	tools/picture/count.c \
	tools/picture/facts.h \
	tools/picture/gather.c \
	tools/picture/pacemaker.c tools/picture/pacemaker.h \
	tools/picture/picture.c tools/picture/picture.h \
	tools/picture/picture_ports.c \
	tools/picture/picture_verdict.c
