/* SPDX-License-Identifier: GPL-3.0-or-later */
/* value.c: see value.h. Each kind of word is a pattern of Ganesha's conf_lex.l; of several that match, the first counts. */
#include "config.h"
#include "value.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <arpa/inet.h>

#include "tools/common/text_list.h"

#define DIGITS	"0123456789"
#define LETTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define PLAIN	LETTERS DIGITS ".-"

/* The functions named *_end() return what follows their pattern, or NULL if it does not match */
static const char *number_end(const char *at)
{
	size_t len;

	if (at[0] == '0' && (at[1] == 'x' || at[1] == 'X') &&
	    (len = strspn(at + 2, DIGITS "abcdefABCDEF")) > 0)
		return at + 2 + len;
	len = strspn(at, at[0] == '0' ? "01234567" : DIGITS);
	return len > 0 ? at + len : NULL;
}

static const char *ipv4_end(const char *at)
{
	for (int octet = 0; octet < 4; octet++) {
		const size_t len = strspn(at, DIGITS);

		if (len < 1 || len > 3 || (octet < 3 && at[len] != '.'))
			return NULL;
		at += len + (octet < 3);
	}
	return at;
}

static const char *ipv6_end(const char *at)
{
	const size_t len = strcspn(at, "/");
	char text[INET6_ADDRSTRLEN] = "";
	struct in6_addr address;

	if (len < sizeof(text))
		memcpy(text, at, len);
	return inet_pton(AF_INET6, text, &address) == 1 ? at + len : NULL;
}

static bool is_address(const char *word)
{
	const char *v4 = ipv4_end(word), *at = v4 != NULL ? v4 : ipv6_end(word);
	size_t len;

	if (at == NULL || *at != '/')
		return at != NULL && *at == '\0';
	len = strspn(++at, DIGITS);
	return len >= 1 && len <= (v4 != NULL ? 2 : 3) && at[len] == '\0' &&
	       (*at != '0' || len == 1);
}

static bool is_path(const char *word)
{
	const char *slash = strchr(word, '/');

	return slash != NULL && word[strspn(word, PLAIN "/")] == '\0' &&
	       strstr(word, "//") == NULL && (slash == word || slash[1] != '\0');
}

static bool is_pattern(const char *at)
{
	bool has_wildcard = false;

	for (at += strspn(at, PLAIN); *at != '\0'; at += 1 + strspn(at + 1, PLAIN)) {
		if (*at == '[') {
			const char *set = at + 1 + (at[1] == '!');

			at = set + strspn(set, PLAIN);
			if (at == set || *at != ']')
				return false;
		} else if (*at != '*' && *at != '?') {
			return false;
		}
		has_wildcard = true;
	}
	return has_wildcard;
}

static bool is_name(const char *word, const char *initials)
{
	return strspn(word, initials) > 0 && word[1 + strspn(word + 1, PLAIN)] == '\0';
}

static enum nfs_word_kind kind_of(const char *word)
{
	const char *end = number_end(word + (*word == '-' || *word == '~'));

	if (!strcasecmp(word, "yes") || !strcasecmp(word, "true") || !strcasecmp(word, "on"))
		return NFS_WORD_TRUE;
	if (!strcasecmp(word, "no") || !strcasecmp(word, "false") || !strcasecmp(word, "off"))
		return NFS_WORD_FALSE;
	if (end != NULL && *end == '\0')
		return NFS_WORD_NUMBER;
	if ((end = number_end(word)) != NULL && *end == '.' &&
	    (end = number_end(end + 1)) != NULL && *end == '\0')
		return NFS_WORD_FSID;
	if (strcmp(word, "*") == 0 || strcmp(word, "0.0.0.0") == 0)
		return NFS_WORD_ANY_CLIENT;
	if (is_address(word))
		return NFS_WORD_ADDRESS;
	if (*word == '@' && is_name(word + 1, LETTERS))
		return NFS_WORD_NETGROUP;
	if (is_path(word))
		return NFS_WORD_PATH;
	if (is_name(word, LETTERS "?") || strcasecmp(word, "9P") == 0)
		return NFS_WORD_NAME;
	return is_pattern(word) ? NFS_WORD_PATTERN : NFS_WORD_UNKNOWN;
}

static char *text_of(struct nfs_text text)
{
	return allocated(strndup(text.p, text.len));
}

enum nfs_word_kind nfs_word_kind(struct nfs_text word)
{
	enum nfs_word_kind kind;
	char *copy;

	if (*word.p == '"' || *word.p == '\'')
		return NFS_WORD_QUOTED;
	kind = kind_of(copy = text_of(word));
	free(copy);
	return kind;
}

