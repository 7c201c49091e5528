# SPDX-License-Identifier: GPL-3.0-or-later
noinst_LIBRARIES += libchange.a
libchange_a_SOURCES = \
	tools/change/address_config.c tools/change/address_config.h \
	tools/change/address_delete.c \
	tools/change/address_emptied.c \
	tools/change/address_trial.c \
	tools/change/change.h \
	tools/change/cluster_state.c \
	tools/change/connections.c \
	tools/change/edit.c tools/change/edit.h \
	tools/change/hold.c \
	tools/change/pacemaker.c \
	tools/change/wait.c
