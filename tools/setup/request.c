/* SPDX-License-Identifier: GPL-3.0-or-later */
/* request.c: the arguments of `cotdb setup`. What smb.conf would not keep as it was typed is refused here. */
#include "config.h"
#include "setup.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include "tools/common/clean.h"
#include "tools/common/name.h"
#include "tools/common/quote.h"

#define ALPHANUMERIC "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
/* Samba's INVALID_SHARENAME_CHARS, and what ends a section's name */
#define NOT_IN_SHARE_NAME "%<>*?|/\\+=;:\",[]"
#define MOST_GIVEN_SHARES 256
#define SHARE_NAME_BYTES  80
#define SHARE_PATH_BYTES  1000

static bool is_made_of(const char *text, const char *characters, size_t most)
{
	size_t len = strlen(text);

	return len > 0 && len <= most && strspn(text, characters) == len && *text != '-';
}

/* Samba's parser drops spaces at the ends, and joins several into one (lib/util/tini.c) */
static const char *text_fault(const char *text)
{
	size_t len = strlen(text);

	for (size_t i = 0, n; i < len; i += n)
		if ((n = clean_character((const uint8_t *)text + i, len - i)) == 0)
			return "it has a control character, or is not UTF-8";
	if (text[0] == ' ' || text[len - 1] == ' ' || strstr(text, "  ") != NULL)
		return "Samba drops spaces at the ends of a name or path, and double ones";
	return NULL;
}

static const char *share_name_fault(const char *name)
{
	static const char *const reserved[] = { "global", "globals", "homes", "printers", "ipc$" };

	if (strlen(name) > SHARE_NAME_BYTES)
		return "a share's name has at most 80 bytes";
	if (*name == '-' || strpbrk(name, NOT_IN_SHARE_NAME) != NULL)
		return "a share's name cannot begin with '-', or have any of " NOT_IN_SHARE_NAME;
	for (size_t i = 0; i < sizeof(reserved) / sizeof(reserved[0]); i++)
		if (name_equal(name, reserved[i]))
			return "that name has a special meaning to Samba";
	return text_fault(name);
}

static const char *share_path_fault(const char *path)
{
	if (*path != '/')
		return "the path must be absolute";
	if (strlen(path) > SHARE_PATH_BYTES)
		return "the path has more than 1000 bytes";
	if (strpbrk(path, "%\"\\") != NULL)
		return "%, \" and \\ have a special meaning to Samba; add such a share later, with "
		       "net conf";
	return text_fault(path);
}

static const char *share_add(struct setup *s, const char *text)
{
	const char *equals = strchr(text, '='), *fault;
	struct setup_share share = { .old = 0 };

	if (equals == NULL || equals == text)
		return "write NAME=PATH, such as projects=/clusterfs/projects";
	if (s->n_shares == MOST_GIVEN_SHARES)
		return "setup takes at most 256 shares; add the others with net conf";
	share.name = text_format("%.*s", (int)(equals - text), text);
	share.path = text_copy(equals + 1);
	for (size_t len = strlen(share.path); len > 1 && share.path[len - 1] == '/';)
		share.path[--len] = '\0';
	fault = share_name_fault(share.name);
	for (size_t i = 0; i < s->n_shares; i++)
		if (name_equal(share.name, s->share[i].name))
			fault = "that name is given twice";
	s->share[s->n_shares++] = share;
	return fault != NULL ? fault : share_path_fault(share.path);
}

static const char *address_add(struct setup *s, const char *text)
{
	static char error[SERVICE_ADDRESS_ERROR_SIZE];

	return service_addresses_parse(&s->addresses, text, error) ? NULL : error;
}

static const char *voter_add(struct setup *s, const char *text)
{
	texts_add_once(&s->voters, text);
	return NULL;
}

static const char *share_name_add(const struct setup *s, struct texts *list, const char *text)
{
	if (*text == '\0' || strchr(text, '=') != NULL)
		return "give only a share's name; --share NAME=PATH adds a new share";
	texts_add_once(list, text);
	if (texts_have_name(&s->mixed, text) &&
	    (texts_have_name(&s->smb_only, text) || texts_have_name(&s->continuous, text)))
		return "a share cannot be mixed and also SMB-only or continuously available";
	return text_fault(text);
}

