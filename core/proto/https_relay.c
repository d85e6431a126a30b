/* The relay key and the codec of its file. */
#include "core/proto/https_relay.h"

#include <sodium.h>

#include "core/base/codec.h"

void https_relay_key_derive(const uint8_t ca_secret[32], uint8_t key[HTTPS_RELAY_KEY_SIZE])
{
	crypto_kdf_derive_from_key(key, HTTPS_RELAY_KEY_SIZE, 1, "httpsrly", ca_secret);
}

uint64_t https_relay_key_id(const uint8_t key[HTTPS_RELAY_KEY_SIZE])
{
	uint8_t id[crypto_kdf_BYTES_MIN];

	crypto_kdf_derive_from_key(id, sizeof(id), 1, "relay-id", key);
	return get_u64(id) | 1;
}

CODEC(https_relay_record, FIELD_U32_IN(port, 1, UINT16_MAX), FIELD_FIXED(key));
