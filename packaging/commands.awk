# SPDX-License-Identifier: GPL-3.0-or-later
# commands.awk: awk -f rows.awk -f commands.awk TABLE.def... TEMPLATE: the template, with the common options in place of
# @common@, a line "NAME|HELP|ARGUMENTS" for each command in place of @commands@, and a line for each word that cotdb help
# knows in place of @names@. All stand there in single quotes.
function common(    i, text) {
	for (i = 1; i <= rows["COMMON"]; i++)
		text = text " --" cell["COMMON", i, 2] (cell["COMMON", i, 3] == "" ? "" : "=" cell["COMMON", i, 3])
	return substr(text, 2)
}

function commands(    i, k, words, text) {
	for (i = 1; i <= rows["COMMAND"]; i++) {
		words = cell["COMMAND", i, 3]
		for (k = 1; k <= rows["OWN"]; k++)
			if (takes(i, k))
				words = words (words == "" ? "" : " ") "[--" cell["OWN", k, 2] \
					(cell["OWN", k, 3] == "" ? "" : " " cell["OWN", k, 3]) "]"
		if (index(cell["COMMAND", i, 7], "|"))
			fail("the help of " cell["COMMAND", i, 2] " has a |")
		text = text "\n" cell["COMMAND", i, 2] "|" cell["COMMAND", i, 7] "|" words
	}
	gsub(/'/, "'\\''", text)
	return substr(text, 2)
}

function names(    macros, n, m, i, name, seen, text) {
	n = split("COMMAND REASON PROBLEM CIB_RULE CHECK_RULE EVENT", macros, " ")
	for (m = 1; m <= n; m++) {
		for (i = 1; i <= rows[macros[m]]; i++) {
			name = cell[macros[m], i, 2]
			sub(/ .*/, "", name)
			if (!seen[name]++)
				text = text "\n" name
		}
	}
	return substr(text, 2)
}

match($0, /@(common|commands|names)@/) {
	$0 = substr($0, 1, RSTART - 1) (/@common@/ ? common() : /@names@/ ? names() : commands()) substr($0, RSTART + RLENGTH)
}
{
	print
}
