# SPDX-License-Identifier: GPL-3.0-or-later
# cotdb migrate: the databases are the work of cotdb itself
cotdb_SOURCES += \
	tools/migrate/migrate_back.c \
	tools/migrate/migrate_config.h \
	tools/migrate/migrate_copies.c \
	tools/migrate/migrate_copies.h \
	tools/migrate/migrate_data.h \
	tools/migrate/migrate_databases.c \
	tools/migrate/migrate_quote.c

# and the configuration is that of a program of its own
pkglibexec_PROGRAMS += cotdb-migrate
EXTRA_cotdb_DEPENDENCIES = cotdb-migrate$(EXEEXT)
cotdb_migrate_SOURCES = \
	tools/clean.c tools/json_print.c tools/text_list.c tools/tool.c \
	tools/migrate/migrate_addresses.c \
	tools/migrate/migrate_addresses.h \
	tools/migrate/migrate_command.c \
	tools/migrate/migrate_ini.c \
	tools/migrate/migrate_load.c \
	tools/migrate/migrate_main.c \
	tools/migrate/migrate_old.c \
	tools/migrate/migrate_old.h \
	tools/migrate/migrate_parse.c \
	tools/migrate/migrate_places.c \
	tools/migrate/migrate_quote.c \
	tools/migrate/migrate_settings.c \
	tools/migrate/migrate_settings.def \
	tools/migrate/migrate_shell.c \
	tools/migrate/migrate_smb_conf.c \
	tools/migrate/migrate_switch.c \
	tools/migrate/migrate_text.c \
	tools/migrate/migrate_ties.c \
	tools/migrate/migrate_values.c \
	tools/migrate/migrate_write.c \
	tools/migrate/migrate_write.h
cotdb_migrate_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS) $(XML_CFLAGS)
cotdb_migrate_LDADD = libcotdb-cib.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(libcotdb_cib_libs)
