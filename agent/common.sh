# shellcheck shell=sh
# Pacemaker cuts a reason off after 128 bytes, wherever that is (lib/exit_reason.h)
exit_reason() {
	reason=$1
	if [ "$(printf '%s' "$1" | wc -c)" -gt 128 ]; then
		reason=$("$COTDB" supervisor fit -- "$1" 2>/dev/null) || reason=$1
	fi
	ocf_exit_reason "$reason"
}

# built_socket SMBD SECONDS (0: any): where this Samba looks for the daemon unless smb.conf names a socket. Its ctdb
# command looks nowhere else: since 4.22.6 and 4.23.1 $CTDB_SOCKET counts only in test mode (ctdb/common/path.c).
built_socket() {
	timeout "$2" "$1" -b 2>/dev/null </dev/null | sed -n 's/^[[:space:]]*CTDB_SOCKET: *//p'
}

# link_socket SMBD: lets that path lead to the daemon. Whether smbd needs it is for its own start to find out.
link_socket() {
	built=$(built_socket "$1" 2)
	[ -n "$built" ] || return 0
	said=$("$COTDB" ${OCF_RESKEY_run_dir:+--run-dir="$OCF_RESKEY_run_dir"} --timeout=500ms supervisor link -- "$built") ||
		ocf_log warn "Samba and ctdb may not find cotdbd at $built: $said"
}

# action_end ACTION CODE: exits. Pacemaker starts the recurring monitor anew after a start, a reload, and the probe of a
# cleanup. If its first result is degraded, it stays pending, so that crm_resource --wait of Pacemaker 3 never ends. So
# that result becomes a success, and the next monitor reports the fault.
action_end() {
	monitor_is_new="$HA_RSCTMP/cotdb-${OCF_RESOURCE_INSTANCE-}.new-monitor"
	action=$1
	! ocf_is_probe || action=probe
	case $action:$2 in
	start:"$OCF_SUCCESS" | reload-agent:"$OCF_SUCCESS" | probe:"$OCF_SUCCESS" | probe:"$OCF_RUNNING_DEGRADED")
		mkdir -p "$HA_RSCTMP" && touch "$monitor_is_new"
		;;
	monitor:* | stop:*)
		if [ -e "$monitor_is_new" ] && rm -f "$monitor_is_new" && [ "$2" -eq "$OCF_RUNNING_DEGRADED" ]; then
			exit "$OCF_SUCCESS"
		fi
		;;
	esac
	exit "$2"
}