static const char *continuous_add(struct setup *s, const char *text)
{
	return share_name_add(s, &s->continuous, text);
}

static const char *smb_only_add(struct setup *s, const char *text)
{
	return share_name_add(s, &s->smb_only, text);
}

static const char *mixed_add(struct setup *s, const char *text)
{
	return share_name_add(s, &s->mixed, text);
}

/* Reads an option that may be given several times. The parser has checked the words, and keeps only the last value. */
static int values_read(struct setup *s, const char *option,
		       const char *(*add)(struct setup *s, const char *text))
{
	const struct tool_words *words = &s->t->arguments;
	size_t len = strlen(option);

	for (int i = 0; i < words->n; i++) {
		const char *word = words->word[i], *value, *fault;

		if (strncmp(word, option, len) != 0 ||
		    (word[len] != '=' && (word[len] != '\0' || i + 1 == words->n)))
			continue;
		value = word[len] == '=' ? word + len + 1 : words->word[++i];
		fault = add(s, value);
		if (fault != NULL && fault[0] == '\'') /* it quotes the wrong part itself */
			return tool_fail(s->t, TOOL_EXIT_USAGE, "%s: %s", option, fault);
		if (fault != NULL)
			return tool_fail(s->t, TOOL_EXIT_USAGE, "%s '%.200s': %s", option, value,
					 fault);
	}
	return 0;
}

static int names_read(struct setup *s)
{
	struct tool *t = s->t;
	const char *name = t->option[TOOL_OPTION_name], *user = t->option[TOOL_OPTION_user];

	if (name != NULL && !is_made_of(name, ALPHANUMERIC "-_", sizeof(s->name) - 1))
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "--name needs 1 to 15 letters, digits, '-' or '_', such as FILES");
	for (size_t i = 0; name != NULL && name[i] != '\0'; i++)
		s->name[i] = (char)toupper((unsigned char)name[i]);
	s->realm = t->option[TOOL_OPTION_join];
	if (s->realm != NULL && !is_made_of(s->realm, ALPHANUMERIC "-.", 253))
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "--join needs the DNS name of a domain, such as ad.example.com");
	if (user != NULL && strchr(user, '%') != NULL)
		return tool_fail(t, TOOL_EXIT_USAGE,
				 "setup takes no password on the command line, where all users can "
				 "read it; it asks for it, or reads --authentication-file");
	if (s->realm == NULL)
		return tool_allow_only(t, ~(TOOL_SET(user) | TOOL_SET(authentication_file)),
				       "without --join");
	return 0;
}

int request_read(struct setup *s)
{
	struct tool *t = s->t;
	const char *output = t->option[TOOL_OPTION_output];
	int code;

	s->is_local = t->option[TOOL_OPTION_local] != NULL;
	s->is_undo = t->option[TOOL_OPTION_undo] != NULL;
	s->is_dry = t->option[TOOL_OPTION_dry_run] != NULL;
	s->is_takeover = !s->is_local && t->option[TOOL_OPTION_take_over] != NULL;
	s->may_be_old_server = t->option[TOOL_OPTION_take_over] != NULL;
	s->keeps_connections = t->option[TOOL_OPTION_keep_connections] != NULL;
	s->is_pcs = output != NULL && strcmp(output, "pcs") == 0;
	if (s->is_undo)
		return tool_allow_only(
		    t, TOOL_SET(undo) | TOOL_SET(local) | TOOL_SET(dry_run) | TOOL_SET(yes),
		    "with --undo");
	if (!s->may_be_old_server &&
	    (code = tool_allow_only(t, ~TOOL_SET(old_server), "without --take-over")) != 0)
		return code;
	if (s->is_local &&
	    (code = tool_allow_only(t,
				    ~(TOOL_SET(continuous) | TOOL_SET(smb_only) | TOOL_SET(mixed) |
				      TOOL_SET(old_server) | TOOL_SET(keep_connections)),
				    "with --local")) != 0)
		return code;
	if (output != NULL && !s->is_pcs && strcmp(output, "crm") != 0)
		return tool_fail(t, TOOL_EXIT_USAGE, "--output must be crm or pcs");
	if (output != NULL && !s->is_dry)
		return tool_fail(t, TOOL_EXIT_USAGE, "--output cannot be used without --dry-run");
	if ((code = names_read(s)) != 0 || (code = values_read(s, "--share", share_add)) != 0 ||
	    (code = values_read(s, "--continuous", continuous_add)) != 0 ||
	    (code = values_read(s, "--smb-only", smb_only_add)) != 0 ||
	    (code = values_read(s, "--mixed", mixed_add)) != 0 ||
	    (code = values_read(s, "--address", address_add)) != 0)
		return code;
	return values_read(s, "--voter", voter_add);
}

