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
