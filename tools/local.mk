# SPDX-License-Identifier: GPL-3.0-or-later
# What the programs of tools/ share
noinst_LIBRARIES += libtools.a
libtools_a_SOURCES = \
	tools/common/address_agent.c tools/common/address_agent.h \
	tools/common/answer_text.c tools/common/answer_text.h \
	tools/common/ask.c tools/common/ask.h \
	tools/common/ask_nodes.c tools/common/ask_nodes.h \
	tools/common/ask_records.c tools/common/ask_records.h \
	tools/common/authentication_file.c tools/common/authentication_file.h \
	tools/common/clean.c tools/common/clean.h \
	tools/common/colour.c tools/common/colour.h \
	tools/common/command_exists.c \
	tools/common/command_line.c \
	tools/common/command_table.c tools/common/command_table.h \
	tools/common/commands.def \
	tools/common/dns_query.c tools/common/dns_query.h \
	tools/common/domain_dns.c tools/common/domain_dns.h tools/common/domain_dns_owner.c \
	tools/common/exit.def \
	tools/common/fix_text.c tools/common/fix_text.h \
	tools/common/help.c tools/common/help.h \
	tools/common/json_print.c tools/common/json_print.h \
	tools/common/name.c tools/common/name.h \
	tools/common/progress.c tools/common/progress.h \
	tools/common/quote.c tools/common/quote.h \
	tools/common/caches.c tools/common/caches.h \
	tools/common/run.c tools/common/run.h \
	tools/common/saved_text.c tools/common/saved_text.h \
	tools/common/service_address.c tools/common/service_address.h \
	tools/common/service_address_probe.c \
	tools/common/tar.c tools/common/tar.h \
	tools/common/text_list.c tools/common/text_list.h \
	tools/common/tool.c tools/common/tool.h

# does an SMB server answer?
sbin_PROGRAMS += cotdb-smb-probe
cotdb_smb_probe_SOURCES = tools/smb_probe/main.c
cotdb_smb_probe_LDADD = libsmbd.a libcotdb-base.a

include tools/layout/local.mk
include tools/forecast/local.mk
include tools/picture/local.mk
include tools/smb_conf/local.mk
include tools/nfs_conf/local.mk
include tools/cotdb/local.mk
include tools/cotdb/report/local.mk
include tools/change/local.mk
include tools/check/local.mk
include tools/migrate/local.mk
include tools/operate/local.mk
include tools/setup/local.mk
include tools/verify/local.mk
include tools/bench/local.mk
