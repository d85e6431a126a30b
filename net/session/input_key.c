/* Key agreement and Poly1305 tags for a session's input. */
#include "net/session/input_key.h"

#include <sodium.h>

void input_key_init(struct input_key *key)
{
	*key = (struct input_key){0};
	crypto_box_keypair(key->public_key, key->secret_key);
}

void input_key_agree(struct input_key *key, struct bytes peer_key)
{
	key->agreed = peer_key.len == SESSION_KEY_SIZE &&
		      crypto_box_beforenm(key->shared, peer_key.data, key->secret_key) == 0;
}

void input_key_tag(const struct input_key *key, const struct session_segment *segment,
		   uint8_t tag[INPUT_TAG_SIZE])
{
	uint8_t one_time_key[crypto_onetimeauth_KEYBYTES];

	crypto_kdf_derive_from_key(one_time_key, sizeof(one_time_key), segment->sequence,
				   "sessions", key->shared);
	crypto_onetimeauth(tag, segment->data.data, segment->data.len, one_time_key);
}

/* A session closes once, so the tag can be a constant. */
void input_key_tag_close(const struct input_key *key, uint8_t tag[INPUT_TAG_SIZE])
{
	crypto_kdf_derive_from_key(tag, INPUT_TAG_SIZE, 0, "closing.", key->shared);
}

bool input_key_verify_close(const struct input_key *key, struct bytes tag)
{
	uint8_t expected[INPUT_TAG_SIZE];

	if (!key->agreed || tag.len != sizeof(expected))
		return false;
	input_key_tag_close(key, expected);
	return crypto_verify_16(expected, tag.data) == 0;
}

bool input_key_verify(struct input_key *key, struct id id, const struct session_request *request)
{
	const struct session_segment *segment = &request->segment;
	uint8_t tag[INPUT_TAG_SIZE];

	if (segment->data.len == 0)
		return true;
	if (!key->agreed && id_equal(session_id_of(request->key), id))
		input_key_agree(key, bytes_of(request->key, sizeof(request->key)));
	if (!key->agreed || segment->auth.len != sizeof(tag))
		return false;
	input_key_tag(key, segment, tag);
	return crypto_verify_16(tag, segment->auth.data) == 0;
}
