# SPDX-License-Identifier: GPL-3.0-or-later
# cotdb migrate, for the configuration; the databases are the work of cotdb itself
noinst_LIBRARIES += libmigrate.a
libmigrate_a_SOURCES = \
	tools/migrate/addresses.c tools/migrate/addresses.h \
	tools/migrate/command.c \
	tools/migrate/ini.c \
	tools/migrate/load.c \
	tools/migrate/migrate.h \
	tools/migrate/old.c tools/migrate/old.h \
	tools/migrate/parse.c \
	tools/migrate/places.c \
	tools/migrate/scripts.c \
	tools/migrate/settings.c tools/migrate/settings.def \
	tools/migrate/shell.c \
	tools/migrate/smb_conf.c \
	tools/migrate/switch.c \
	tools/migrate/text.c \
	tools/migrate/ties.c \
	tools/migrate/values.c \
	tools/migrate/write.c tools/migrate/write.h

pkglibexec_PROGRAMS += cotdb-migrate
cotdb_migrate_SOURCES = tools/migrate/main.c
cotdb_migrate_LDADD = libmigrate.a liblayout.a libsamba-effect.a libtools.a libcotdb-cib.a \
	libsamba-conf.a libstatus.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS) $(libcotdb_cib_libs)
