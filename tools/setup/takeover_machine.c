/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * takeover_machine.c: two restrictions of the old server that name something of its own machine: the file of its username
 * map, and the interfaces on which it listens (takeover.h).
 */
#include "config.h"
#include "takeover.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include "daemon/common/state_file.h"
#include "lib/samba/share.h"
#include "tools/smb_conf/obstacles.h"

#define MAP	"username map"
#define DYNAMIC ";options=dynamic"

/* ---- the username map ---- */

char *takeover_map_text(const struct setup *s)
{
	char path[PATH_MAX];

	return s->old.conf.n_sections > 0 &&
		       smb_text_expand(smb_conf_text(&s->old.conf, 0, MAP, ""), NULL, path)
		   ? file_text(path)
		   : NULL;
}

/* A node without the file maps nobody, so a user who is mapped to a lesser one would keep all rights */
static void map_plan(struct setup *s)
{
	const char *setting = smb_conf_text(&s->old.conf, 0, MAP, "");
	char path[PATH_MAX];
	const bool is_fixed = smb_text_expand(setting, NULL, path);

	if (setting[0] == '\0' || storage_mount_point(s, path) != NULL)
		return;
	if (!is_fixed || path[0] != '/') {
		setup_refuse(s,
			     "\"" MAP
			     " = %.200s\" does not name one file; give it a fixed, absolute path",
			     setting);
	} else if (s->base.mount_point != NULL) {
		s->takeover.map_source = text_copy(path);
		s->takeover.map_copy = text_format("%s/" SETUP_MAP, s->base.mount_point);
	}
	if (s->takeover.map_copy == NULL || s->stage == SETUP_DONE)
		return;
	storage_root_directory_plan(s);
	texts_add(&s->plan, "copy the " MAP " %s to %s, which all nodes read", path,
		  s->takeover.map_copy);
}

/* A program may need more than its own file, so it is not copied */
static void script_check(struct setup *s)
{
	const char *program = smb_conf_text(&s->old.conf, 0, MAP " script", "");

	program += strspn(program, "\"");
	if (program[0] != '\0' && s->storage.mount_point != NULL &&
	    !path_is_below(program, s->storage.mount_point))
		setup_refuse(s,
			     "\"" MAP
			     " script\" names a program that only %s has; move it to %s, where no "
			     "user can change it, and correct smb.conf",
			     s->node, s->storage.mount_point);
}

/* smbd maps nobody if the file is missing, and so does an empty copy */
int takeover_map_copy(struct setup *s)
{
	char *text;
	int error = 0;

	if (s->takeover.map_copy == NULL || s->stage == SETUP_DONE)
		return 0;
	if ((text = file_text(s->takeover.map_source)) == NULL && errno != ENOENT)
		error = -errno;
	else
		error = state_file_replace(
		    s->takeover.map_copy,
		    &(struct state_text){ .p = text, .len = text != NULL ? strlen(text) : 0 });
	free(text);
	return error == 0
		   ? 0
		   : tool_fail(s->t, TOOL_EXIT_FAILED, "cannot copy %s to %s: %s",
			       s->takeover.map_source, s->takeover.map_copy, strerror(-error));
}

/* ---- the interfaces ---- */

/* Reads a word of "interfaces" that is an address, with or without a mask (interpret_interface()) */
static bool address_parse(const char *word, int family, uint8_t bytes[16])
{
	char text[INET6_ADDRSTRLEN];

	(void)snprintf(text, sizeof(text), "%.*s", (int)strcspn(word, "/%;"), word);
	return inet_pton(family, text, bytes) == 1;
}

/* Whether the word stands for something that each node has. An address or a host's name is one node's. */
static bool is_on_every_node(const char *word)
{
	uint8_t bytes[16];

	if (address_parse(word, AF_INET, bytes))
		return bytes[0] == 127;
	return strcmp(word, "::1") == 0 || strpbrk(word, "*?[") != NULL ||
	       if_nametoindex(word) != 0;
}

/* Whether the old server has listened on that address's interface, or in its subnet */
static bool word_covers(const char *word, const struct service_address *a)
{
	const unsigned int whole = a->prefix / 8, bits = a->prefix % 8;
	uint8_t bytes[16];

	if (fnmatch(word, a->nic, 0) == 0)
		return true;
	return address_parse(word, a->family, bytes) && memcmp(bytes, a->bytes, whole) == 0 &&
	       (bits == 0 || (bytes[whole] ^ a->bytes[whole]) >> (8 - bits) == 0);
}

