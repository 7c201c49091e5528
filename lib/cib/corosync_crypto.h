/* SPDX-License-Identifier: GPL-3.0-or-later */
/* corosync_crypto.h: whether corosync encrypts, by its configuration or by default */
#ifndef COTDB_COROSYNC_CRYPTO_H
#define COTDB_COROSYNC_CRYPTO_H

#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <corosync/cmap.h>

#define COROSYNC_CRYPTO_PAUSE_NS 100000000L
#define COROSYNC_CRYPTO_PAUSES	 15 /* twice the interval of knet's pings, with the default token */

/* The transports udp and udpu cannot encrypt: corosync does not start with a cipher on them */
static inline bool corosync_can_encrypt(cmap_handle_t cmap)
{
	char *transport = NULL;
	bool is_knet = cmap_get_string(cmap, "totem.transport", &transport) != CS_OK ||
		       transport == NULL || strcmp(transport, "knet") == 0;

	free(transport);
	return is_knet;
}

/* crypto_cipher decides; without it `secauth: on` means aes256 (totem_get_crypto() in corosync). The
 * hash alone does not hide anything, and crypto_model only says whose code encrypts. */
static inline bool corosync_is_encrypted(cmap_handle_t cmap)
{
	char *value = NULL;
	bool is_on;

	if (cmap_get_string(cmap, "totem.crypto_cipher", &value) == CS_OK && value != NULL)
		is_on = strcmp(value, "none") != 0;
	else
		is_on = cmap_get_string(cmap, "totem.secauth", &value) == CS_OK && value != NULL &&
			strcmp(value, "on") == 0;
	free(value);
	return is_on && corosync_can_encrypt(cmap);
}

static inline bool corosync_lacks_key(cmap_handle_t cmap, const char *key)
{
	return cmap_get(cmap, key, NULL, NULL, NULL) == CS_ERR_NOT_EXIST;
}

static inline bool corosync_leaves_cipher_open(cmap_handle_t cmap)
{
	return corosync_lacks_key(cmap, "totem.crypto_cipher") &&
	       corosync_lacks_key(cmap, "totem.secauth");
}

static inline bool corosync_leaves_crypto_open(cmap_handle_t cmap)
{
	return corosync_leaves_cipher_open(cmap) && corosync_lacks_key(cmap, "totem.crypto_hash");
}

/* How many packets knet has encrypted or signed; 0 also if that is not known */
static inline uint64_t corosync_crypto_packets(cmap_handle_t stats)
{
	uint64_t n;

	return cmap_get_uint64(stats, "stats.knet.handle.tx_crypt_packets", &n) == CS_OK ? n : 0;
}

/* The first pause lets a reload finish that is turning the encryption off */
static inline bool corosync_crypto_packets_grow(cmap_handle_t stats)
{
	const struct timespec pause = { .tv_nsec = COROSYNC_CRYPTO_PAUSE_NS };
	uint64_t first = 0;

	for (int i = 0; i <= COROSYNC_CRYPTO_PAUSES; i++) {
		(void)nanosleep(&pause, NULL);
		if (i == 0)
			first = corosync_crypto_packets(stats);
		else if (first > 0 && corosync_crypto_packets(stats) > first)
			return true;
	}
	return false;
}

/*
 * Whether corosync is seen to encrypt although its configuration does not ask for that. After 3.1.10 it does, and accepts
 * no other setting, unless it was built with --enable-unencrypted (totem_get_crypto()). So its version does not tell, and
 * cmap has no key for the cipher in use. knet's counter does tell, once the nodelist has a second node.
 *
 * In any other build, the counter keeps its value when a reload removes the cipher. So after a reload, which creates
 * config.reload_in_progress, it has to be seen growing. Only then does this function wait, for up to 1.6 s.
 */
static inline bool corosync_encrypts_by_default(cmap_handle_t cmap)
{
	cmap_handle_t stats;
	bool is_on;

	if (!corosync_leaves_crypto_open(cmap) ||
	    cmap_initialize_map(&stats, CMAP_MAP_STATS) != CS_OK)
		return false;
	is_on = corosync_crypto_packets(stats) > 0 &&
		(corosync_lacks_key(cmap, "config.reload_in_progress") ||
		 corosync_crypto_packets_grow(stats));
	(void)cmap_finalize(stats);
	return is_on && corosync_leaves_crypto_open(cmap);
}

#endif
