dnl SPDX-License-Identifier: GPL-3.0-or-later
AC_PREREQ([2.71])
AC_INIT([cotdb], [0.3.0~dev])
AC_CONFIG_SRCDIR([daemon/core/core.h])
AC_CONFIG_AUX_DIR([build-aux])
AC_CONFIG_MACRO_DIRS([m4])
AC_CONFIG_HEADERS([config.h])
AM_INIT_AUTOMAKE([1.16 foreign subdir-objects dist-xz -Wall -Wno-portability])
AM_SILENT_RULES([yes])
AC_PROG_CC
AC_USE_SYSTEM_EXTENSIONS
dnl the defaults of automake and libtool have a "u", of which ar warns
: "${ARFLAGS=cr}" "${AR_FLAGS=cr}"
AC_SUBST([ARFLAGS])
AM_PROG_AR
AC_SYS_LARGEFILE
LT_INIT([disable-static])
AC_PROG_LN_S
PKG_PROG_PKG_CONFIG([0.29])
PKG_INSTALLDIR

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

PKG_CHECK_MODULES([QB], [libqb >= 2.0])
dnl corosync_cfg_trackstart()
PKG_CHECK_MODULES([CFG], [libcfg >= 3.1.1])
PKG_CHECK_MODULES([CPG], [libcpg])
PKG_CHECK_MODULES([QUORUM], [libquorum])
PKG_CHECK_MODULES([CMAP], [libcmap])
PKG_CHECK_MODULES([TDB], [tdb >= 1.4.3])
PKG_CHECK_MODULES([PACEMAKER], [pacemaker-cib pacemaker-fencing])
# Our warnings are for our code, not for what is inline in these headers
PACEMAKER_CFLAGS=$(AS_ECHO(["$PACEMAKER_CFLAGS"]) | sed 's/-I/-isystem /g')
PKG_CHECK_MODULES([GLIB], [glib-2.0])
PKG_CHECK_MODULES([XML], [libxml-2.0])
dnl older packages of bzip2 have no .pc file
AC_CHECK_HEADER([bzlib.h], [], [AC_MSG_ERROR([bzlib.h is missing (Debian: libbz2-dev)])])
AC_CHECK_LIB([bz2], [BZ2_bzDecompress], [BZ2_LIBS=-lbz2], [AC_MSG_ERROR([libbz2 is missing (Debian: libbz2-dev)])])
AC_SUBST([BZ2_LIBS])
dnl libdlm_lt.pc of Debian 12 names the library with threads
AC_CHECK_LIB([dlm_lt], [dlm_new_lockspace], [DLM_LIBS=-ldlm_lt], [AC_MSG_ERROR([libdlm is missing (Debian: libdlm-dev)])])
AC_SUBST([DLM_LIBS])
PKG_CHECK_MODULES([JSON], [json-c])
PKG_CHECK_MODULES([SODIUM], [libsodium >= 1.0.18])
PKG_CHECK_MODULES([CMOCKA], [cmocka >= 1.1], [have_cmocka=yes], [have_cmocka=no])
AM_CONDITIONAL([HAVE_CMOCKA], [test "x$have_cmocka" = xyes])

COTDB_CFLAGS="-std=gnu11 -Wall -Wextra -Wconversion -Wshadow -Wvla -Wstrict-prototypes -Wmissing-prototypes -Wno-sign-conversion"
AS_IF([test "x$enable_fatal_warnings" = xyes], [COTDB_CFLAGS="$COTDB_CFLAGS -Werror"])
AS_IF([test "x$with_sanitizers" != xno],
	[COTDB_CFLAGS="$COTDB_CFLAGS -fsanitize=$with_sanitizers -fno-omit-frame-pointer -fno-sanitize-recover=all"])
AC_SUBST([COTDB_CFLAGS])

AC_CONFIG_FILES([Makefile])
AC_CONFIG_FILES([lib/libcotdb.pc])
AC_OUTPUT
