/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * test_cib_corosync.c: what corosync's configuration says, read out of a cmap that this program
 * plays: a list of keys, with the values that corosync has after reading such a corosync.conf.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <cmocka.h>
#include <corosync/cmap.h>
#include <corosync/quorum.h>
#include "lib/cib/cib_corosync.h"
#include "lib/cib/corosync_crypto.h"
#include "tools/check/findings.h"

/* ---- cmap: lines "key=value" -------------------------------------------------------------------- */

static const char *map, *iter_at;
static char iter_prefix[64];

static bool map_get(const char *key, char *value, size_t size)
{
	size_t len = strlen(key);

	for (const char *at = map; at != NULL; at = strchr(at, '\n')) {
		at += *at == '\n';
		if (strncmp(at, key, len) == 0 && at[len] == '=') {
			(void)snprintf(value, size, "%.*s", (int)strcspn(at + len + 1, "\n"),
				       at + len + 1);
			return true;
		}
	}
	return false;
}

cs_error_t cmap_initialize(cmap_handle_t *handle)
{
	*handle = 1;
	return CS_OK;
}

cs_error_t cmap_finalize(cmap_handle_t handle)
{
	return handle == 1 ? CS_OK : CS_ERR_BAD_HANDLE;
}

cs_error_t cmap_get_string(cmap_handle_t handle, const char *key, char **text)
{
	char value[256];

	(void)handle;
	if (!map_get(key, value, sizeof(value)))
		return CS_ERR_NOT_EXIST;
	*text = strdup(value);
	return CS_OK;
}

cs_error_t cmap_get_uint32(cmap_handle_t handle, const char *key, uint32_t *number)
{
	char value[256];

	(void)handle;
	if (!map_get(key, value, sizeof(value)))
		return CS_ERR_NOT_EXIST;
	*number = (uint32_t)strtoul(value, NULL, 10);
	return CS_OK;
}

cs_error_t cmap_initialize_map(cmap_handle_t *handle, cmap_map_t which)
{
	assert_int_equal(which, CMAP_MAP_STATS);
	return cmap_initialize(handle);
}

cs_error_t cmap_get(cmap_handle_t handle, const char *key, void *to, size_t *len,
		    cmap_value_types_t *type)
{
	char value[256];

	(void)handle, (void)to, (void)len, (void)type;
	return map_get(key, value, sizeof(value)) ? CS_OK : CS_ERR_NOT_EXIST;
}

/* With the line "grows=", a counter is higher at each reading */
cs_error_t cmap_get_uint64(cmap_handle_t handle, const char *key, uint64_t *number)
{
	static uint64_t readings;
	uint32_t value = 0;
	cs_error_t result = cmap_get_uint32(handle, key, &value);

	*number = value + (cmap_get(handle, "grows", NULL, NULL, NULL) == CS_OK ? ++readings : 0);
	return result;
}

cs_error_t cmap_get_uint8(cmap_handle_t handle, const char *key, uint8_t *number)
{
	uint32_t value;
	cs_error_t result = cmap_get_uint32(handle, key, &value);

	*number = result == CS_OK ? (uint8_t)value : 0;
	return result;
}

cs_error_t cmap_iter_init(cmap_handle_t handle, const char *prefix, cmap_iter_handle_t *iter)
{
	(void)handle;
	(void)snprintf(iter_prefix, sizeof(iter_prefix), "%s", prefix);
	iter_at = map;
	*iter = 1;
	return CS_OK;
}

cs_error_t cmap_iter_next(cmap_handle_t handle, cmap_iter_handle_t iter, char key[], size_t *len,
			  cmap_value_types_t *type)
{
	(void)handle, (void)iter, (void)len, (void)type;
	while (iter_at != NULL && *iter_at != '\0') {
		const char *line = iter_at;

		iter_at = strchr(line, '\n');
		iter_at += iter_at != NULL;
		if (strncmp(line, iter_prefix, strlen(iter_prefix)) != 0)
			continue;
		(void)snprintf(key, CMAP_KEYNAME_MAXLEN, "%.*s", (int)strcspn(line, "="), line);
		return CS_OK;
	}
	return CS_ERR_NO_SECTIONS;
}

cs_error_t cmap_iter_finalize(cmap_handle_t handle, cmap_iter_handle_t iter)
{
	(void)handle, (void)iter;
	return CS_OK;
}

cs_error_t quorum_initialize(quorum_handle_t *handle, quorum_callbacks_t *callbacks, uint32_t *type)
{
	(void)handle, (void)callbacks, (void)type;
	return CS_ERR_TRY_AGAIN;
}

cs_error_t quorum_getquorate(quorum_handle_t handle, int *is_quorate)
{
	(void)handle, (void)is_quorate;
	return CS_ERR_BAD_HANDLE;
}

cs_error_t quorum_finalize(quorum_handle_t handle)
{
	(void)handle;
	return CS_ERR_BAD_HANDLE;
}

/* ---- tests -------------------------------------------------------------------------------------- */

static struct cib_corosync read_map(const char *text)
{
	struct cib_corosync c;

	map = text;
	assert_int_equal(cib_corosync_read(&c), 0);
	cib_corosync_addresses(&c);
	return c;
}

