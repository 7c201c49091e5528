dnl SPDX-License-Identifier: GPL-3.0-or-later
AC_PREREQ([2.69])
dnl The version, and the publisher's contact as "Name <address>". After a change, run tools/release update.
AC_INIT([cotdb], [0.8.0~dev], [])
AC_CONFIG_SRCDIR([daemon/core/core.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects dist-xz -Wall -Wno-portability])
AM_SILENT_RULES([yes])
AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
AC_COMPILE_IFELSE([AC_LANG_PROGRAM([[#if __GNUC__ < 16 && __clang_major__ < 22
#error too old
#endif]])], [], [AC_MSG_ERROR([$CC is too old: cotdb needs GCC 16 or clang 22, or later.
Name one with CC=; see "The compiler" in doc/packages.md.])])
dnl the defaults of automake and libtool have a "u", of which ar warns
: "${ARFLAGS=cr}" "${AR_FLAGS=cr}"
AC_SUBST([ARFLAGS])
AM_PROG_AR
AC_SYS_LARGEFILE
dnl In libc itself since glibc 2.34
AC_SEARCH_LIBS([pthread_mutex_consistent], [pthread])
AC_SEARCH_LIBS([dlopen], [dl])
LT_INIT([disable-static])
AC_PROG_LN_S
PKG_PROG_PKG_CONFIG([0.29])
PKG_INSTALLDIR
AS_IF([test -z "$PKG_CONFIG"], [AC_MSG_ERROR([pkg-config is missing: it finds the libraries (package pkgconf)])])
dnl --runstatedir came with autoconf 2.70
AS_IF([test -z "$runstatedir"], [AC_SUBST([runstatedir], ['${localstatedir}/run'])])

AC_ARG_WITH([ocfdir],
	[AS_HELP_STRING([--with-ocfdir=DIR], [OCF resource agents go to DIR/cotdb @<:@/usr/lib/ocf/resource.d@:>@])],
	[ocfdir=$withval], [ocfdir=/usr/lib/ocf/resource.d])
AC_SUBST([ocfdir])

AC_ARG_WITH([sanitizers],
	[AS_HELP_STRING([--with-sanitizers=LIST], [build with -fsanitize=LIST, for instance address,undefined])],
	[], [with_sanitizers=no])

AC_ARG_ENABLE([fatal-warnings],
	[AS_HELP_STRING([--enable-fatal-warnings], [treat compiler warnings as errors])],
	[], [enable_fatal_warnings=no])

AC_ARG_WITH([dlm],
	[AS_HELP_STRING([--without-dlm], [build without libdlm, and so without recovery_lock=dlm:LOCKSPACE/RESOURCE])],
	[], [with_dlm=yes])

dnl COTDB_LACKS(what, what for, package of Debian, of RHEL and Fedora, of SUSE): all are listed in one error
cotdb_lacks=
AC_DEFUN([COTDB_LACKS], [cotdb_lacks="$cotdb_lacks
  $1: $2
      Debian: $3; RHEL, Fedora: $4; SUSE: $5"])
AC_DEFUN([COTDB_LACKS_COROSYNC], [COTDB_LACKS([$1 of corosync 3.1.1 or later], [$2], [$1-dev], [corosynclib-devel],
	[corosync-devel])])

PKG_CHECK_MODULES([QB], [libqb >= 2.0], [],
	[COTDB_LACKS([libqb 2.0 or later], [for the log], [libqb-dev], [libqb-devel], [libqb-devel])])
dnl corosync_cfg_trackstart() came with 3.1.1, quorum_model_initialize() with 3.1.0
PKG_CHECK_MODULES([CFG], [libcfg >= 3.1.1], [], [COTDB_LACKS_COROSYNC([libcfg], [to stop before corosync does])])
PKG_CHECK_MODULES([CPG], [libcpg >= 3.1.1], [], [COTDB_LACKS_COROSYNC([libcpg], [for membership and messages])])
PKG_CHECK_MODULES([QUORUM], [libquorum >= 3.1.1], [], [COTDB_LACKS_COROSYNC([libquorum], [for quorum])])
PKG_CHECK_MODULES([VOTEQUORUM], [libvotequorum >= 3.1.1], [],
	[COTDB_LACKS_COROSYNC([libvotequorum], [to check the votes])])
PKG_CHECK_MODULES([CMAP], [libcmap >= 3.1.1], [], [COTDB_LACKS_COROSYNC([libcmap], [to read the list of nodes])])
PKG_CHECK_MODULES([TDB], [tdb >= 1.4.3], [],
	[COTDB_LACKS([libtdb 1.4.3 or later], [for the database files], [libtdb-dev], [libtdb-devel], [libtdb-devel])])
PKG_CHECK_MODULES([PACEMAKER], [pacemaker-cib >= 2.0 pacemaker-fencing >= 2.0], [],
	[COTDB_LACKS([the libraries of Pacemaker 2.0 or later], [for its configuration, and for fencing],
		[pacemaker-dev], [pacemaker-libs-devel], [libpacemaker-devel])])
# Our warnings are for our code, not for what is inline in these headers
PACEMAKER_CFLAGS=$(AS_ECHO(["$PACEMAKER_CFLAGS"]) | sed 's/-I/-isystem /g')
PKG_CHECK_MODULES([GLIB], [glib-2.0], [],
	[COTDB_LACKS([GLib], [for the event loop of Pacemaker's libraries], [libglib2.0-dev], [glib2-devel],
		[glib2-devel])])
PKG_CHECK_MODULES([XML], [libxml-2.0], [],
	[COTDB_LACKS([libxml2], [to read Pacemaker's configuration], [libxml2-dev], [libxml2-devel], [libxml2-devel])])
cotdb_cppflags=$CPPFLAGS
CPPFLAGS="$CPPFLAGS $PACEMAKER_CFLAGS $GLIB_CFLAGS $XML_CFLAGS"
AC_CHECK_MEMBERS([stonith_history_t.completed_nsec], [], [], [[#include <crm/crm.h>
#include <crm/stonith-ng.h>]])
CPPFLAGS=$cotdb_cppflags
dnl json_object_new_uint64()
PKG_CHECK_MODULES([JSON], [json-c >= 0.14], [],
	[COTDB_LACKS([json-c 0.14 or later], [for the status, and for output as JSON], [libjson-c-dev], [json-c-devel],
		[libjson-c-devel])])
PKG_CHECK_MODULES([SODIUM], [libsodium >= 1.0.18], [],
	[COTDB_LACKS([libsodium 1.0.18 or later], [to authenticate and encrypt the connections between nodes],
		[libsodium-dev], [libsodium-devel (RHEL: from EPEL)], [libsodium-devel])])
dnl ZSTD_CCtx_refPrefix()
PKG_CHECK_MODULES([ZSTD], [libzstd >= 1.4.0], [],
	[COTDB_LACKS([libzstd 1.4.0 or later], [to send large records as differences], [libzstd-dev], [libzstd-devel],
		[libzstd-devel])])
PKG_CHECK_MODULES([NFTABLES], [libnftables], [],
	[COTDB_LACKS([libnftables], [to keep connections when their address moves], [libnftables-dev], [nftables-devel],
		[nftables-devel])])
dnl older packages of bzip2 have no .pc file
AC_CHECK_HEADER([bzlib.h], [AC_CHECK_LIB([bz2], [BZ2_bzDecompress], [AC_SUBST([BZ2_LIBS], [-lbz2])])])
AS_IF([test -z "$BZ2_LIBS"],
	[COTDB_LACKS([libbz2], [to read a compressed copy of Pacemaker's configuration], [libbz2-dev], [bzip2-devel],
		[libbz2-devel])])
dnl libdlm_lt.pc of Debian 12 names the library with threads. libdlm.h includes nothing that it needs.
AS_IF([test "x$with_dlm" != xno], [
	AC_CHECK_HEADER([libdlm.h],
		[AC_CHECK_LIB([dlm_lt], [dlm_new_lockspace], [AC_SUBST([DLM_LIBS], [-ldlm_lt])])], [],
		[AC_INCLUDES_DEFAULT])
	AS_IF([test -z "$DLM_LIBS"],
		[COTDB_LACKS([libdlm], [only for recovery_lock=dlm:...; --without-dlm builds without it], [libdlm-dev],
			[dlm-devel (RHEL 10 has none)], [libdlm-devel])])
], [AC_DEFINE([WITHOUT_DLM], [1], [There is no recovery lock of the kind dlm:])])
AM_CONDITIONAL([WITH_DLM], [test "x$with_dlm" != xno])
AS_IF([test -n "$cotdb_lacks"], [AC_MSG_ERROR([these are missing or too old:$cotdb_lacks])])

PKG_CHECK_MODULES([CMOCKA], [cmocka >= 1.1], [have_cmocka=yes], [have_cmocka=no])
AS_IF([test "x$have_cmocka" = xno], [AC_MSG_WARN([cmocka 1.1 or later is missing: make check leaves out the unit tests
      Debian: libcmocka-dev; RHEL, Fedora, SUSE: libcmocka-devel])])
AM_CONDITIONAL([HAVE_CMOCKA], [test "x$have_cmocka" = xyes])

COTDB_CFLAGS="-std=gnu23 -Wall -Wextra -Wconversion -Wshadow -Wvla -Wstrict-prototypes -Wmissing-prototypes -Wno-sign-conversion"
dnl The code expects a union's initializer to zero all of it, as clang does. GCC promises that only with this option.
AC_COMPILE_IFELSE([AC_LANG_PROGRAM([], [[return __clang__;]])], [],
	[COTDB_CFLAGS="$COTDB_CFLAGS -fzero-init-padding-bits=unions"])
AS_IF([test "x$enable_fatal_warnings" = xyes], [COTDB_CFLAGS="$COTDB_CFLAGS -Werror"])
AS_IF([test "x$with_sanitizers" != xno],
	[COTDB_CFLAGS="$COTDB_CFLAGS -fsanitize=$with_sanitizers -fno-omit-frame-pointer -fno-sanitize-recover=all"])
AC_SUBST([COTDB_CFLAGS])

AC_CONFIG_FILES([Makefile])
AC_CONFIG_FILES([lib/libcotdb.pc])
AC_OUTPUT
