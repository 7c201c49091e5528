# SPDX-License-Identifier: GPL-3.0-or-later
# rows.awk: reads the tables in .def files, for the awk programs that make the manual and the shells' completion.
# Afterwards rows[MACRO] is the number of rows of that macro, and cell[MACRO, ROW, COLUMN] a value without its quotes.
function row_read(line,    macro, row, column, text, is_quoted, depth, i, c) {
	macro = substr(line, 1, index(line, "(") - 1)
	row = ++rows[macro]
	for (i = length(macro) + 2; i <= length(line); i++) {
		c = substr(line, i, 1)
		if (c == "\"") {
			is_quoted = !is_quoted
		} else if (is_quoted) {
			text = text (c == "\\" ? substr(line, ++i, 1) : c)
		} else if (depth == 0 && (c == "," || c == ")")) {
			cell[macro, row, ++column] = text
			text = ""
			if (c == ")")
				return
		} else if (c != " ") {
			depth += (c == "(") - (c == ")")
			text = text c
		}
	}
	fail("a row does not end on its line")
}

function fail(why) {
	print FILENAME ":" FNR ": " why >"/dev/stderr"
	exit 1
}

# Whether that row of COMMAND takes that row of OWN, in tools/common/commands.def
function takes(command, option) {
	return index(cell["COMMAND", command, 6], "TAKES(" cell["OWN", option, 1] ")") > 0
}

FILENAME ~ /\.def$/ {
	if ($0 ~ /^[A-Z_]+\(/)
		row_read($0)
	next
}
