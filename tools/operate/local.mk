# SPDX-License-Identifier: GPL-3.0-or-later
# cotdb addresses add, remove, balance, empty and allow; cotdb rolling-restart; cotdb wait-serving
pkglibexec_PROGRAMS += cotdb-operate
cotdb_operate_SOURCES = \
	tools/operate/add.c \
	tools/operate/balance.c \
	tools/operate/ban.c \
	tools/operate/census.c tools/operate/census.h \
	tools/operate/clients.c \
	tools/operate/disconnect.c \
	tools/operate/dns_name.c \
	tools/operate/empty.c \
	tools/operate/followers.c \
	tools/operate/gate.c \
	tools/operate/main.c \
	tools/operate/node_clients.c tools/operate/node_clients.h \
	tools/operate/operate.h \
	tools/operate/remove.c \
	tools/operate/restart.c \
	tools/operate/restart_faults.c \
	tools/operate/restart_moves.c \
	tools/operate/restart_order.c \
	tools/operate/spread.c tools/operate/spread.h \
	tools/operate/spread_run.c \
	tools/operate/stay_empty.c \
	tools/operate/together.c \
	tools/operate/update.c \
	tools/operate/update_obstacles.c \
	tools/operate/watches.c tools/operate/watches.h
cotdb_operate_LDADD = libchange.a libcheck.a libnfs-conf.a libcommand.a libforecast.a libpicture.a liblayout.a libtools.a libsmbd.a libsamba-conf.a libstatus.a libcotdb-client.a \
	libcotdb-cib.a libfiles.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS) $(SODIUM_LIBS) \
	$(XML_LIBS) $(BZ2_LIBS) $(CMAP_LIBS) $(QUORUM_LIBS) -lresolv
EXTRA_cotdb_DEPENDENCIES += cotdb-operate$(EXEEXT)
