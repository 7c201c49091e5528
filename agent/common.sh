# shellcheck shell=sh
# Pacemaker keeps 128 bytes of a reason: a longer one loses its middle here, and no character half. The
# programs' own sentences fit.
exit_reason() {
	reason=$(printf '%s' "$1" | LC_ALL=C sed -E '/^.{129}/{
		s/^(.{50}).*(.{74})$/\1..\2/
		s/[\xC0-\xFF][\x80-\xBF]*\.\.[\x80-\xBF]*/../
		s/\.\.[\x80-\xBF]+/../
	}')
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
