# shellcheck shell=sh
# Hundredths of a second since boot
uptime_cs() {
	read -r uptime _ </proc/uptime
	echo "${uptime%.*}${uptime#*.}"
}

uptime_s() {
	read -r uptime _ </proc/uptime
	echo "${uptime%.*}"
}

# deadline_set TIMEOUT_S SPARE_S: the action ends SPARE_S before Pacemaker's timeout, so that it can still say why, but
# has at least two thirds of that timeout. TIMEOUT_S applies if Pacemaker has given none.
deadline_set() {
	case ${OCF_RESKEY_CRM_meta_timeout-} in
	'' | *[!0-9]*) GIVEN_MS=$(($1 * 1000)) ;;
	*) GIVEN_MS=$OCF_RESKEY_CRM_meta_timeout ;;
	esac
	GIVEN_MS=$((GIVEN_MS > $2 * 3000 ? GIVEN_MS - $2 * 1000 : GIVEN_MS * 2 / 3))
	DEADLINE_MS=$(($(uptime_cs) * 10 + GIVEN_MS))
}

# At least 1, because programs take a timeout of 0 for none
ms_left() {
	left_ms=$((DEADLINE_MS - $(uptime_cs) * 10))
	echo $((left_ms > 0 ? left_ms : 1))
}

seconds_left() {
	echo $(($(ms_left) / 1000))
}
