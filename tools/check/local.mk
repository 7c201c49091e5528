# SPDX-License-Identifier: GPL-3.0-or-later
noinst_LIBRARIES += libcheck.a
libcheck_a_SOURCES = \
	tools/check/address_failures.c \
	tools/check/caches.c \
	tools/check/check.c tools/check/check.h \
	tools/check/cib_check.h \
	tools/check/cib_cluster.c \
	tools/check/cib_failures.c \
	tools/check/cib_filesystem.c \
	tools/check/cib_fix_op.c \
	tools/check/cib_following.c \
	tools/check/cib_old.c \
	tools/check/cib_places.c \
	tools/check/cib_resource.c \
	tools/check/cib_schema.c \
	tools/check/cib_service.c \
	tools/check/cib_waits.c \
	tools/check/corosync_addresses.c \
	tools/check/crypto.h \
	tools/check/daemons.c \
	tools/check/databases.c \
	tools/check/env_file.c tools/check/env_file.h \
	tools/check/failover.c tools/check/failover.h \
	tools/check/failover_memory.c \
	tools/check/failover_model.c \
	tools/check/failover_obstacles.c \
	tools/check/failover_private.h \
	tools/check/failover_resources.c \
	tools/check/fencing_time.c \
	tools/check/findings.c tools/check/findings.h \
	tools/check/firewall.c \
	tools/check/fix_layout.c tools/check/fix_layout.h \
	tools/check/handles.c \
	tools/check/keeping.c tools/check/keeping.h \
	tools/check/left_behind.c \
	tools/check/lock_exposure.c \
	tools/check/lro.c \
	tools/check/multichannel.c \
	tools/check/nfs.c \
	tools/check/nft_conf.c tools/check/nft_conf.h \
	tools/check/options.c \
	tools/check/own_findings.c \
	tools/check/place.c tools/check/place.h \
	tools/check/problems.c \
	tools/check/rules.def \
	tools/check/sbd_conf.c tools/check/sbd_conf.h \
	tools/check/share_acls.c \
	tools/check/share_kind.c \
	tools/check/share_mounts.c \
	tools/check/shares.c \
	tools/check/smbd.c tools/check/smbd.h \
	tools/check/smbd_addresses.c \
	tools/check/space.c \
	tools/check/survey.c \
	tools/check/systemd.c \
	tools/check/takeover.c \
	tools/check/votes.c tools/check/votes.h \
	tools/check/watchdog.c \
	tools/check/write_through.c

# cotdb check
pkglibexec_PROGRAMS += cotdb-check
cotdb_check_SOURCES = tools/check/main.c
cotdb_check_LDADD = libcheck.a libnfs-conf.a libsamba-effect.a libcommand.a libforecast.a libpicture.a liblayout.a libtools.a libsmbd.a libsamba-conf.a libstatus.a libcotdb-client.a \
	libcotdb-cib.a libfiles.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS) $(SODIUM_LIBS) \
	$(VOTEQUORUM_LIBS) $(libcotdb_cib_libs)

# one of its rules alone, for the log of smbd's agent: which addresses smbd does not serve
pkglibexec_PROGRAMS += cotdb-smbd-addresses
cotdb_smbd_addresses_SOURCES = tools/check/addresses_main.c
cotdb_smbd_addresses_LDADD = libcheck.a libsmbd.a libcotdb-cib.a libcommon.a libcotdb-base.a $(libcotdb_cib_libs)
