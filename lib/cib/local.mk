# SPDX-License-Identifier: GPL-3.0-or-later
# Pacemaker's configuration (CIB), for cotdb-pacemaker, `cotdb check` and `cotdb migrate`
noinst_LIBRARIES += libcotdb-cib.a
libcotdb_cib_a_SOURCES = \
	lib/cib/cib.h \
	lib/cib/cib_corosync.c lib/cib/cib_corosync.h \
	lib/cib/cib_devices.c \
	lib/cib/cib_enums.h \
	lib/cib/cib_fetch.c lib/cib/cib_fetch.h \
	lib/cib/cib_followers.c lib/cib/cib_followers.h \
	lib/cib/cib_graph.c lib/cib/cib_graph.h \
	lib/cib/cib_keeping.c lib/cib/cib_keeping.h \
	lib/cib/cib_link.c \
	lib/cib/cib_node.c \
	lib/cib/cib_operation.h \
	lib/cib/cib_passive.h \
	lib/cib/cib_places.c \
	lib/cib/cib_private.h \
	lib/cib/cib_read.c \
	lib/cib/cib_rule.c \
	lib/cib/cib_rules.c lib/cib/cib_rules.def \
	lib/cib/cib_service_addresses.c \
	lib/cib/cib_settings.c \
	lib/cib/cib_standby.c \
	lib/cib/cib_status.c lib/cib/cib_status.h \
	lib/cib/cib_text.c \
	lib/cib/cib_value.c \
	lib/cib/cib_verdict.c \
	lib/cib/cib_vetoes.c \
	lib/cib/cib_xml.h \
	lib/cib/corosync_crypto.h \
	lib/cib/link_attribute.h
libcotdb_cib_libs = $(PACEMAKER_LIBS) $(GLIB_LIBS) $(XML_LIBS) $(BZ2_LIBS) $(CMAP_LIBS) $(QUORUM_LIBS)
