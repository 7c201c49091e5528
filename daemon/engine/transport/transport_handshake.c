/* SPDX-License-Identifier: GPL-3.0-or-later */
/*
 * transport_handshake.c: see the header. The key of a pair is both engines' keys one after the
 * other, the connector's first: a process outside the group knows neither, and two engines that
 * know a third one's key still need each other's. The role in front keeps one side's proof from
 * being sent back to it as the other's; the nonces keep an old proof from being used again.
 *
 * The keys of an encrypted connection are made of the same, and of what only the two know that have
 * exchanged public keys as nonces: with the engines' keys alone, learned later, a recorded
 * connection cannot be read.
 */
#include "transport_handshake.h"

#include <errno.h>
#include <sodium/crypto_auth_hmacsha256.h>
#include <sodium/crypto_kx.h>
#include <sodium/randombytes.h>
#include <sodium/utils.h>
#include <string.h>

static_assert(HANDSHAKE_MAC == crypto_auth_hmacsha256_BYTES, "HMAC with SHA-256");
static_assert(HANDSHAKE_NONCE == crypto_kx_PUBLICKEYBYTES, "a nonce is a public key");
static_assert(HANDSHAKE_SECRET == crypto_kx_SECRETKEYBYTES, "X25519");
static_assert(CRYPT_KEY == crypto_kx_SESSIONKEYBYTES, "both ends of the key exchange");
static_assert(CRYPT_KEY == crypto_auth_hmacsha256_BYTES, "a key is an HMAC");

/* What an HMAC is for, so that none is taken for another */
static const char handshake_proof_label[] = "cotdb peer proof 1";
static const char handshake_key_label[] = "cotdb peer key 1";

int handshake_hello_decode(struct slice frame, struct handshake_hello *h)
{
	struct cursor c = cursor_of(frame.p, frame.len);
	uint32_t len, magic, version;
	struct slice nonce;

	if (cursor_u32(&c, &len) || cursor_u32(&c, &magic) || cursor_u32(&c, &version) ||
	    cursor_u32(&c, &h->pnn) || cursor_u32(&c, &h->to_pnn) || cursor_u64(&c, &h->boot_id) ||
	    cursor_bytes(&c, HANDSHAKE_NONCE, &nonce) || cursor_u32(&c, &h->flags) ||
	    cursor_end(&c) || len != frame.len || magic != HANDSHAKE_MAGIC ||
	    version != HANDSHAKE_VERSION)
		return -EBADMSG;
	memcpy(h->nonce, nonce.p, HANDSHAKE_NONCE);
	return 0;
}

int handshake_proof_decode(struct slice frame, struct slice *mac)
{
	struct cursor c = cursor_of(frame.p, frame.len);
	uint32_t len;

	if (cursor_u32(&c, &len) || cursor_bytes(&c, HANDSHAKE_MAC, mac) || cursor_end(&c) ||
	    len != frame.len)
		return -EBADMSG;
	return 0;
}

int handshake_received_decode(struct slice frame, uint64_t *received)
{
	struct cursor c = cursor_of(frame.p, frame.len);
	uint32_t len;

	if (cursor_u32(&c, &len) || cursor_u64(&c, received) || cursor_end(&c) || len != frame.len)
		return -EBADMSG;
	return 0;
}

static void handshake_hello_body(struct writer *w, const struct handshake_hello *h)
{
	writer_u32(w, HANDSHAKE_MAGIC);
	writer_u32(w, HANDSHAKE_VERSION);
	writer_u32(w, h->pnn);
	writer_u32(w, h->to_pnn);
	writer_u64(w, h->boot_id);
	writer_bytes(w, h->nonce, HANDSHAKE_NONCE);
	writer_u32(w, h->flags);
}

void handshake_hello_encode(struct writer *w, const struct handshake_hello *h)
{
	writer_u32(w, HANDSHAKE_HELLO_LEN);
	handshake_hello_body(w, h);
}

void handshake_proof_encode(struct writer *w, const uint8_t mac[HANDSHAKE_MAC])
{
	writer_u32(w, HANDSHAKE_PROOF_LEN);
	writer_bytes(w, mac, HANDSHAKE_MAC);
}

