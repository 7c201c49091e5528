# SPDX-License-Identifier: GPL-3.0-or-later
# The one description of a right cluster. It needs libtools.a and libcotdb-cib.a behind it.
noinst_LIBRARIES += liblayout.a
liblayout_a_SOURCES = \
	tools/layout/addresses.c \
	tools/layout/anchors.c \
	tools/layout/cluster.c \
	tools/layout/followers.c \
	tools/layout/layout.h \
	tools/layout/plan.c tools/layout/plan.h \
	tools/layout/print.c \
	tools/layout/samba.c \
	tools/layout/xml.c

# prints the files of doc/examples
noinst_PROGRAMS += layout-example
layout_example_SOURCES = tools/layout/example_main.c
layout_example_LDADD = liblayout.a libtools.a libcotdb-cib.a libcommon.a libcotdb-base.a $(libcotdb_cib_libs)
.PHONY: examples
examples: layout-example$(EXEEXT)
	for file in $(dist_example_DATA); do ./layout-example "$${file##*/}" >"$(srcdir)/$$file" || exit; done
