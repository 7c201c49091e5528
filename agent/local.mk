# SPDX-License-Identifier: GPL-3.0-or-later
# The agents; that of the daemon has the daemon's options as its parameters (one list: daemon/common/options.def)
agent_SCRIPTS = agent/cotdbd agent/smbd agent/witness
CLEANFILES += agent/cotdbd agent/smbd agent/witness
# what both have in common
agent_common = -e '/^@common@$$/{' -e 'r $(srcdir)/agent/common.sh' -e d -e '}'

agent/cotdbd: agent/cotdbd.in agent/common.sh agent/parameters.awk daemon/common/options.def Makefile
	$(AM_V_GEN)$(MKDIR_P) agent && \
	options=$$($(AWK) -v mode=names -f $(srcdir)/agent/parameters.awk $(srcdir)/daemon/common/options.def | tr '\n' ' ') && \
	$(AWK) -v mode=xml -f $(srcdir)/agent/parameters.awk $(srcdir)/daemon/common/options.def > $@.xml && \
	sed $(agent_common) -e '/^@parameters@$$/{' -e 'r $@.xml' -e d -e '}' \
		-e 's|@sbindir[@]|$(sbindir)|g'\
		-e 's|@version[@]|$(PACKAGE_VERSION)|g' -e "s|@options[@]|$${options% }|g" \
		$(srcdir)/agent/cotdbd.in > $@.tmp && \
	rm -f $@.xml && chmod 755 $@.tmp && mv -f $@.tmp $@

agent/smbd: agent/smbd.in agent/common.sh Makefile
	$(AM_V_GEN)$(MKDIR_P) agent && \
	sed $(agent_common) -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@libexecdir[@]|$(libexecdir)|g' \
		-e 's|@runstatedir[@]|$(runstatedir)|g' -e 's|@version[@]|$(PACKAGE_VERSION)|g' \
		$(srcdir)/agent/smbd.in > $@.tmp && \
	chmod 755 $@.tmp && mv -f $@.tmp $@

agent/witness: agent/witness.in Makefile
	$(AM_V_GEN)$(MKDIR_P) agent && sed -e 's|@version[@]|$(PACKAGE_VERSION)|g' $(srcdir)/agent/witness.in > $@.tmp && \
	chmod 755 $@.tmp && mv -f $@.tmp $@

# do smbds of another version run?
smbd_version_sources = agent/smbd_claim.c agent/smbd_claim.h agent/smbd_version.c agent/smbd_version.h \
	tools/field.c tools/field.h tools/status_ask.c tools/status_ask.h

# what the agent of smbd is built on
pkglibexec_PROGRAMS += cotdb-smbd-keeper
cotdb_smbd_keeper_SOURCES = \
	agent/keeper.h \
	agent/keeper_act.c \
	agent/keeper_ask.c \
	agent/keeper_engine.c \
	agent/keeper_file.c \
	agent/keeper_health.c \
	agent/keeper_left.c \
	agent/keeper_main.c \
	agent/keeper_reason.def \
	agent/keeper_recall.c \
	agent/keeper_run.c \
	agent/listen.c agent/listen.h \
	agent/process.c agent/process.h \
	$(smbd_version_sources) \
	tools/smb_probe.c tools/smb_probe.def tools/smb_probe.h \
	tools/supervisor_ask.c tools/supervisor_ask.h
cotdb_smbd_keeper_CFLAGS = $(AM_CFLAGS) $(JSON_CFLAGS)
cotdb_smbd_keeper_LDADD = libcotdb-client.a libcotdb-base.a $(JSON_LIBS) $(TDB_LIBS)

# which addresses smbd does not serve: for the agent's log, and for cotdb check
check_smbd_addresses_sources = tools/check_smbd.h tools/check_smbd_addresses.c \
	agent/keeper.h agent/keeper_file.c \
	agent/listen.c agent/listen.h \
	agent/process.c agent/process.h
pkglibexec_PROGRAMS += cotdb-smbd-addresses
cotdb_smbd_addresses_SOURCES = agent/addresses_main.c $(check_smbd_addresses_sources)
cotdb_smbd_addresses_CFLAGS = $(AM_CFLAGS) $(XML_CFLAGS)
cotdb_smbd_addresses_LDADD = libcotdb-cib.a libcommon.a libcotdb-base.a $(libcotdb_cib_libs)
