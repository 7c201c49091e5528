/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_crypt.h: what an encrypted connection carries after the handshake. Bytes and keys only,
 * no sockets.
 *
 * Each direction is a stream of frames: a u32 length (of the whole frame) and the
 * ciphertext with its tag. The nonce is the frame's number, so a frame that is changed, left out,
 * repeated or exchanged is noticed. Frames are independent of packets: a frame holds all that was waiting, or part of a
 * large packet.
 */
#ifndef COTDB_TRANSPORT_CRYPT_H
#define COTDB_TRANSPORT_CRYPT_H

#include <sodium/crypto_aead_aes256gcm.h>
#include <sodium/crypto_aead_chacha20poly1305.h>
#include "lib/slice.h"

enum {
	CRYPT_KEY = crypto_aead_chacha20poly1305_ietf_KEYBYTES,
	CRYPT_NONCE = crypto_aead_chacha20poly1305_ietf_NPUBBYTES,
	CRYPT_TAG = crypto_aead_chacha20poly1305_ietf_ABYTES,
	CRYPT_EXTRA = 4 + CRYPT_TAG, /* of each frame */
	CRYPT_TEXT_MAX = 64 * 1024,  /* in one frame */
	CRYPT_KEY_FRAMES_LOG2 = 20,  /* frames per key, as a power of 2 */
	CRYPT_READ = 4 * CRYPT_TEXT_MAX,
};

/* One direction */
struct crypt_way {
	crypto_aead_aes256gcm_state aes; /* the expanded key */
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

/* Encrypts as much of text as fits, once all earlier output is sent; returns how many bytes */
size_t crypt_seal(struct crypt *c, struct slice text);
/* The bytes to send */
struct slice crypt_output(const struct crypt *c);
void crypt_sent(struct crypt *c, size_t len);

/* The buffer for incoming bytes, and then how many were received. It has space once all complete frames are
 * decrypted. */
uint8_t *crypt_room(struct crypt *c, size_t *size);
void crypt_came(struct crypt *c, size_t len);
/* Sets *len to the length of the next frame's text, or to 0 if that frame is incomplete. 0 or -EBADMSG */
int crypt_next(const struct crypt *c, size_t *len);
/* Decrypts that frame; 0 or -EBADMSG */
int crypt_open(struct crypt *c, uint8_t *text);

#endif
