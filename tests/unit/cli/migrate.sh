# shellcheck shell=sh
# SPDX-License-Identifier: GPL-3.0-or-later
# What the tests of cotdb migrate without a cluster share. They end with "finish".
cotdb=${COTDB:-./cotdb}
dir=$(mktemp -d) || exit 1
trap 'rm -rf "$dir"' EXIT
failed=0
is_complete=true

fail() {
	echo "FAILED: $*"
	failed=1
}

# not_run WHAT WHY: a part is left out
not_run() {
	echo "not run: $1: $2"
	is_complete=false
}

# new_config NAME: an empty directory for a configuration
new_config() {
	config=$dir/$1/ctdb
	mkdir -p "$config"
}

# writes: the commands are written to $dir/out
writes() {
	"$cotdb" migrate --config="$config" "$@" >"$dir/out" 2>"$dir/err" && [ ! -s "$dir/err" ] && return
	fail "$config $*: no commands"
	cat "$dir/err"
}

# refuses PATTERN: nothing is written but this reason
refuses() {
	pattern=$1
	shift
	if "$cotdb" migrate --config="$config" "$@" >"$dir/out" 2>"$dir/err" || [ -s "$dir/out" ]; then
		fail "$config: commands although '$pattern' is to be said"
	elif ! grep -q -- "$pattern" "$dir/err"; then
		fail "$config: not '$pattern' but:"
		cat "$dir/err"
	fi
}

has() {
	grep -q -- "$1" "$dir/out" || fail "$config: no '$1'"
}

finish() {
	[ $failed = 1 ] || $is_complete || exit 77
	exit $failed
}
