# SPDX-License-Identifier: GPL-3.0-or-later
noinst_LIBRARIES += libreport.a
libreport_a_SOURCES = \
	tools/cotdb/report/public.def \
	tools/cotdb/report/redact.h \
	tools/cotdb/report/redact_cib.c \
	tools/cotdb/report/redact_files.c \
	tools/cotdb/report/redact_text.c \
	tools/cotdb/report/terms.c tools/cotdb/report/terms.h

# cotdb report
pkglibexec_PROGRAMS += cotdb-report
cotdb_report_SOURCES = \
	tools/cotdb/report/collect.c tools/cotdb/report/collect.h \
	tools/cotdb/report/main.c
cotdb_report_LDADD = libreport.a libcommand.a libpicture.a libtools.a libstatus.a libcotdb-client.a libcommon.a libcotdb-base.a \
	$(JSON_LIBS) $(TDB_LIBS) $(XML_LIBS)
