# shellcheck shell=sh disable=SC2034,SC2154 # smbd.in sets the parameters, and reads the results
# The part of ocf:cotdb:smbd that reads smb.conf, through testparm

# Reads smb.conf into $settings, with Samba's defaults; in one go, for testparm takes its time. Where it
# fails, what it complains of is put into $reason.
read_settings() {
	asked=$(uptime_cs)
	settings=$(timeout 20 testparm -s -v "$OCF_RESKEY_config" 2>/dev/null </dev/null)
	case $? in
	0) return ;;
	124)
		if [ $(($(uptime_cs) - asked)) -gt 2100 ]; then # this node was paused, and testparm with it
			read_settings
			return
		fi
		reason="no answer within 20 s"
		return 1
		;;
	esac
	said=$(timeout 20 testparm -s "$OCF_RESKEY_config" 2>&1 >/dev/null </dev/null |
		grep -Ev '^(Load smb config|rlimit_max|Unknown parameter|Ignoring|WARNING|Weak crypto|$)')
	# of a registry that cannot be opened it tells in several lines, and not first
	reason=$(printf '%s\n' "$said" | grep -m 1 'open registry' || printf '%s\n' "$said" | head -n 1)
	reason=${reason#regdb_init: }
	: "${reason:=no answer}"
	return 1
}

# setting NAME: its value; [global] comes first
setting() {
	printf '%s\n' "$settings" | sed -n "/^[[:space:]]*$1 = */{s///p;q;}"
}

# The number of processes from which smb.conf lets smbd close the probe's connection. It always may if the root directory
# has a variable, because that of this node need not exist (smbd_process(), source3/smbd/smb2_process.c).
closing_limit() {
	case $(setting 'root directory') in
	*%*) echo 1 ;;
	*) setting 'max smbd processes' ;;
	esac
}

# is_set NAME: whether a yes-or-no setting of smb.conf is yes
is_set() {
	[ "$(setting "$1" | tr YES yes)" = yes ]
}

# The TCP ports of smbd. Samba 4.23 calls them transports: "quic, tcp, nbt:1139, 4450"; with a sign they are
# added to the usual ones, or taken from them.
smb_ports() {
	for word in $( (setting 'smb ports' && setting 'server smb transports') | tr ',' ' '); do
		case $word in
		tcp | [+-]*) echo 445 ;;
		nbt) echo 139 ;;
		quic*) ;;
		*) echo "${word##*:}" ;;
		esac
	done
}

# What smbd makes of smb.conf: it listens at "all" addresses; at those of some interfaces as they are at
# its start ("fixed"); or as they come and go ("dynamic", Samba 4.21)
interfaces_kind() {
	interfaces=$(setting interfaces)
	if [ -z "$interfaces" ] || ! is_set 'bind interfaces only'; then
		echo all
		return
	fi
	case $interfaces in
	*\;options=dynamic*) echo dynamic ;; # without quotes in smb.conf it is an interface of that name
	*) echo fixed ;;
	esac
}

# samba-dcerpcd, where smb.conf says "rpc start on demand helpers = no": then smbd does not start it itself, and it
# also serves TCP, which the witness service needs (rpcd_witness, Samba 4.20). Before 4.16 there is no such
# setting.
dcerpcd_program() {
	[ "$(setting 'rpc start on demand helpers' | tr NO no)" = no ] || return 0
	prefix=${OCF_RESKEY_smbd%/*/*}
	for folder in "$prefix/libexec" "$prefix/lib" "$prefix/lib64" /usr/libexec; do
		[ ! -x "$folder/samba/samba-dcerpcd" ] || break
	done
	echo "$folder/samba/samba-dcerpcd"
}

# The socket at which this smbd looks for the daemon: Samba's default is what it was built with
samba_socket() {
	path=$(setting 'ctdbd socket')
	: "${path:=${built:-$(built_socket "$OCF_RESKEY_smbd" 0)}}" # link_socket may have asked
	echo "${path:-/run/ctdb/ctdbd.socket}"
}

# Sets installed to smbd's version, and claimed to the version that it claims in the cluster before it starts, to
# run beside no other; to nothing where smb.conf lets it.
read_version() {
	installed=$(timeout 5 "$OCF_RESKEY_smbd" -V 2>/dev/null </dev/null | sed -n 's/^Version //p')
	claimed=$installed
	! is_set 'allow unsafe cluster upgrade' || claimed=
}

# The VFS modules of all shares, each once, and between spaces
vfs_modules() {
	printf '%s\n' "$settings" | awk -F '[ \t,:"]+' '/^[ \t]*vfs objects =/ {
		for (i = 5; i <= NF; i++) if (!seen[$i]++) printf " %s ", $i }'
}
