/* SPDX-License-Identifier: GPL-3.0-or-later */
/* corosync_crypto.h: whether corosync encrypts, by its configuration as cmap has it */
#ifndef COTDB_COROSYNC_CRYPTO_H
#define COTDB_COROSYNC_CRYPTO_H

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <corosync/cmap.h>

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

#endif
