/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * syntax.c: see syntax.h. It follows Ganesha's conf_lex.l and conf_yacc.y, whose grammar is the same from 4.3 to 9.14.
 *
 * Ganesha logs a syntax error and carries on, so a file with one may be in use. What it skips depends on the place:
 *
 *   in a setting            its values, and all up to the next semicolon, including braces
 *   elsewhere in a block    the block's whole content, and all up to the next closing brace
 *   between blocks          the rest of the file, as after "};"
 *
 * It takes nothing if the file ends while it skips, or has a character that it does not expect. The tree has what is left,
 * so what is printed from it has balanced braces and quotes. A setting's values are kept as they are written: an error
 * in them ends at that setting's semicolon, and a later Ganesha may understand them.
 */
#include "config.h"
#include "syntax.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include "value.h"
#include "tools/common/text_list.h"

#define BLANKS	" \t\r\n\f"
#define SIGNS	"{}=;,"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"

/* Besides each of SIGNS */
enum { END = 0, NAME = 'n', VALUE = 'v' };

struct parser {
	struct nfs_syntax *s;
	const char *at;
	unsigned int line;
	long braces;	  /* as the scanner counts them, whatever the parser skips */
	bool is_in_value; /* the scanner's state, which decides what a word is */
	int kind;	  /* of the current token */
	struct nfs_text token;
	unsigned int token_line;
};

bool nfs_text_is(struct nfs_text text, const char *word)
{
	return text.len == strlen(word) && strncasecmp(text.p, word, text.len) == 0;
}

bool nfs_is_block(const struct nfs_node *node, const char *name)
{
	return node->is_block && nfs_text_is(node->name, name);
}

bool nfs_is_setting(const struct nfs_node *node, const char *name)
{
	return !node->is_block && nfs_text_is(node->name, name);
}

/* ---- the scanner ---- */

static const char *blanks_skip(const char *at)
{
	for (at += strspn(at, BLANKS); *at == '#'; at += strspn(at, BLANKS))
		at += strcspn(at, "\n");
	return at;
}

/* 0: a quote is not closed. The longest match wins, so no double quote after a backslash ends a string, even in "\\". */
static size_t value_length(const char *at)
{
	const char *end = at;

	if (*at != '"' && *at != '\'')
		return strcspn(at, BLANKS SIGNS "#\"'");
	do
		end = strchr(end + 1, *at);
	while (end != NULL && *at == '"' && end[-1] == '\\');
	return end != NULL ? (size_t)(end + 1 - at) : 0;
}

bool nfs_values_take(struct nfs_text *values, struct nfs_text *token)
{
	const char *end, *at;

	if (values->len == 0)
		return false;
	end = values->p + values->len;
	if ((at = blanks_skip(values->p)) >= end)
		return false;
	*token = (struct nfs_text){ at, *at == ',' || *at == '=' ? 1 : value_length(at) };
	*values = (struct nfs_text){ at + token->len, (size_t)(end - at) - token->len };
	return true;
}

static void fault_set(struct nfs_fault *fault, unsigned int line, const char *what)
{
	if (fault->line == 0)
		*fault = (struct nfs_fault){ line, what };
}

static void parser_fail(struct parser *p, unsigned int line, const char *what)
{
	fault_set(&p->s->fatal, line, what);
	p->kind = END;
}

static void parser_advance(struct parser *p, const char *to)
{
	for (; p->at < to; p->at++)
		p->line += *p->at == '\n';
}

static const char *character_explain(const struct parser *p)
{
	if (*p->at == '%')
		return "%include, %dir and %url are not supported; put all exports into this file";
	if (p->is_in_value)
		return "a quote is not closed";
	if (p->braces == 0 && p->s->root.first == NULL && (p->at[0] == '/' || p->at[0] == '"') &&
	    p->at[1] != '/' && p->at[1] != '*')
		return "this is the format of the kernel's /etc/exports; Ganesha "
		       "needs EXPORT blocks";
	if ((unsigned char)*p->at > '~')
		return "a character is not ASCII, such as a no-break space";
	return "syntax error: a name or a closing brace is expected";
}

static void token_next(struct parser *p)
{
	size_t len = 1;

	parser_advance(p, blanks_skip(p->at));
	p->token_line = p->line;
	if (*p->at == '\0' || p->s->fatal.line != 0) {
		p->kind = END;
		return;
	}
	if (strchr(SIGNS, *p->at) != NULL) {
		p->kind = (unsigned char)*p->at;
		p->braces += (p->kind == '{') - (p->kind == '}');
		if (p->kind != ',' && (p->kind != '}' || p->braces <= 0))
			p->is_in_value = p->kind == '=';
	} else if (p->is_in_value) {
		p->kind = VALUE;
		len = value_length(p->at);
	} else {
		p->kind = NAME;
		len = strchr(LETTERS, *p->at) != NULL ? strspn(p->at, LETTERS "0123456789-") : 0;
	}
	if (len == 0)
		parser_fail(p, p->line, character_explain(p));
	p->token = (struct nfs_text){ p->at, len };
	p->s->n_export_ids += nfs_text_is(p->token, "Export_Id");
	parser_advance(p, p->at + len);
}

