# SPDX-License-Identifier: GPL-3.0-or-later
# Pacemaker's configuration (CIB), for cotdb-pacemaker, `cotdb check` and `cotdb migrate`
noinst_LIBRARIES += libcotdb-cib.a
libcotdb_cib_a_SOURCES = \
	daemon/cib/cib.h \
	daemon/cib/cib_corosync.c daemon/cib/cib_corosync.h \
	daemon/cib/cib_devices.c \
	daemon/cib/cib_fetch.c daemon/cib/cib_fetch.h \
	daemon/cib/cib_followers.c daemon/cib/cib_followers.h \
	daemon/cib/cib_graph.c daemon/cib/cib_graph.h \
	daemon/cib/cib_keeping.c daemon/cib/cib_keeping.h \
	daemon/cib/cib_link.c \
	daemon/cib/cib_node.c \
	daemon/cib/cib_operation.h \
	daemon/cib/cib_passive.h \
	daemon/cib/cib_places.c \
	daemon/cib/cib_private.h \
	daemon/cib/cib_read.c \
	daemon/cib/cib_rule.c \
	daemon/cib/cib_rules.c daemon/cib/cib_rules.def \
	daemon/cib/cib_service_addresses.c \
	daemon/cib/cib_settings.c \
	daemon/cib/cib_standby.c \
	daemon/cib/cib_status.c \
	daemon/cib/cib_text.c \
	daemon/cib/cib_value.c \
	daemon/cib/cib_verdict.c \
	daemon/cib/cib_vetoes.c \
	daemon/cib/cib_xml.h
libcotdb_cib_libs = $(PACEMAKER_LIBS) $(GLIB_LIBS) $(XML_LIBS) $(BZ2_LIBS) $(CMAP_LIBS) $(QUORUM_LIBS)
