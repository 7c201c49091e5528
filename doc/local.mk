# SPDX-License-Identifier: GPL-3.0-or-later
dist_man_MANS += doc/cotdb-bench.1 doc/cotdb-smb-probe.8 doc/ocf_cotdb_events.7 doc/ocf_cotdb_nfs.7 \
	doc/ocf_cotdb_witness.7
# The pages whose lists are made from tables.
man_MANS = doc/cotdb.8 doc/cotdbd.8 doc/ocf_cotdb_cotdbd.7 doc/ocf_cotdb_smbd.7
CLEANFILES += $(man_MANS)
manual_awk = $(srcdir)/lib/rows.awk $(srcdir)/doc/manual.awk
manual_make = $(MKDIR_P) doc && $(AWK) -f $(srcdir)/lib/rows.awk -f $(srcdir)/doc/manual.awk
manual_end = $(srcdir)/$@.in >$@.tmp && mv -f $@.tmp $@
cotdb_tables = $(srcdir)/tools/common/commands.def $(srcdir)/tools/common/exit.def
doc/cotdb.8: doc/cotdb.8.in $(manual_awk) $(cotdb_tables)
	$(AM_V_GEN)$(manual_make) $(cotdb_tables) $(manual_end)
doc/cotdbd.8: doc/cotdbd.8.in $(manual_awk) daemon/common/options.def
	$(AM_V_GEN)$(manual_make) $(srcdir)/daemon/common/options.def $(manual_end)
doc/ocf_cotdb_cotdbd.7: doc/ocf_cotdb_cotdbd.7.in $(manual_awk) daemon/common/options.def
	$(AM_V_GEN)$(manual_make) $(srcdir)/daemon/common/options.def $(manual_end)
doc/ocf_cotdb_smbd.7: doc/ocf_cotdb_smbd.7.in $(manual_awk) agent/keeper/reason.def
	$(AM_V_GEN)$(manual_make) $(srcdir)/agent/keeper/reason.def $(manual_end)
# whole configurations, to load at once
exampledir = $(docdir)/examples
dist_example_DATA = doc/examples/cotdb.crm doc/examples/cotdb.pcs doc/examples/events.crm doc/examples/events.pcs \
	doc/examples/mount.crm doc/examples/mount.pcs doc/examples/nfs.crm doc/examples/nfs.pcs \
	doc/examples/witness.crm doc/examples/witness.pcs