/* Ganesha 6 and earlier end the prefix length of an IPv6 address after two digits, and have no /0 */
static bool prefix_is_readable(struct nfs_value value, unsigned int version)
{
	const char *slash = memchr(value.text.p, '/', value.text.len);

	return version > 6 || value.kind != NFS_WORD_ADDRESS || slash == NULL ||
	       memchr(value.text.p, ':', value.text.len) == NULL ||
	       (slash[1] != '0' && value.text.p + value.text.len - slash <= 3);
}

/* Blanks may follow a number's sign */
static struct nfs_value value_of(struct nfs_text token, struct nfs_text *rest)
{
	struct nfs_value v = { .text = token };

	if (nfs_text_is(token, "-") || nfs_text_is(token, "~")) {
		v.sign = *token.p;
		if (nfs_values_take(rest, &v.text) && strchr(DIGITS, *v.text.p) != NULL &&
		    nfs_word_kind(v.text) == NFS_WORD_NUMBER)
			v.kind = NFS_WORD_NUMBER;
		return v;
	}
	v.kind = nfs_word_kind(token);
	if (v.kind == NFS_WORD_NUMBER && (*token.p == '-' || *token.p == '~')) {
		v.sign = *token.p;
		v.text = (struct nfs_text){ token.p + 1, token.len - 1 };
	}
	return v;
}

/* The grammar allows a comma before the first value */
bool nfs_values_are_readable(const struct nfs_node *setting, unsigned int version)
{
	struct nfs_text rest = setting->values, token;
	bool is_after_value = false, is_after_comma = false;

	while (nfs_values_take(&rest, &token)) {
		if (*token.p != ',') {
			const struct nfs_value v = value_of(token, &rest);

			if (is_after_value || v.kind == NFS_WORD_UNKNOWN ||
			    !prefix_is_readable(v, version))
				return false;
		} else if (is_after_comma) {
			return false;
		}
		is_after_comma = *token.p == ',';
		is_after_value = !is_after_comma;
	}
	return !is_after_comma && !setting->is_broken;
}

struct nfs_text nfs_values(const struct nfs_node *setting, unsigned int version)
{
	return nfs_values_are_readable(setting, version) ? setting->values
							 : (struct nfs_text){ "", 0 };
}

bool nfs_value_take(struct nfs_text *values, struct nfs_value *value)
{
	struct nfs_text token;

	do {
		if (!nfs_values_take(values, &token))
			return false;
	} while (*token.p == ',');
	*value = value_of(token, values);
	return true;
}

bool nfs_value_single(const struct nfs_node *setting, unsigned int version, struct nfs_value *value)
{
	struct nfs_text values = nfs_values(setting, version);
	struct nfs_value more;

	return nfs_value_take(&values, value) && !nfs_value_take(&values, &more);
}

/* Ganesha 6 leaves single quotes in the value (sanitize_token_str()) */
char *nfs_value_text(struct nfs_value value, unsigned int version)
{
	const char quote = *value.text.p;
	char *text, *to;

	if (value.kind != NFS_WORD_QUOTED || (quote == '\'' && version == 6))
		return text_of(value.text);
	to = text = text_of((struct nfs_text){ value.text.p + 1, value.text.len - 2 });
	for (const char *from = text; *from != '\0'; from++, to++) {
		const bool is_escaped = quote == '"' && from[0] == '\\' && from[1] != '\0';

		from += is_escaped;
		*to = *from;
		if (is_escaped && strchr("ntr", *from) != NULL)
			*to = *from == 'n' ? '\n' : *from == 't' ? '\t' : '\r';
	}
	*to = '\0';
	return text;
}

char *nfs_block_text(const struct nfs_node *block, const char *name, unsigned int version)
{
	struct nfs_value last = { .kind = NFS_WORD_UNKNOWN }, value;

	NFS_EACH (node, block)
		if (nfs_is_setting(node, name) && nfs_value_single(node, version, &value))
			last = value;
	return last.kind != NFS_WORD_UNKNOWN ? nfs_value_text(last, version) : NULL;
}

/* As convert_number(): "~" complements within the width of an unsigned type */
bool nfs_value_number(struct nfs_value value, int64_t min, uint64_t max, uint64_t *number)
{
	const uint64_t width = max <= UINT16_MAX   ? UINT16_MAX
			       : max <= UINT32_MAX ? UINT32_MAX
						   : UINT64_MAX;

	if (value.kind != NFS_WORD_NUMBER)
		return false;
	errno = 0;
	*number = strtoull(value.text.p, NULL, 0);
	if (errno != 0)
		return false;
	if (value.sign == '-') {
		*number = -*number;
		return min < 0 && (int64_t)*number <= 0 && (int64_t)*number >= min;
	}
	if (value.sign == '~' && (min < 0 || *number > width))
		return false;
	if (value.sign == '~')
		*number = ~*number & width;
	return *number <= max && (min < 0 || *number >= (uint64_t)min);
}