/* testparm prints the list without its quotes. What follows a semicolon is for multichannel, which is turned off. */
static struct texts words_read(const char *list)
{
	struct texts words = { .n = 0 };

	while (*(list += strspn(list, " ,\t")) != '\0') {
		const size_t len = strcspn(list, " ,\t;");

		if (memchr(list, '=', len) == NULL)
			texts_add(&words, "%.*s", (int)len, list);
		list += strcspn(list, " ,\t");
	}
	return words;
}

/* Since Samba 4.21 */
static bool samba_follows_addresses(void)
{
	char *version = command_output(WORDS("smbd", "--version")), *rest = NULL;
	const unsigned long major =
	    version != NULL ? strtoul(version + strcspn(version, "0123456789"), &rest, 10) : 0;
	const bool follows =
	    major > 4 || (major == 4 && *rest == '.' && strtoul(rest + 1, NULL, 10) >= 21);

	free(version);
	return follows;
}

/* Adds each service address and its interface. One where the old server did not listen would let another network in. */
static void addresses_read(struct setup *s, const struct texts *words, struct texts *addresses,
			   struct texts *nics)
{
	char error[SERVICE_ADDRESS_ERROR_SIZE];

	for (size_t i = 0; i < s->addresses.n; i++) {
		struct service_address a = s->addresses.of[i];
		bool is_covered = false;

		/* network_check() refuses a new address that has no place */
		if (!service_address_place(&a, s->t->option[TOOL_OPTION_interface], error))
			continue;
		for (size_t k = 0; k < words->n; k++)
			is_covered |= word_covers(words->text[k], &a);
		if (!is_covered && !texts_have(nics, a.nic))
			setup_refuse(
			    s,
			    "with \"bind interfaces only\", the old server does not listen on %s, "
			    "where %s would be; add %s to its \"interfaces\", or "
			    "choose another address",
			    a.nic, a.text, a.nic);
		texts_add(addresses, "%s/%u", a.text, a.prefix);
		texts_add_once(nics, a.nic);
	}
}

/* smbd has to listen at addresses that come after its start; ocf_cotdb_smbd(7) has the two ways. The agent's monitor needs
 * one that the node always has. */
static void interfaces_plan(struct setup *s)
{
	struct texts words = words_read(smb_conf_text(&s->old.conf, 0, "interfaces", ""));
	struct texts addresses = { .n = 0 }, nics = { .n = 0 }, list = { .n = 0 };
	bool is_dynamic = samba_follows_addresses();

	addresses_read(s, &words, &addresses, &nics);
	for (size_t i = 0; i < words.n; i++)
		is_dynamic &= is_on_every_node(words.text[i]);
	for (size_t i = 0; i < nics.n; i++)
		is_dynamic &= texts_have(&words, nics.text[i]);
	if (!texts_have(&words, "lo"))
		texts_add(&list, "lo");
	for (size_t i = 0; i < words.n; i++)
		texts_add(&list,
			  is_dynamic && texts_have(&nics, words.text[i]) ? "\"%s" DYNAMIC "\""
									 : "%s",
			  words.text[i]);
	for (size_t i = 0; !is_dynamic && i < addresses.n; i++)
		texts_add_once(&list, addresses.text[i]);
	s->takeover.interfaces = texts_join(&list, " ");
	s->takeover.binds_nonlocal = !is_dynamic;
	if (s->stage != SETUP_DONE)
		texts_add(&s->plan, "unlike on the old server, \"interfaces\" is %s%s",
			  s->takeover.interfaces,
			  is_dynamic ? ""
				     : "; smbd's agent sets the sysctl ip_nonlocal_bind on each "
				       "node, and a later "
				       "service address has to be added to that list");
	texts_free(&list);
	texts_free(&nics);
	texts_free(&addresses);
	texts_free(&words);
}

/* ---- both ---- */

void takeover_machine_plan(struct setup *s)
{
	if (s->old.conf.n_sections == 0)
		return;
	map_plan(s);
	script_check(s);
	if (samba_binds_interfaces(&s->old.conf))
		interfaces_plan(s);
}

void takeover_machine_settings(const struct setup *s, struct layout_pairs *pairs)
{
	if (s->takeover.map_copy != NULL)
		layout_set(pairs, MAP, s->takeover.map_copy);
	if (s->takeover.interfaces == NULL)
		return;
	if (s->takeover.binds_nonlocal)
		layout_set(pairs, NONLOCAL_SETTING, "yes");
	layout_set(pairs, "interfaces", s->takeover.interfaces);
	layout_set(pairs, "bind interfaces only", "yes");
}
