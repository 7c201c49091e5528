# SPDX-License-Identifier: GPL-3.0-or-later
# What an installation has besides programs, and what packages are made from. The daemon has no systemd unit:
# Pacemaker starts it.
bashcompletiondir = $(datadir)/bash-completion/completions
zshcompletiondir = $(datadir)/zsh/site-functions
firewalldservicedir = $(prefix)/lib/firewalld/services
unitdir = $(prefix)/lib/systemd/system
ctdbservicedir = $(prefix)/lib/systemd/system/ctdb.service.d
apparmordir = $(sysconfdir)/apparmor.d/abstractions/samba.d
selinuxdir = $(datadir)/selinux/packages
examplesdir = $(docdir)/examples/logrotate.d
bashcompletion_DATA = packaging/bash/cotdb
zshcompletion_DATA = packaging/zsh/_cotdb
dist_firewalldservice_DATA = packaging/firewalld/cotdb.xml
dist_unit_DATA = packaging/systemd/cotdb-backup.service packaging/systemd/cotdb-backup.timer \
	packaging/systemd/cotdb-balance.service packaging/systemd/cotdb-balance.timer \
	packaging/systemd/cotdb-metrics.service packaging/systemd/cotdb-metrics.timer
dist_ctdbservice_DATA = packaging/systemd/cotdb.conf
dist_apparmor_DATA = packaging/apparmor/cotdb
dist_selinux_DATA = packaging/selinux/cotdb.cil
dist_examples_DATA = packaging/logrotate/cotdb
dist_pkgdata_DATA += packaging/monitoring/cotdb-alerts.yml packaging/monitoring/cotdb-dashboard.json
pkglibexec_SCRIPTS += packaging/before-removal
CLEANFILES += packaging/before-removal $(bashcompletion_DATA) $(zshcompletion_DATA)

completion_tables = $(srcdir)/tools/common/commands.def $(srcdir)/lib/reason.def $(srcdir)/lib/event.def \
	$(srcdir)/lib/cib/cib_rules.def $(srcdir)/tools/check/rules.def $(srcdir)/tools/cotdb/health/problems.def
packaging/bash/cotdb: packaging/bash/cotdb.in lib/rows.awk packaging/commands.awk $(completion_tables)
	$(AM_V_GEN)$(MKDIR_P) packaging/bash && $(AWK) -f $(srcdir)/lib/rows.awk -f $(srcdir)/packaging/commands.awk \
		$(completion_tables) $(srcdir)/packaging/bash/cotdb.in > $@.tmp && mv -f $@.tmp $@
packaging/zsh/_cotdb: packaging/zsh/_cotdb.in lib/rows.awk packaging/commands.awk $(completion_tables)
	$(AM_V_GEN)$(MKDIR_P) packaging/zsh && $(AWK) -f $(srcdir)/lib/rows.awk -f $(srcdir)/packaging/commands.awk \
		$(completion_tables) $(srcdir)/packaging/zsh/_cotdb.in > $@.tmp && mv -f $@.tmp $@
packaging/before-removal: packaging/before-removal.in Makefile
	$(AM_V_GEN)$(MKDIR_P) packaging && sed -e 's|@sbindir[@]|$(sbindir)|g' -e 's|@libexecdir[@]|$(libexecdir)|g' \
		$(srcdir)/packaging/before-removal.in > $@.tmp && chmod 755 $@.tmp && mv -f $@.tmp $@
