/* How a former scheduler introduces a client to a scheduler, before TLS starts.
 *
 *     relay                                          scheduler
 *     RELAY_GREETING                           ->
 *                                              <-    RELAY_GREETING, nonce 16
 *     length 2, relay_introduction, MAC 32     ->
 *
 * The MAC covers the nonce, so a recorded introduction is useless. A relay accepts only connections
 * that begin with TLS, so none is relayed twice. */
#pragma once

#include "core/base/addr.h"
#include "core/proto/https_relay.h"

/* No TLS record, PROXY header or HTTP request begins with it. */
#define RELAY_GREETING   0xf7u

#define RELAY_NONCE_SIZE 16u
/* Fits public_names, and the addresses that a certificate takes from the interfaces. */
#define RELAY_NAMES_MAX  (12u << 10)
#define RELAY_HEADER_MAX (RELAY_NAMES_MAX + 256u)

struct relay_challenge {
	uint8_t greeting;
	uint8_t nonce[RELAY_NONCE_SIZE];
};

struct relay_introduction {
	char client[ADDR_TEXT_LEN]; /* its IP address */
	struct bytes names;         /* comma-separated: those of the relay's former certificate */
};

MUST_USE enum err relay_header_encode(const struct relay_introduction *introduction,
				      const struct relay_challenge *challenge,
				      const uint8_t key[HTTPS_RELAY_KEY_SIZE], struct buffer *out);
/* Like proxy_header_len(). */
size_t relay_header_len(struct bytes start);
/* `header` must be complete, and `out` borrows from it. ERR_AUTH if the MAC is wrong. */
MUST_USE enum err relay_header_decode(struct bytes header, const struct relay_challenge *challenge,
				      const uint8_t key[HTTPS_RELAY_KEY_SIZE],
				      struct relay_introduction *out);