bool request_is_complete(const struct setup *s)
{
	return s->t->option[TOOL_OPTION_name] != NULL && (s->n_shares > 0 || s->is_takeover);
}

bool request_is_plain(const struct setup *s)
{
	return s->n_shares + s->continuous.n + s->smb_only.n + s->mixed.n + s->addresses.n == 0 &&
	       s->realm == NULL && !s->keeps_connections && s->t->option[TOOL_OPTION_voter] == NULL;
}

int request_check(struct setup *s)
{
	if (s->stage == SETUP_NEW && !s->is_local && !s->is_undo &&
	    (!request_is_complete(s) || s->addresses.n == 0))
		return tool_fail(
		    s->t, TOOL_EXIT_USAGE,
		    "for a new cluster, setup needs --name, --share and --address; see "
		    "cotdb help setup");
	return 0;
}

/* The command omits --yes, so that whoever repeats it sees the plan; and JSON, which would need --yes */
char *request_command(const struct setup *s)
{
	static const char omitted[] = "--yes --dry-run --json --output-as=json";
	const struct tool_words *typed = &s->t->arguments;
	struct texts words = { .n = 0 };
	char *text;

	texts_add(&words, "cotdb setup");
	for (int i = 0; i < typed->n; i++) {
		if (strcmp(typed->word[i], "--output-as") == 0) {
			i++;
			continue;
		}
		text = migrate_quote(typed->word[i]);
		if (!smb_list_has_exactly(omitted, typed->word[i]))
			texts_add(&words, "%s", text);
		free(text);
	}
	text = texts_join(&words, " ");
	texts_free(&words);
	return text;
}

static void option_add(struct texts *words, const char *option, const char *value)
{
	char *quoted = migrate_quote(value);

	texts_add(words, "%s %s", option, quoted);
	free(quoted);
}

/* One share stands for the filesystem, and one new address for each interface */
char *request_for_peer(const struct setup *s, bool has_mount)
{
	const struct setup_share *share = s->storage_share;
	struct texts words = { .n = 0 }, nics = { .n = 0 };
	char *text;

	texts_add(&words, "cotdb setup --local%s",
		  s->is_undo				     ? " --undo"
		  : s->is_takeover && s->stage != SETUP_DONE ? " --take-over"
							     : "");
	if (has_mount && share != NULL) {
		const bool is_plain =
		    share_name_fault(share->name) == NULL && share_path_fault(share->path) == NULL;

		text = is_plain ? text_format("%s=%s", share->name, share->path)
				: text_format("any=%s", s->storage.mount_point);
		option_add(&words, "--share", text);
		free(text);
	}
	for (const struct service_address *a = s->new_addresses.of;
	     a < s->new_addresses.of + s->new_addresses.n; a++) {
		if (!texts_have(&nics, a->nic))
			texts_add(&words, "--address %s/%u", a->text, a->prefix);
		texts_add_once(&nics, a->nic);
	}
	if (s->t->option[TOOL_OPTION_interface] != NULL)
		option_add(&words, "--interface", s->t->option[TOOL_OPTION_interface]);
	if (s->realm != NULL || s->takeover.realm != NULL ||
	    (domain_realm(s) != NULL && winbindd_is_set(s->owned.smbd)))
		option_add(&words, "--join", domain_realm(s));
	text = texts_join(&words, " ");
	texts_free(&words);
	texts_free(&nics);
	return text;
}
