/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * options_usable.c: what options have to be beyond their types. The daemon's start and `cotdb check` both ask here, so
 * that check knows when a restart would fail.
 */
#include "options.h"

#include <arpa/inet.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/un.h>
#include "lib/payload.h"
#include "lib/text.h"
#include "log.h"

[[gnu::format(printf, 3, 4)]] static bool refuse(char *error, size_t size, const char *format, ...)
{
	va_list ap;

	va_start(ap, format);
	(void)vsnprintf(error, size, format, ap);
	va_end(ap);
	return false;
}

static bool is_address(const char *text)
{
	uint8_t raw[16];

	return inet_pton(AF_INET, text, raw) == 1 || inet_pton(AF_INET6, text, raw) == 1;
}

static bool service_addresses_are_usable(const char *list, char *error, size_t size)
{
	char word[CTDB_ADDRESS_TEXT_SIZE];
	struct ctdb_address ip;
	int rc;

	while ((rc = ctdb_address_next(&list, &ip, word)) > 0)
		;
	if (rc == 0)
		return true;
	text_end(word);
	return refuse(error, size,
		      "option --service_addresses: '%s' must be a numeric IPv4 or IPv6 address, "
		      "without a netmask",
		      word);
}

bool options_are_usable(const struct options *o, char *error, size_t size)
{
	const struct sockaddr_un sun = {};

	if (log_level_by_name(o->text[OPTION_log_level]) < 0)
		return refuse(
		    error, size,
		    "option --log_level: '%s' must be error, warning, notice, info, debug or trace",
		    o->text[OPTION_log_level]);
	if (*o->text[OPTION_address] != '\0' && !is_address(o->text[OPTION_address]))
		return refuse(error, size,
			      "option --address: '%s' must be a numeric IPv4 or IPv6 address",
			      o->text[OPTION_address]);
	if (strcmp(o->text[OPTION_transport], "tcp") != 0 &&
	    strcmp(o->text[OPTION_transport], "cpg") != 0)
		return refuse(error, size, "option --transport: '%s' must be tcp or cpg",
			      o->text[OPTION_transport]);
	if (strlen(o->text[OPTION_socket]) >= sizeof(sun.sun_path) ||
	    strlen(o->text[OPTION_run_dir]) + 20 >= sizeof(sun.sun_path))
		return refuse(error, size,
			      "options --socket and --run_dir: a socket's path must be shorter "
			      "than %zu characters",
			      sizeof(sun.sun_path));
	if (strcmp(o->text[OPTION_volatile_dir], o->text[OPTION_persistent_dir]) == 0)
		return refuse(
		    error, size,
		    "options --volatile_dir and --persistent_dir must be different directories");
	if (o->number[OPTION_workers] == 0 || o->number[OPTION_workers] > 64)
		return refuse(error, size, "option --workers must be from 1 to 64");
	return service_addresses_are_usable(o->text[OPTION_service_addresses], error, size);
}
