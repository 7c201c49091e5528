# SPDX-License-Identifier: GPL-3.0-or-later
dist_man_MANS += doc/cotdb-bench.1 doc/cotdb-smb-probe.8 doc/cotdb.8 doc/cotdbd.8 doc/ocf_cotdb_cotdbd.7 \
	doc/ocf_cotdb_smbd.7 doc/ocf_cotdb_witness.7
# whole configurations, to load at once
exampledir = $(docdir)/examples
dist_example_DATA = doc/examples/cotdb.crm doc/examples/cotdb.pcs doc/examples/witness.crm \
	doc/examples/witness.pcs
