/* What a former scheduler keeps in order to relay HTTPS: its port, and the relay key.
 *
 * The key derives from the secret behind the HTTPS CA, but does not reveal it. So only a node that
 * has been a scheduler can tell one who a client is, and it cannot issue certificates with the key. */
#pragma once

#include "core/proto/https_status.h"

/* In the data directory. A scheduler writes it once it serves HTTPS. */
#define HTTPS_RELAY_FILE     "https-relay"
#define HTTPS_RELAY_FILE_MAX 256u

struct https_relay_record {
	uint32_t port;
	uint8_t key[HTTPS_RELAY_KEY_SIZE]; /* secret */
};

void https_relay_key_derive(const uint8_t ca_secret[32], uint8_t key[HTTPS_RELAY_KEY_SIZE]);
/* Not secret, and never 0. */
uint64_t https_relay_key_id(const uint8_t key[HTTPS_RELAY_KEY_SIZE]);

MUST_USE enum err https_relay_record_encode(const struct https_relay_record *record,
					    struct buffer *out);
MUST_USE enum err https_relay_record_decode(struct bytes body, struct https_relay_record *out);
