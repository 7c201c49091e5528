# SPDX-License-Identifier: GPL-3.0-or-later
include daemon/common/local.mk
include daemon/core/local.mk
include daemon/files/local.mk
include daemon/engine/local.mk
include daemon/floors/local.mk
include daemon/forward/local.mk
include daemon/reclock/local.mk
include daemon/worker/local.mk
include daemon/pacemaker/local.mk
include daemon/watch/local.mk
include daemon/supervisor/local.mk