static void encryption(void **state)
{
	static const struct {
		const char *text;
		bool is_off, can_encrypt;
	} cases[] = {
		{ "totem.version=2", true, true },
		{ "totem.secauth=on", false, true },
		{ "totem.secauth=off", true, true },
		{ "totem.crypto_cipher=aes256\ntotem.crypto_hash=sha256", false, true },
		{ "totem.crypto_cipher=none\ntotem.secauth=on", true, true },
		{ "totem.crypto_cipher=aes128\ntotem.secauth=off", false, true },
		{ "totem.crypto_hash=sha256", true, true },
		{ "totem.crypto_model=openssl", true, true },
		{ "totem.transport=knet\ntotem.secauth=on", false, true },
		{ "totem.transport=udpu", true, false },
		{ "totem.transport=udp\ntotem.crypto_cipher=none", true, false },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_corosync c = read_map(cases[i].text);

		if (c.is_crypto_off != cases[i].is_off || c.can_encrypt != cases[i].can_encrypt)
			fail_msg("%s: off=%d can=%d", cases[i].text, c.is_crypto_off,
				 c.can_encrypt);
		cib_corosync_free(&c);
	}
}

#define PACKETS	 "stats.knet.handle.tx_crypt_packets="
#define RELOADED "\nconfig.reload_in_progress=0"

static void encryption_by_default(void **state)
{
	static const struct {
		const char *text;
		bool is_on;
	} cases[] = {
		{ "totem.transport=udpu", false },
		{ PACKETS "0", false },
		{ PACKETS "7", true },
		{ PACKETS "7\ntotem.crypto_hash=sha256", false }, /* it may only sign */
		{ PACKETS "7\ntotem.crypto_cipher=none", false },
		{ PACKETS "7\ntotem.secauth=off", false },
		{ PACKETS "7" RELOADED, false }, /* the reload has removed the cipher */
		{ PACKETS "7" RELOADED "\ngrows=", true },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		map = cases[i].text;
		if (corosync_encrypts_by_default(1) != cases[i].is_on)
			fail_msg("%s", cases[i].text);
	}
}

#define NODE(position, nodeid, address)                                                            \
	"nodelist.node." position ".nodeid=" nodeid "\nnodelist.node." position "." address "\n"

static void addresses(void **state)
{
	static const struct {
		const char *text, *loopback, *made_ids;
	} cases[] = {
		{ NODE("0", "1", "ring0_addr=192.0.2.1") NODE("1", "2", "ring0_addr=192.0.2.2"), "",
		  "" },
		/* Debian's /etc/hosts */
		{ NODE("0", "1", "ring0_addr=127.0.1.1") NODE("1", "2", "ring0_addr=192.0.2.2"),
		  "127.0.1.1", "" },
		{ "totem.ip_version=ipv4\n" NODE("0", "1", "ring0_addr=localhost")
		      NODE("1", "2", "ring0_addr=192.0.2.2"),
		  "localhost (127.0.0.1)", "" },
		{ NODE("0", "1", "ring0_addr=192.0.2.1") NODE("1", "2", "ring1_addr=::1"), "::1",
		  "" },
		/* one node alone talks to nobody else */
		{ NODE("0", "1", "ring0_addr=127.0.0.1"), "", "" },
		/* 192.0.2.1 as a number, whole and without its highest bit */
		{ NODE("0", "3221225985", "ring0_addr=192.0.2.1")
		      NODE("1", "1073742338", "ring0_addr=192.0.2.2"),
		  "", "192.0.2.1 (3221225985), 192.0.2.2 (1073742338)" },
	};

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		struct cib_corosync c = read_map(cases[i].text);

		assert_string_equal(c.loopback, cases[i].loopback);
		assert_string_equal(c.made_ids, cases[i].made_ids);
		cib_corosync_free(&c);
	}
}

/* What is found, and that what is said to do about it does not end corosync */
static void findings(void **state)
{
	static const char text[] = "<cib><configuration><resources/></configuration></cib>";
	char error[CIB_TEXT_SIZE];
	struct cib *cib = NULL;
	struct cib_findings f = { 0 };
	struct cib_corosync c = read_map("totem.transport=udpu\n" NODE(
	    "0", "3221225985", "ring0_addr=192.0.2.1") NODE("1", "2", "ring0_addr=127.0.1.1"));
	size_t n = 0;

	(void)state;
	assert_int_equal(cib_of_text(text, strlen(text), &cib, error, sizeof(error)), 0);
	cib_check(cib, &c, NULL, &f);
	for (size_t i = 0; i < f.n; i++) {
		n += f.list[i].rule == CIB_RULE_LOOPBACK || f.list[i].rule == CIB_RULE_NODEID_MADE;
		if (f.list[i].rule == CIB_RULE_CRYPTO_OFF) {
			assert_non_null(strstr(cib_finding_cure(&f.list[i]), "transport: knet"));
			n++;
		}
	}
	assert_int_equal(n, 3);
	cib_findings_free(&f);
	cib_free(cib);
	cib_corosync_free(&c);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(encryption),
		cmocka_unit_test(encryption_by_default),
		cmocka_unit_test(addresses),
		cmocka_unit_test(findings),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
