#!/bin/sh
# SPDX-License-Identifier: GPL-3.0-or-later
#
# An alert agent of Pacemaker that runs CTDB's notify.sh with ctdbd's notifications; see ocf_cotdb_events(7). Pacemaker
# runs it on the node of the action, and for a recurring monitor only when the result changes.
# shellcheck disable=SC2154 # Pacemaker sets these variables
: "${script:=/etc/ctdb/notify.sh}"

has() {
	attrd_updater --query --name "$1" --node "$CRM_alert_node" 2>/dev/null | grep -q "value=\"$2\""
}

# Status 1 is that of a cancelled action
[ "$CRM_alert_kind" = resource ] && [ "$CRM_alert_status" != 1 ] && [ -x "$script" ] || exit 0
[ "$CRM_alert_task:$CRM_alert_interval" != monitor:0 ] || exit 0 # a probe
case $CRM_alert_rsc:$CRM_alert_task:$CRM_alert_rc in
p_cotdb:start:0)
	"$script" init
	"$script" setup
	;;
p_smbd:start:0)
	"$script" startup
	;;
p_smbd:monitor:0 | p_events:monitor:*)
	if has cotdb-events failing; then
		"$script" unhealthy
	elif has smbd-p_smbd 1; then
		"$script" healthy
	fi
	;;
p_smbd:monitor:*)
	"$script" unhealthy
	;;
esac
