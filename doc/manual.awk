# SPDX-License-Identifier: GPL-3.0-or-later
# manual.awk: awk -f rows.awk -f manual.awk TABLE.def... PAGE.in: the page, with lists that are made from the tables.
#
#   @list KIND@     a list with an item for each row; the kinds are in list_print()
#   @about NAME@    the following lines are added to the item of that name; there need not be any
#   @end@

# Text from a table as a line of mdoc
function plain(text) {
	gsub(/\\/, "\\e", text)
	return (text ~ /^[.']/ ? "\\&" : "") text
}

# Names of programs, settings and values keep their case
function sentence(text) {
	if (text ~ /^[a-z]+:? / && text !~ /^(corosync|cotdb|crm|smbd|systemctl|systemd|text|ctdb) /)
		text = toupper(substr(text, 1, 1)) substr(text, 2)
	return plain(text) (text ~ /\?\)$/ ? "" : ".")
}

function about_print(name, before) {
	if (name in about)
		printf "%s%s", before, about[name]
	delete about[name]
}

# As a flag of mdoc, from COMMON or OWN of commands.def
function flag(macro, i,    metavar) {
	metavar = cell[macro, i, 3]
	sub(/\.\.\./, " ...", metavar)
	return "Fl -" cell[macro, i, 2] (metavar == "" ? "" : macro == "COMMON" ? " Ns = Ns Ar " : " Ar ") metavar
}

function commands_print(    g) {
	for (g = 1; g <= rows["COMMAND_GROUP"]; g++) {
		print ".Ss " cell["COMMAND_GROUP", g, 2] "\n.Bl -tag -width Ds"
		group_print(cell["COMMAND_GROUP", g, 1])
		print ".El"
	}
}

function group_print(group,    i, k, head, own) {
	for (i = 1; i <= rows["COMMAND"]; i++) {
		if (cell["COMMAND", i, 8] != group)
			continue
		head = cell["COMMAND", i, 3] == "" ? "" : " Ar " cell["COMMAND", i, 3]
		own = ""
		for (k = 1; k <= rows["OWN"]; k++)
			if (takes(i, k))
				own = own ".It " flag("OWN", k) "\n" sentence(cell["OWN", k, 4]) "\n"
		print ".It Ic " cell["COMMAND", i, 2] head (own == "" ? "" : " Op Ar OPTION ...")
		print sentence(cell["COMMAND", i, 7])
		if (cell["COMMAND", i, 9] != "")
			print ".Sy Caution:\n" plain(cell["COMMAND", i, 9]) "."
		if (own != "")
			print ".Bl -tag -width Ds\n" own ".El"
		about_print(cell["COMMAND", i, 2], own == "" ? "" : ".Pp\n")
	}
}

# The daemon's options, or the same as parameters of its agent
function options_print(is_flag,    i, name) {
	for (i = 1; i <= rows["OPTION"]; i++) {
		name = cell["OPTION", i, 1]
		print (is_flag ? ".It Fl -" : ".It Li ") name " Ns = Ns Ar " \
			(cell["OPTION", i, 5] == "" ? "true|false" : cell["OPTION", i, 5])
		print sentence(cell["OPTION", i, 6])
		if (cell["OPTION", i, 4] != "")
			print ".Pq Default: Li " cell["OPTION", i, 4]
		if (cell["OPTION", i, 3] == "RELOAD")
			print "Reloadable."
		about_print(name, ".Pp\n")
	}
}

function items_print(kind,    i) {
	print ".Bl -tag -width " (kind == "exit codes" ? "3n" : "Ds")
	if (kind == "options" || kind == "parameters") {
		options_print(kind == "options")
	} else if (kind == "common options") {
		for (i = 1; i <= rows["COMMON"]; i++) {
			print ".It " flag("COMMON", i) "\n" sentence(cell["COMMON", i, 4])
			about_print(cell["COMMON", i, 2])
		}
	} else if (kind == "keeper reasons") {
		for (i = 1; i <= rows["REASON"]; i++) {
			print ".It " cell["REASON", i, 3] " Pq " cell["REASON", i, 2]
			about_print(cell["REASON", i, 1])
		}
	} else if (kind == "exit codes") {
		for (i = 1; i <= rows["EXIT"]; i++)
			print ".It " cell["EXIT", i, 2] "\n" plain(cell["EXIT", i, 3])
	} else {
		fail("there is no list of " kind)
	}
	print ".El"
}

function list_print(kind,    i) {
	if (kind == "commands")
		commands_print()
	else
		items_print(kind)
	for (i in about)
		fail("the list of " kind " has no " i)
}

/^@list .*@$/ {
	list = substr($0, 7, length($0) - 7)
	next
}
/^@about .*@$/ {
	item = substr($0, 8, length($0) - 8)
	next
}
/^@end@$/ {
	list_print(list)
	list = ""
	next
}
list != "" {
	about[item] = about[item] $0 "\n"
	next
}
{
	print
}
