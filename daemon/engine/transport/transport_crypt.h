/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_crypt.h: what an encrypted connection carries behind the handshake. Bytes and keys only,
 * no sockets.
 *
 * Each direction is a stream of frames: a u32 length (of the whole frame) and the
 * ciphertext with its tag. The nonce is the frame's number, so a frame that is changed, left out,
 * repeated or exchanged is noticed. Where a frame ends means nothing for packets: one holds all
 * that was waiting, or a part of what is large.
 */
#ifndef COTDB_TRANSPORT_CRYPT_H
#define COTDB_TRANSPORT_CRYPT_H

#include <sodium/crypto_aead_aes256gcm.h>
#include <sodium/crypto_aead_chacha20poly1305.h>
#include <stdbool.h>
#include "lib/slice.h"

enum {
	CRYPT_KEY = crypto_aead_chacha20poly1305_ietf_KEYBYTES,
	CRYPT_NONCE = crypto_aead_chacha20poly1305_ietf_NPUBBYTES,
	CRYPT_TAG = crypto_aead_chacha20poly1305_ietf_ABYTES,
	CRYPT_EXTRA = 4 + CRYPT_TAG, /* of each frame */
	CRYPT_TEXT_MAX = 64 * 1024,  /* in one frame */
	CRYPT_KEY_FRAMES_LOG2 = 20,  /* so many have one key */
	CRYPT_READ = 4 * CRYPT_TEXT_MAX,
};

/* One direction */
struct crypt_way {
	crypto_aead_aes256gcm_state aes; /* what is made of the key */
	uint8_t key[CRYPT_KEY], nonce[CRYPT_NONCE];
	size_t start, end; /* of what is in the buffer */
};

struct crypt {
	bool is_aes;
	struct crypt_way sealed, opened;
	uint8_t out[CRYPT_EXTRA + CRYPT_TEXT_MAX], in[CRYPT_READ];
};

/* Whether this processor has instructions for AES: if both ends have, it is the faster cipher */
static inline bool crypt_has_aes(void)
{
	return crypto_aead_aes256gcm_is_available() != 0;
}

/* The keys are used for nothing else. NULL: no memory */
struct crypt *crypt_new(const uint8_t send[CRYPT_KEY], const uint8_t receive[CRYPT_KEY],
			bool is_aes);
void crypt_free(struct crypt *c);

/* Encrypts what fits of text, once all output was taken: how much */
size_t crypt_seal(struct crypt *c, struct slice text);
/* What is to be sent */
struct slice crypt_output(const struct crypt *c);
void crypt_sent(struct crypt *c, size_t len);

/* Where to put what comes, and then how much has come. There is room when all that is here as a
 * whole was opened. */
uint8_t *crypt_room(struct crypt *c, size_t *size);
void crypt_came(struct crypt *c, size_t len);
/* len: of the text of the next frame, 0 when it is not here as a whole. 0 or -EBADMSG */
int crypt_next(const struct crypt *c, size_t *len);
/* Decrypts that one; 0 or -EBADMSG */
int crypt_open(struct crypt *c, uint8_t *text);

#endif
