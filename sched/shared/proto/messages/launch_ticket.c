/* Signing and verification of launch tickets. */
#include "sched/shared/proto/messages/launch_ticket.h"

#include <sodium.h>

#include "core/base/codec.h"
#include "core/base/must.h"

#define CONTEXT     "witan-launch-ticket-1"
#define CONTEXT_LEN (sizeof(CONTEXT) - 1)

CODEC_TABLE(launch_ticket, launch_ticket,
	    FIELD_ID(node),
	    FIELD_FIXED(machine_boot),
	    FIELD_U64(issued_s),
	    FIELD_U64(expires_s),
	    FIELD_STR(account),
	    FIELD_BOOL(admin),
	    FIELD_FIXED(digest));

struct signed_text {
	uint8_t data[CONTEXT_LEN + LAUNCH_TICKET_MAX];
	size_t len;
};

static struct signed_text signed_text(struct bytes fields)
{
	struct signed_text text = {.data = CONTEXT, .len = CONTEXT_LEN + fields.len};

	must(fields.len <= LAUNCH_TICKET_MAX);
	memcpy(text.data + CONTEXT_LEN, fields.data, fields.len);
	return text;
}

void launch_digest(struct bytes description, uint8_t out[LAUNCH_DIGEST_SIZE])
{
	crypto_generichash(out, LAUNCH_DIGEST_SIZE, description.data, description.len, NULL, 0);
}

enum err launch_ticket_sign(const struct launch_ticket *ticket, const uint8_t ca_secret[32],
			    const uint8_t ca_key[32], struct buffer *out)
{
	uint8_t secret_key[crypto_sign_SECRETKEYBYTES], signature[crypto_sign_BYTES];
	const size_t start = out->len;
	const enum err err = codec_encode(launch_ticket_table(), ticket, out);

	if (err != OK)
		return err;
	const struct signed_text text = signed_text(bytes_of(out->data + start, out->len - start));

	/* libsodium's layout. Deriving the pair from the seed would double the cost. */
	memcpy(secret_key, ca_secret, crypto_sign_SEEDBYTES);
	memcpy(secret_key + crypto_sign_SEEDBYTES, ca_key, crypto_sign_PUBLICKEYBYTES);
	crypto_sign_detached(signature, NULL, text.data, text.len, secret_key);
	sodium_memzero(secret_key, sizeof(secret_key));
	return buffer_append(out, bytes_of(signature, sizeof(signature)));
}

enum err launch_ticket_open(struct bytes encoded, const uint8_t ca_key[32],
			    struct launch_ticket *out)
{
	if (encoded.len <= crypto_sign_BYTES || encoded.len > LAUNCH_TICKET_MAX)
		return ERR_AUTH;
	const struct bytes fields = bytes_of(encoded.data, encoded.len - crypto_sign_BYTES);
	const struct signed_text text = signed_text(fields);

	if (crypto_sign_verify_detached(fields.data + fields.len, text.data, text.len, ca_key) != 0)
		return ERR_AUTH;
	return codec_decode_new(launch_ticket_table(), fields, out, sizeof(*out));
}
