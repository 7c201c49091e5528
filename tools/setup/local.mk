# cotdb setup
pkglibexec_PROGRAMS += cotdb-setup
cotdb_setup_SOURCES = \
	tools/setup/accounts.c \
	tools/setup/accounts_mend.c \
	tools/setup/caches.c \
	tools/setup/cluster.c \
	tools/setup/command.c \
	tools/setup/compare.h \
	tools/setup/constraints.c \
	tools/setup/crypto.c \
	tools/setup/dns.c \
	tools/setup/domain.c \
	tools/setup/failures.c \
	tools/setup/forecast.c \
	tools/setup/local.c \
	tools/setup/main.c \
	tools/setup/network.c \
	tools/setup/old_files.c \
	tools/setup/old_files.def \
	tools/setup/old_files.h \
	tools/setup/old_layout.c tools/setup/old_layout.h \
	tools/setup/old_server.c \
	tools/setup/owned.c \
	tools/setup/pacemaker.c \
	tools/setup/peers.c \
	tools/setup/registry.c \
	tools/setup/registry.h \
	tools/setup/registry_continuous.c \
	tools/setup/registry_global.c \
	tools/setup/registry_kinds.c \
	tools/setup/registry_shares.c \
	tools/setup/registry_write.c \
	tools/setup/registry_write_through.c \
	tools/setup/report.c \
	tools/setup/request.c \
	tools/setup/resources.c \
	tools/setup/restart.c \
	tools/setup/setup.h \
	tools/setup/share_close.c \
	tools/setup/sid.c \
	tools/setup/storage.c \
	tools/setup/takeover.c \
	tools/setup/takeover.h \
	tools/setup/takeover_acls.c \
	tools/setup/takeover_acls.h \
	tools/setup/takeover_databases.c \
	tools/setup/takeover_machine.c \
	tools/setup/takeover_member.c \
	tools/setup/takeover_proof.c \
	tools/setup/takeover_shares.c \
	tools/setup/undo.c \
	tools/setup/undo.h \
	tools/setup/undo_conf.c \
	tools/setup/undo_databases.c \
	tools/setup/undo_server.c \
	tools/setup/unfinished.c \
	tools/setup/wait.c \
	tools/setup/wanted.c \
	tools/setup/winbindd.c
cotdb_setup_LDADD = libchange.a libcheck.a libnfs-conf.a libcommand.a libforecast.a libpicture.a liblayout.a libsamba-effect.a libtools.a libsmbd.a libsamba-conf.a libstatus.a libcotdb-client.a libcotdb-cib.a \
	libfiles.a libcore.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS) $(SODIUM_LIBS) $(VOTEQUORUM_LIBS) \
	$(libcotdb_cib_libs) -lresolv