/* ---- the parser; each function begins at its first token, and ends at its last ---- */

static void nodes_free(struct nfs_node *node)
{
	for (struct nfs_node *next; node != NULL; node = next) {
		next = node->next;
		nodes_free(node->first);
		free(node);
	}
}

/* A word that is none of Ganesha's may have a character for which it would reject the file. Skipping must not hide that. */
static void skipped_check(struct parser *p, struct nfs_text token)
{
	if (nfs_word_kind(token) == NFS_WORD_UNKNOWN)
		parser_fail(p, p->s->skipped.line, p->s->skipped.what);
}

static void values_check(struct parser *p, struct nfs_text values)
{
	for (struct nfs_text token; nfs_values_take(&values, &token);)
		if (*token.p != ',' && *token.p != '=')
			skipped_check(p, token);
}

static void nodes_check(struct parser *p, const struct nfs_node *block)
{
	NFS_EACH (node, block) {
		values_check(p, node->values);
		nodes_check(p, node);
	}
}

static void tokens_skip(struct parser *p, int last)
{
	for (; p->kind != last && p->kind != END; token_next(p))
		if (p->kind == VALUE)
			skipped_check(p, p->token);
	if (p->kind == END)
		parser_fail(p, p->s->skipped.line, p->s->skipped.what);
}

static void setting_parse(struct parser *p, struct nfs_node *node)
{
	node->values.p = p->at;
	for (token_next(p); p->kind == VALUE || p->kind == ',' || p->kind == '='; token_next(p)) {
		node->is_broken |= p->kind == '=';
		node->values.len = (size_t)(p->at - node->values.p);
	}
	node->is_broken |= p->kind != ';';
	if (node->is_broken)
		fault_set(&p->s->skipped, node->line, "syntax error: a semicolon is missing");
	if (p->kind == ';')
		return;
	tokens_skip(p, ';');
	values_check(p, node->values);
	node->values.len = 0;
}

static bool definitions_parse(struct parser *p, struct nfs_node *block, unsigned int depth);

static void block_parse(struct parser *p, struct nfs_node *block, unsigned int depth)
{
	bool is_whole;

	if (depth > NFS_DEPTH_MAX) {
		parser_fail(p, block->line, "blocks are nested too deeply");
		return;
	}
	is_whole = definitions_parse(p, block, depth);
	if (p->kind == END)
		parser_fail(p, p->s->skipped.line != 0 ? p->s->skipped.line : block->line,
			    p->s->skipped.line != 0 ? p->s->skipped.what : "a block is not closed");
	if (p->kind == END || (is_whole && p->kind == '}'))
		return;
	fault_set(&p->s->skipped, p->token_line,
		  p->kind == ';' && is_whole
		      ? "syntax error: there is a semicolon too many"
		      : "syntax error: NAME = VALUE; or NAME { } is expected");
	tokens_skip(p, '}');
	nodes_check(p, block);
	nodes_free(block->first);
	block->first = NULL;
	block->is_broken = true;
}

/* Ends at the first token that does not fit. false: that one follows a name. */
static bool definitions_parse(struct parser *p, struct nfs_node *block, unsigned int depth)
{
	struct nfs_node **link = &block->first;

	for (token_next(p); p->kind == NAME; token_next(p)) {
		const struct nfs_node begun = { .name = p->token, .line = p->token_line };
		struct nfs_node *node;

		token_next(p);
		if (p->kind != '=' && p->kind != '{') {
			p->token_line = begun.line;
			return false;
		}
		node = allocated(malloc(sizeof(*node)));
		*node = begun;
		*link = node;
		link = &node->next;
		node->is_block = p->kind == '{';
		if (node->is_block)
			block_parse(p, node, depth + 1);
		else
			setting_parse(p, node);
		node->end_line = p->line;
	}
	return true;
}

/* Ganesha does not even scan the rest */
static void rest_skip(struct parser *p)
{
	p->s->is_only_end_skipped = p->s->skipped.line == 0 && *blanks_skip(p->at) == '\0';
	fault_set(&p->s->skipped, p->token_line,
		  p->kind == ';'   ? "syntax error: no semicolon may follow a block"
		  : p->kind == '}' ? "syntax error: there is a closing brace too many"
				   : "syntax error: the name of a block is expected");
	for (const char *at = blanks_skip(p->at); *at != '\0'; at = blanks_skip(at)) {
		const struct nfs_text word = { at, strspn(at, LETTERS) };

		p->s->n_export_ids += nfs_text_is(word, "Export_Id");
		at += word.len > 0 ? word.len : 1;
	}
}

void nfs_syntax_parse(struct nfs_syntax *s, const char *text)
{
	struct parser p = { .s = s, .at = text, .line = 1 };

	*s = (struct nfs_syntax){ .root.is_block = true };
	if (!definitions_parse(&p, &s->root, 0))
		parser_fail(&p, p.token_line, "syntax error: a name has no opening brace");
	else if (p.kind != END)
		rest_skip(&p);
}

void nfs_syntax_free(struct nfs_syntax *s)
{
	nodes_free(s->root.first);
	s->root.first = NULL;
}
