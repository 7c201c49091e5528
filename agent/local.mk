# SPDX-License-Identifier: GPL-3.0-or-later
# The agents; that of the daemon has the daemon's options as its parameters (one list: daemon/common/options.def)
agent_SCRIPTS = agent/cotdbd agent/events agent/nfs agent/smbd agent/witness
CLEANFILES += agent/cotdbd agent/events agent/nfs agent/smbd agent/witness
# A line @PART@ stands for the file agent/PART.sh
agent_part_files = agent/common.sh agent/deadline.sh agent/smbd_conf.sh agent/smbd_restart.sh
agent_parts = -e '/^@common@$$/r $(srcdir)/agent/common.sh' -e '/^@deadline@$$/r $(srcdir)/agent/deadline.sh' \
	-e '/^@smbd_conf@$$/r $(srcdir)/agent/smbd_conf.sh' -e '/^@smbd_restart@$$/r $(srcdir)/agent/smbd_restart.sh' \
	-e '/^@[a-z_]*@$$/d'

agent/cotdbd: agent/cotdbd.in $(agent_part_files) agent/parameters.awk daemon/common/options.def Makefile
	$(AM_V_GEN)$(MKDIR_P) agent && \
	options=$$($(AWK) -v mode=names -f $(srcdir)/agent/parameters.awk $(srcdir)/daemon/common/options.def | tr '\n' ' ') && \
	$(AWK) -v mode=xml -f $(srcdir)/agent/parameters.awk $(srcdir)/daemon/common/options.def > $@.xml && \
	sed -e '/^@parameters@$$/r $@.xml' $(agent_parts) \
		-e 's|@sbindir[@]|$(sbindir)|g'\
		-e 's|@version[@]|$(PACKAGE_VERSION)|g' -e "s|@options[@]|$${options% }|g" \
		$(srcdir)/agent/cotdbd.in > $@.tmp && \
	rm -f $@.xml && chmod 755 $@.tmp && mv -f $@.tmp $@

agent_script = $(MKDIR_P) agent && sed $(agent_parts) \
	-e 's|@sbindir[@]|$(sbindir)|g' -e 's|@libexecdir[@]|$(libexecdir)|g' -e 's|@runstatedir[@]|$(runstatedir)|g' \
	-e 's|@version[@]|$(PACKAGE_VERSION)|g'
agent_end = $(srcdir)/$@.in > $@.tmp && chmod 755 $@.tmp && mv -f $@.tmp $@

agent/smbd: agent/smbd.in $(agent_part_files) Makefile
	$(AM_V_GEN)$(agent_script) $(agent_end)

agent/nfs: agent/nfs.in $(agent_part_files) Makefile
	$(AM_V_GEN)$(agent_script) $(agent_end)

agent/events: agent/events.in $(agent_part_files) tools/migrate/settings.def Makefile
	$(AM_V_GEN)names=$$(sed -n '/SCRIPTS, EVENTS, /!s/^SETTING(SCRIPT, "\([^"]*\)".*/\1/p' $(srcdir)/tools/migrate/settings.def) && \
	$(agent_script) -e "s|@left_out[@]|$$(echo $$names)|" $(agent_end)

dist_pkgdata_SCRIPTS = agent/alert_notify.sh

agent/witness: agent/witness.in Makefile
	$(AM_V_GEN)$(agent_script) $(agent_end)

# what the agent of smbd is built on
pkglibexec_PROGRAMS += cotdb-smbd-keeper
cotdb_smbd_keeper_SOURCES = \
	agent/keeper/act.c \
	agent/keeper/ask.c \
	agent/keeper/engine.c \
	agent/keeper/health.c \
	agent/keeper/keeper.h \
	agent/keeper/left.c \
	agent/keeper/log.c \
	agent/keeper/main.c \
	agent/keeper/reason.def \
	agent/keeper/recall.c \
	agent/keeper/run.c
cotdb_smbd_keeper_CPPFLAGS = $(AM_CPPFLAGS) -DPKGLIBDIR='"$(pkglibdir)"'
cotdb_smbd_keeper_LDADD = libsmbd.a libstatus.a libcotdb-client.a libcommon.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS)

# Samba's programs load it, and they have no sanitizer's runtime
pkglib_LTLIBRARIES = cotdb-preload.la
cotdb_preload_la_SOURCES = agent/keeper/preload.c agent/keeper/preload.h agent/keeper/preload_account.c \
	agent/keeper/preload_crash.c agent/keeper/preload_rpc.c lib/codec.c lib/cursor.c lib/jenkins.c lib/smbd/crash.c
cotdb_preload_la_CFLAGS = $(AM_CFLAGS) -fno-sanitize=all -fvisibility=hidden
cotdb_preload_la_LDFLAGS = -module -avoid-version -Wc,-fno-sanitize=all

# what the agent of NFS is built on
pkglibexec_PROGRAMS += cotdb-nfs-keeper
cotdb_nfs_keeper_SOURCES = \
	agent/nfs_keeper/children.c \
	agent/nfs_keeper/grace.c \
	agent/nfs_keeper/group.c \
	agent/nfs_keeper/ipv4.c \
	agent/nfs_keeper/lock.c \
	agent/nfs_keeper/main.c \
	agent/nfs_keeper/nfs.h \
	agent/nfs_keeper/probe.c \
	agent/nfs_keeper/stall.c
cotdb_nfs_keeper_LDADD = libcommon.a libcotdb-base.a $(CPG_LIBS)

pkglibexec_SCRIPTS += cotdb-nfs-steps
CLEANFILES += cotdb-nfs-steps
cotdb-nfs-steps: agent/nfs_keeper/steps.in $(agent_part_files) Makefile
	$(AM_V_GEN)$(agent_script) $(srcdir)/agent/nfs_keeper/steps.in > $@.tmp && chmod 755 $@.tmp && mv -f $@.tmp $@
