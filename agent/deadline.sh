# shellcheck shell=sh
uptime_s() {
	read -r seconds _ </proc/uptime
	echo "${seconds%.*}"
}

# deadline_set SECONDS: the action ends 5 s before Pacemaker's timeout, or before this one, so that it can still say why
deadline_set() {
	DEADLINE_S=$(($(uptime_s) + ${OCF_RESKEY_CRM_meta_timeout:-${1}000} / 1000 - 5))
}

seconds_left() {
	seconds=$((DEADLINE_S - $(uptime_s)))
	echo $((seconds > 0 ? seconds : 0))
}
