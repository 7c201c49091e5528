/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_crypt.c: see the header. A text is read and written once on each side, by the cipher, on
 * its way between the core's queue or the link's buffer and the one for the socket.
 *
 * AES-256-GCM takes half of ChaCha20-Poly1305's time for a small frame, but only where the
 * processor has instructions for it; libsodium has no other implementation. It should not encrypt
 * more than 350 GB with one key (libsodium's documentation, "AES256-GCM"), so both ends go on with a
 * new one long before that.
 */
#include "transport_crypt.h"

#include <errno.h>
#include <sodium/crypto_generichash.h>
#include <sodium/utils.h>
#include <stdlib.h>
#include <string.h>
#include "lib/cursor.h"

static_assert(CRYPT_KEY == crypto_aead_aes256gcm_KEYBYTES, "both ciphers have the same keys");
static_assert(CRYPT_NONCE == crypto_aead_aes256gcm_NPUBBYTES, "... and nonces");
static_assert(CRYPT_TAG == crypto_aead_aes256gcm_ABYTES, "... and tags");

static void way_begin(struct crypt_way *w, bool is_aes, const uint8_t key[CRYPT_KEY])
{
	memcpy(w->key, key, CRYPT_KEY);
	if (is_aes)
		crypto_aead_aes256gcm_beforenm(&w->aes, w->key);
}

/* Advances the nonce after each frame, and the key when that is due */
static void way_next(struct crypt_way *w, bool is_aes)
{
	uint8_t key[CRYPT_KEY];
	uint64_t number;

	memcpy(&number, w->nonce, sizeof(number));
	number++;
	memcpy(w->nonce, &number, sizeof(number));
	if (number % (1U << CRYPT_KEY_FRAMES_LOG2) != 0)
		return;
	crypto_generichash(key, sizeof(key), w->key, sizeof(w->key), NULL, 0);
	way_begin(w, is_aes, key);
	sodium_memzero(key, sizeof(key));
}

struct crypt *crypt_new(const uint8_t send[CRYPT_KEY], const uint8_t receive[CRYPT_KEY],
			bool is_aes)
{
	struct crypt *c = malloc(sizeof(*c)); /* most of it is touched only when it is needed */

	if (c == NULL)
		return NULL;
	memset(c, 0, offsetof(struct crypt, out));
	c->is_aes = is_aes;
	way_begin(&c->sealed, is_aes, send);
	way_begin(&c->opened, is_aes, receive);
	return c;
}

void crypt_free(struct crypt *c)
{
	if (c == NULL)
		return;
	sodium_memzero(c, offsetof(struct crypt, out));
	free(c);
}

/* ---- out ---- */

size_t crypt_seal(struct crypt *c, struct slice text)
{
	struct crypt_way *w = &c->sealed;
	size_t len = text.len < CRYPT_TEXT_MAX ? text.len : CRYPT_TEXT_MAX;
	struct writer to = writer_of(c->out, sizeof(c->out));

	writer_u32(&to, (uint32_t)(CRYPT_EXTRA + len));
	if (c->is_aes)
		crypto_aead_aes256gcm_encrypt_afternm(c->out + to.len, NULL, text.p, len, NULL, 0,
						      NULL, w->nonce, &w->aes);
	else
		crypto_aead_chacha20poly1305_ietf_encrypt(c->out + to.len, NULL, text.p, len, NULL,
							  0, NULL, w->nonce, w->key);
	way_next(w, c->is_aes);
	w->start = 0;
	w->end = CRYPT_EXTRA + len;
	return len;
}

struct slice crypt_output(const struct crypt *c)
{
	return slice_of(c->out + c->sealed.start, c->sealed.end - c->sealed.start);
}

void crypt_sent(struct crypt *c, size_t len)
{
	c->sealed.start += len;
}

/* ---- in ---- */

uint8_t *crypt_room(struct crypt *c, size_t *size)
{
	struct crypt_way *w = &c->opened;

	/* What is left is a part of a frame */
	if (w->start > 0) {
		memmove(c->in, c->in + w->start, w->end - w->start);
		w->end -= w->start;
		w->start = 0;
	}
	*size = sizeof(c->in) - w->end;
	return c->in + w->end;
}

void crypt_came(struct crypt *c, size_t len)
{
	c->opened.end += len;
}

int crypt_next(const struct crypt *c, size_t *len)
{
	const struct crypt_way *w = &c->opened;
	struct cursor at = cursor_of(c->in + w->start, w->end - w->start);
	uint32_t frame;

	*len = 0;
	if (cursor_u32(&at, &frame))
		return 0;
	if (frame <= CRYPT_EXTRA || frame > CRYPT_EXTRA + CRYPT_TEXT_MAX)
		return -EBADMSG;
	if (w->end - w->start >= frame)
		*len = frame - CRYPT_EXTRA;
	return 0;
}

int crypt_open(struct crypt *c, uint8_t *text)
{
	struct crypt_way *w = &c->opened;
	const uint8_t *sealed = c->in + w->start + 4;
	size_t len;
	int rc = crypt_next(c, &len);

	if (rc != 0 || len == 0)
		return -EBADMSG;
	if (c->is_aes)
		rc = crypto_aead_aes256gcm_decrypt_afternm(
		    text, NULL, NULL, sealed, len + CRYPT_TAG, NULL, 0, w->nonce, &w->aes);
	else
		rc = crypto_aead_chacha20poly1305_ietf_decrypt(
		    text, NULL, NULL, sealed, len + CRYPT_TAG, NULL, 0, w->nonce, w->key);
	way_next(w, c->is_aes);
	w->start += CRYPT_EXTRA + len;
	return rc == 0 ? 0 : -EBADMSG;
}
