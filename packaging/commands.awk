# SPDX-License-Identifier: GPL-3.0-or-later
# commands.awk: awk -f commands.awk tools/common/commands.def TEMPLATE: the template, with a line "NAME|HELP|ARGUMENTS"
# for each command in place of @commands@, which stands there in single quotes.
FNR == 1 {
	files++
}
files == 1 && /^COMMAND\(/ {
	if (split($0, field, "\"") != 7 || index(field[2] field[6], "|")) {
		print "commands.awk: not understood: " $0 >"/dev/stderr"
		exit 1
	}
	row = field[2] "|" field[6] "|" field[4]
	gsub(/'/, "'\\''", row)
	rows = rows (rows == "" ? "" : "\n") row
}
files == 2 {
	at = index($0, "@commands@")
	print at ? substr($0, 1, at - 1) rows substr($0, at + 10) : $0
}
