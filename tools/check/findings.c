/* SPDX-License-Identifier: GPL-3.0-or-later */
/* findings.c: the table of rules, and the list of what was found (findings.h) */
#include "config.h"
#include "findings.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include "lib/shell_word.h"
#include "lib/text.h"

static const struct cib_rule_row rules[CIB_RULE_COUNT] = {
#define CHECK_RULE(id, name, severity, sentence, affected, cure)                                   \
	[CIB_RULE_##id] = { name, CIB_##severity, REASON_NONE, sentence, cure },
#include "rules.def"
#undef CHECK_RULE
};

const struct cib_rule_row *cib_rule_row(enum cib_rule rule)
{
	return (int)rule < CIB_REFUSAL_NONE ? cib_refusal_row((enum cib_refusal)rule)
					    : &rules[rule];
}

const char *cib_severity_name(enum cib_severity severity)
{
	static const char *const names[] = { "info", "warning", "error" };

	return names[severity];
}

void cib_findings_add(struct cib_findings *f, enum cib_rule rule, uint32_t nodeid, const char *fmt,
		      ...)
{
	const struct cib_rule_row *row = cib_rule_row(rule);
	struct cib_finding *grown = reallocarray(f->list, f->n + 1, sizeof(*grown)), *new;
	char particulars[CIB_TEXT_SIZE - 256];
	va_list args;

	if (grown == NULL) {
		f->is_out_of_memory = true;
		return;
	}
	f->list = grown;
	new = &grown[f->n++];
	memset(new, 0, sizeof(*new));
	new->rule = rule;
	new->severity = row->severity;
	new->nodeid = nodeid;
	va_start(args, fmt);
	(void)vsnprintf(particulars, sizeof(particulars), fmt, args);
	va_end(args);
	(void)snprintf(new->text, sizeof(new->text), "%s%s%s", row->sentence,
		       particulars[0] != '\0' ? ": " : "", particulars);
	text_end(new->text);
}

void cib_findings_cure(struct cib_findings *f, const char *fmt, ...)
{
	va_list args;
	int len;

	if (f->n == 0 || f->is_out_of_memory)
		return;
	va_start(args, fmt);
	len = vsnprintf(f->list[f->n - 1].cure, CIB_FIX_SIZE, fmt, args);
	va_end(args);
	/* A command that is cut off might do something else */
	if (len >= CIB_FIX_SIZE)
		f->list[f->n - 1].cure[0] = '\0';
}

const char *cib_finding_cure(const struct cib_finding *finding)
{
	return finding->cure[0] != '\0' ? finding->cure : cib_rule_row(finding->rule)->cure;
}

struct cib_word cib_word(const char *text)
{
	const struct shell_word word = shell_word(text != NULL ? text : "");
	struct cib_word w = { SHELL_WORD_MISSING };

	if (text != NULL && strlen(word.text) < sizeof(w.text))
		memcpy(w.text, word.text, strlen(word.text) + 1);
	return w;
}

void cib_findings_free(struct cib_findings *f)
{
	free(f->list);
	memset(f, 0, sizeof(*f));
}

const char *check_node_name(const struct cib_corosync *c, uint32_t nodeid)
{
	for (size_t i = 0; i < c->n_members; i++) {
		if (c->members[i].nodeid == nodeid)
			return c->members[i].name;
	}
	return "";
}