void handshake_received_encode(struct writer *w, uint64_t received)
{
	writer_u32(w, HANDSHAKE_RECEIVED_LEN);
	writer_u64(w, received);
}

/* Of a label, a role, both HELLOs and something more */
static int handshake_hmac(const uint8_t connector_key[CORE_KEY_SIZE],
			  const uint8_t acceptor_key[CORE_KEY_SIZE], const char *label,
			  enum handshake_role role, const struct handshake_hello *connector,
			  const struct handshake_hello *acceptor, struct slice more,
			  uint8_t mac[HANDSHAKE_MAC])
{
	uint8_t key[2 * CORE_KEY_SIZE];
	uint8_t text[sizeof(handshake_proof_label) + 1 + 2 * HANDSHAKE_HELLO_LEN];
	struct writer w = writer_of(text, sizeof(text));
	crypto_auth_hmacsha256_state state;

	writer_bytes(&w, label, strlen(label) + 1);
	writer_u8(&w, (uint8_t)role);
	handshake_hello_body(&w, connector);
	handshake_hello_body(&w, acceptor);
	memcpy(key, connector_key, CORE_KEY_SIZE);
	memcpy(key + CORE_KEY_SIZE, acceptor_key, CORE_KEY_SIZE);
	crypto_auth_hmacsha256_init(&state, key, sizeof(key));
	crypto_auth_hmacsha256_update(&state, text, w.len);
	crypto_auth_hmacsha256_update(&state, more.p, more.len);
	crypto_auth_hmacsha256_final(&state, mac);
	sodium_memzero(key, sizeof(key));
	sodium_memzero(&state, sizeof(state));
	return w.failed ? -EIO : 0;
}

int handshake_mac(const uint8_t connector_key[CORE_KEY_SIZE],
		  const uint8_t acceptor_key[CORE_KEY_SIZE], enum handshake_role prover,
		  const struct handshake_hello *connector, const struct handshake_hello *acceptor,
		  uint8_t mac[HANDSHAKE_MAC])
{
	return handshake_hmac(connector_key, acceptor_key, handshake_proof_label, prover, connector,
			      acceptor, slice_of("", 0), mac);
}

bool handshake_mac_equal(const uint8_t mac[HANDSHAKE_MAC], struct slice other)
{
	return other.len == HANDSHAKE_MAC && sodium_memcmp(mac, other.p, HANDSHAKE_MAC) == 0;
}

void handshake_nonce(struct handshake_hello *h, uint8_t secret[HANDSHAKE_SECRET])
{
	crypto_kx_keypair(h->nonce, secret);
}

int handshake_keys(const uint8_t connector_key[CORE_KEY_SIZE],
		   const uint8_t acceptor_key[CORE_KEY_SIZE], enum handshake_role own,
		   const struct handshake_hello *connector, const struct handshake_hello *acceptor,
		   const uint8_t secret[HANDSHAKE_SECRET], uint8_t send[CRYPT_KEY],
		   uint8_t receive[CRYPT_KEY])
{
	bool is_connector = own == HANDSHAKE_CONNECTOR;
	enum handshake_role other = is_connector ? HANDSHAKE_ACCEPTOR : HANDSHAKE_CONNECTOR;
	uint8_t tx[CRYPT_KEY], rx[CRYPT_KEY];
	int rc =
	    is_connector
		? crypto_kx_client_session_keys(rx, tx, connector->nonce, secret, acceptor->nonce)
		: crypto_kx_server_session_keys(rx, tx, acceptor->nonce, secret, connector->nonce);

	if (rc == 0)
		rc = handshake_hmac(connector_key, acceptor_key, handshake_key_label, own,
				    connector, acceptor, slice_of(tx, sizeof(tx)), send);
	if (rc == 0)
		rc = handshake_hmac(connector_key, acceptor_key, handshake_key_label, other,
				    connector, acceptor, slice_of(rx, sizeof(rx)), receive);
	sodium_memzero(tx, sizeof(tx));
	sodium_memzero(rx, sizeof(rx));
	return rc == 0 ? 0 : -EIO;
}
