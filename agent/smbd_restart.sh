# shellcheck shell=sh
# The part of ocf:cotdb:smbd that tells whether a changed parameter restarts smbd on all nodes
PARAMETERS="$HA_RSCTMP/cotdb-${OCF_RESOURCE_INSTANCE:-smbd}.parameters"

# fixed_xpath CONDITION: an XPath for the parameters that the meta-data on standard input does not call reloadable. It
# takes them from the resources that meet the condition, and from their groups and clones. A set with a rule is left
# out, because it may apply to some nodes only.
fixed_xpath() {
	names=$(sed -n 's/^<parameter name="\([a-z_]*\)">$/\1/p' | tr '\n' ' ')
	echo "//resources//*[descendant-or-self::*[$1]]/instance_attributes[not(rule)]" \
		"/nvpair[contains(' $names', concat(' ', @name, ' '))]"
}

# Prints the parameters of smbd and cotdbd whose change restarts smbd on all nodes, without the ids and the order that
# an editor of the CIB may change. cibadmin exits with 105 if there is none.
fixed_parameters() {
	resource=${OCF_RESOURCE_INSTANCE:-smbd}
	own=$(meta_data | fixed_xpath "@id='${resource%%:*}'")
	daemon=$("${0%/*}/cotdbd" meta-data 2>/dev/null |
		fixed_xpath "@type='cotdbd' or @template=//template[@type='cotdbd']/@id")
	pairs=$(timeout 2 cibadmin --query --xpath "$own | $daemon" 2>/dev/null) || [ $? -eq 105 ] || return
	printf '%s\n' "$pairs" | sed -n 's/ id="[^"]*"//; s/^ *<nvpair //p' | LC_ALL=C sort
}

# Called when Pacemaker records the parameters that it will compare with: at a start, and at a probe
parameters_note() {
	mkdir -p "$HA_RSCTMP"
	fixed_parameters >"$PARAMETERS" || rm -f "$PARAMETERS"
}

# If they have changed since, no other node can serve the addresses. So these stay, and so does whatever depends on them.
all_nodes_restart() {
	[ -f "$PARAMETERS" ] && current=$(fixed_parameters) && [ "$current" != "$(cat "$PARAMETERS")" ]
}
