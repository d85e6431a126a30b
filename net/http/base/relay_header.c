/* Encodes and authenticates a relay's introduction. */
#include "net/http/base/relay_header.h"

#include <sodium.h>

#include "core/base/codec.h"

#define LENGTH_SIZE 2u
#define MAC_SIZE    32u

CODEC_TABLE(relay_introduction, relay_introduction, FIELD_STR(client),
	    FIELD_TEXT(names, RELAY_NAMES_MAX));

static void compute_mac(struct bytes body, const struct relay_challenge *challenge,
			const uint8_t key[HTTPS_RELAY_KEY_SIZE], uint8_t mac[MAC_SIZE])
{
	crypto_generichash_state hash;

	crypto_generichash_init(&hash, key, HTTPS_RELAY_KEY_SIZE, MAC_SIZE);
	crypto_generichash_update(&hash, challenge->nonce, sizeof challenge->nonce);
	crypto_generichash_update(&hash, body.data, body.len);
	crypto_generichash_final(&hash, mac, MAC_SIZE);
}

enum err relay_header_encode(const struct relay_introduction *introduction,
			     const struct relay_challenge *challenge,
			     const uint8_t key[HTTPS_RELAY_KEY_SIZE], struct buffer *out)
{
	AUTO_BUFFER body = BUFFER_INIT(RELAY_HEADER_MAX - LENGTH_SIZE - MAC_SIZE);
	const enum err err = codec_encode(relay_introduction_table(), introduction, &body);

	if (err != OK)
		return err;
	const size_t len = LENGTH_SIZE + body.len + MAC_SIZE;
	uint8_t *header = buffer_reserve(out, len);

	if (!header)
		return ERR_FULL;
	put_u16(header, (uint16_t)body.len);
	memcpy(header + LENGTH_SIZE, body.data, body.len);
	compute_mac(buffer_bytes(&body), challenge, key, header + LENGTH_SIZE + body.len);
	out->len += len;
	return OK;
}

size_t relay_header_len(struct bytes start)
{
	if (start.len < LENGTH_SIZE)
		return LENGTH_SIZE;
	const size_t len = LENGTH_SIZE + get_u16(start.data) + MAC_SIZE;

	return len <= RELAY_HEADER_MAX ? len : 0;
}

enum err relay_header_decode(struct bytes header, const struct relay_challenge *challenge,
			     const uint8_t key[HTTPS_RELAY_KEY_SIZE],
			     struct relay_introduction *out)
{
	const struct bytes body = bytes_of(header.data + LENGTH_SIZE, get_u16(header.data));
	uint8_t mac[MAC_SIZE];

	/* UPGRADE_FROM(0.6.0): its node starts this helper after an upgrade, and sends it no key. */
	if (sodium_is_zero(key, HTTPS_RELAY_KEY_SIZE))
		return ERR_AUTH;
	compute_mac(body, challenge, key, mac);
	if (sodium_memcmp(mac, body.data + body.len, MAC_SIZE) != 0)
		return ERR_AUTH;
	return codec_decode_new(relay_introduction_table(), body, out, sizeof *out);
}
