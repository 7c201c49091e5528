# SPDX-License-Identifier: GPL-3.0-or-later
# What Pacemaker's scheduler would do
noinst_LIBRARIES += libforecast.a
libforecast_a_SOURCES = \
	tools/forecast/effects.c tools/forecast/effects.h \
	tools/forecast/model.c tools/forecast/model.h \
	tools/forecast/model_status.c \
	tools/forecast/scheduler.c tools/forecast/scheduler.h \
	tools/forecast/transition.c tools/forecast/transition.h
