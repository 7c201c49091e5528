# SPDX-License-Identifier: GPL-3.0-or-later
# One non-recursive make; each folder lists its own files in local.mk.
ACLOCAL_AMFLAGS = -I m4
# All targets have the same flags. One with flags of its own would compile its sources again.
AM_CFLAGS = $(COTDB_CFLAGS)
AM_CPPFLAGS = -D_GNU_SOURCE -I$(top_srcdir) -I$(top_srcdir)/lib \
	-DRUNDIR=\"$(runstatedir)\" -DLOCALSTATEDIR=\"$(localstatedir)\" \
	-DPKGLIBEXECDIR=\"$(libexecdir)/cotdb\" -DPKGDATADIR=\"$(datadir)/cotdb\" \
	-DSBINDIR=\"$(sbindir)\" \
	$(QB_CFLAGS) $(CFG_CFLAGS) $(CPG_CFLAGS) $(QUORUM_CFLAGS) $(CMAP_CFLAGS) $(TDB_CFLAGS) $(PACEMAKER_CFLAGS) \
	$(VOTEQUORUM_CFLAGS) $(GLIB_CFLAGS) $(XML_CFLAGS) $(JSON_CFLAGS) $(SODIUM_CFLAGS) $(ZSTD_CFLAGS) \
	$(CMOCKA_CFLAGS)

# distcheck installs as any user, into a prefix of its own: the folder of OCF agents, which belongs
# to the system and not to the prefix, has to follow it there
AM_DISTCHECK_CONFIGURE_FLAGS = --with-ocfdir=$$dc_install_base/lib/ocf/resource.d

# Filled by the local.mk files
bin_PROGRAMS =
sbin_PROGRAMS =
check_PROGRAMS =
check_LIBRARIES =
noinst_PROGRAMS =
noinst_LIBRARIES =
lib_LTLIBRARIES =
include_HEADERS =
TESTS =
EXTRA_DIST =
CLEANFILES =
BUILT_SOURCES =
dist_man_MANS =
pkglibexecdir = $(libexecdir)/cotdb
pkglibexec_PROGRAMS =
pkglibexec_SCRIPTS =
pkgconfigdir = $(libdir)/pkgconfig
dist_pkgdata_DATA =
agentdir = $(ocfdir)/cotdb
dist_agent_SCRIPTS =

include lib/local.mk
include daemon/local.mk
include agent/local.mk
include cib-schema/local.mk
include tools/local.mk
include tests/sim/local.mk
include tests/unit/local.mk
include tests/fuzz/local.mk
include tests/bench/local.mk
include tests/system/local.mk
include doc/local.mk
include packaging/local.mk

# A build from git names its commit (lib/version.h). The file is written only when that changes.
git = git -c safe.directory='*' --no-optional-locks -C $(srcdir)
.PHONY: always
git_commit.c: always
	@commit=$$(test -e $(srcdir)/.git && $(git) rev-parse -q --verify --short=12 HEAD 2>/dev/null); \
	test -z "$$commit" || test -z "$$($(git) status --porcelain --untracked-files=no)" || commit=$$commit-dirty; \
	text=$$(printf '#include "lib/version.h"\nconst char version_commit[] = "%s";' "$$commit"); \
	test "$$text" = "$$(cat $@ 2>/dev/null)" || { printf '%s\n' "$$text" >$@.tmp && mv -f $@.tmp $@; }
CLEANFILES += git_commit.c
nodist_cotdb_SOURCES = git_commit.c
nodist_cotdb_bench_SOURCES = git_commit.c
nodist_cotdb_engine_SOURCES = git_commit.c
nodist_cotdb_report_SOURCES = git_commit.c
nodist_cotdb_smb_probe_SOURCES = git_commit.c
nodist_cotdbd_SOURCES = git_commit.c

# pkg-config describes the library, so libtool's archives are not left installed. Without them, libtool does not know
# which files to uninstall.
install-exec-hook:
	rm -f "$(DESTDIR)$(libdir)"/libcotdb.la "$(DESTDIR)$(libdir)"/libcotdb.so.la "$(DESTDIR)$(pkglibdir)"/cotdb-preload.la
uninstall-hook:
	rm -f "$(DESTDIR)$(libdir)"/libcotdb.so* "$(DESTDIR)$(libdir)"/libcotdb.a "$(DESTDIR)$(pkglibdir)"/cotdb-preload.*

# The tarball has every file that git tracks, so none has to be named in EXTRA_DIST. It has their list, too, for a
# `make dist` where there is no git.
dist-hook:
	if test -f $(srcdir)/MANIFEST; then cat $(srcdir)/MANIFEST; \
	else $(git) ls-files; fi >$(distdir)/MANIFEST
	grep -qx configure.ac $(distdir)/MANIFEST || { echo "make dist needs a clone or a tarball of cotdb" >&2; exit 1; }
	tar -c -f $(distdir)/MANIFEST.tar -C $(srcdir) --verbatim-files-from -T - <$(distdir)/MANIFEST
	chmod -R u+w $(distdir) && cd $(distdir) && tar -x -f MANIFEST.tar --no-same-owner && rm MANIFEST.tar
