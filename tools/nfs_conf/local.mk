# SPDX-License-Identifier: GPL-3.0-or-later
# What NFS-Ganesha makes of the admin's exports: for the agent and for check
noinst_LIBRARIES += libnfs-conf.a
libnfs_conf_a_SOURCES = \
	tools/nfs_conf/conf.c tools/nfs_conf/conf.h \
	tools/nfs_conf/defaults.c \
	tools/nfs_conf/exports.c \
	tools/nfs_conf/judge.c tools/nfs_conf/judge.h \
	tools/nfs_conf/judge_changes.c \
	tools/nfs_conf/judge_exports.c \
	tools/nfs_conf/overrides.def \
	tools/nfs_conf/reload.c \
	tools/nfs_conf/render.c \
	tools/nfs_conf/settings.c tools/nfs_conf/settings.def tools/nfs_conf/settings.h \
	tools/nfs_conf/syntax.c tools/nfs_conf/syntax.h \
	tools/nfs_conf/value.c tools/nfs_conf/value.h \
	tools/nfs_conf/version.c

pkglibexec_PROGRAMS += cotdb-nfs-conf
cotdb_nfs_conf_SOURCES = tools/nfs_conf/main.c
cotdb_nfs_conf_LDADD = libnfs-conf.a libtools.a libcommon.a libcotdb-base.a
