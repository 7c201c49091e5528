# SPDX-License-Identifier: GPL-3.0-or-later
# cotdb verify. It is in Python, for Samba's bindings.
verifyexecdir = $(pkglibexecdir)
verifyexec_SCRIPTS = cotdb-verify
verifydir = $(pkgdatadir)/verify
dist_verify_DATA = \
	tools/verify/__init__.py \
	tools/verify/client.py \
	tools/verify/failover.py \
	tools/verify/findings.py \
	tools/verify/job.py tools/verify/keeping.py \
	tools/verify/main.py \
	tools/verify/output.py \
	tools/verify/pacemaker.py \
	tools/verify/routes.py \
	tools/verify/samba_library.py \
	tools/verify/server_name.py \
	tools/verify/shares.py \
	tools/verify/smb_conf.py \
	tools/verify/transfer.py \
	tools/verify/trials.py \
	tools/verify/workers.py
CLEANFILES += cotdb-verify

cotdb-verify: tools/verify/cotdb-verify.in Makefile
	$(AM_V_GEN)sed -e 's|@pkgdatadir[@]|$(pkgdatadir)|g' $(srcdir)/tools/verify/cotdb-verify.in > $@.tmp && \
		chmod 755 $@.tmp && mv -f $@.tmp $@
