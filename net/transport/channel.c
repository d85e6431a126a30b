/* Handshake and record layer of an authenticated connection. */
#include "net/transport/channel.h"

#include <assert.h>
#include <sodium.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/proto/credentials.h"
#include "core/proto/node_info.h"

/* Cleartext header of the first record. */
#define STREAM_VERSION       1u
#define CLUSTER_TAG_OFFSET   1u
#define KEY_ID_OFFSET        5u
#define CLEAR_HEADER_LEN     9u

#define RECORD_HEADER_LEN    2u
#define RECORD_PLAINTEXT_MAX (NOISE_MESSAGE_MAX - NOISE_TAG_LEN)
#define RETAINED_CAPACITY    (4u << 10) /* A record buffer larger than this is freed after use. */

static const char prologue_prefix[] = "witan stream";

struct handshake {
	struct noise noise;
	struct hello local_hello;
	uint8_t ephemeral[32];
};

static_assert(CHANNEL_HANDSHAKE_MAX <= NOISE_MESSAGE_MAX, "a handshake message is a Noise message");
static_assert(CHANNEL_HANDSHAKE_MAX >= CERTIFICATE_MAX + CLUSTER_ID_MAX_LEN + 512,
	      "a hello fits its record");

/* --- setup and teardown --- */

enum err channel_self_init(struct channel_self *s, const struct identity *identity,
			   const struct keyring *keyring)
{
	*s = (struct channel_self){.identity = identity,
				   .keyring = keyring,
				   .version_min = CHANNEL_VERSION_MIN,
				   .version_max = CHANNEL_VERSION_MAX};
	if (crypto_sign_ed25519_pk_to_curve25519(s->keys.public_key, identity->public_key) ||
	    crypto_sign_ed25519_sk_to_curve25519(s->keys.secret, identity->secret_key))
		return ERR_WRONG_KEY;
	return OK;
}

void channel_self_fini(struct channel_self *s)
{
	sodium_memzero(s, sizeof(*s));
}

static void free_handshake(struct channel *c)
{
	if (c->handshake != NULL)
		sodium_memzero(c->handshake, sizeof(*c->handshake));
	free(c->handshake);
	c->handshake = NULL;
}

void channel_fini(struct channel *c)
{
	free_handshake(c);
	frame_reader_fini(&c->reader);
	buffer_fini(&c->record);
	sodium_memzero(c, sizeof(*c));
}

static void init_channel(struct channel *c, const struct channel_self *self)
{
	*c = (struct channel){.self = self};
	frame_reader_init(&c->reader);
	buffer_init(&c->record, RECORD_HEADER_LEN + NOISE_MESSAGE_MAX);
}

static void init_handshake(struct channel *c, const struct channel_self *self,
			   const struct hello *local_hello, const uint8_t ephemeral[32])
{
	init_channel(c, self);
	c->handshake = must_calloc(1, sizeof(*c->handshake));

	struct hello *hello = &c->handshake->local_hello;
	*hello = *local_hello;
	memcpy(hello->key, self->identity->public_key, sizeof(hello->key));
	memcpy(hello->cluster, self->keyring->cluster, sizeof(hello->cluster));
	if (trust_has_ca(self->trust))
		hello->certificate = self->trust->certificate;
	hello->version_min = self->version_min;
	hello->version_max = self->version_max;
	memcpy(c->handshake->ephemeral, ephemeral, sizeof(c->handshake->ephemeral));
}

void channel_init_local(struct channel *c)
{
	init_channel(c, NULL);
	c->unencrypted = true;
	c->state = CHANNEL_OPEN;
}

static enum channel_result fail(struct channel *c, enum err err)
{
	must(err != OK);
	must(c->state != CHANNEL_FAILED);

	c->state = CHANNEL_FAILED;
	c->err = err;
	free_handshake(c);
	return CHANNEL_GOT_ERROR;
}

/* --- records --- */

/* Buffer one record. Returns OK once it is complete, or ERR_TRUNCATED if `in` ran out first. */
static enum err read_record(struct channel *c, struct bytes *in, size_t max)
{
	enum err err = buffer_fill(&c->record, in, RECORD_HEADER_LEN);

	if (err)
		return err;
	size_t len = get_u16(c->record.data);
	if (len > max)
		return ERR_TOO_BIG;
	return buffer_fill(&c->record, in, RECORD_HEADER_LEN + len);
}

static struct bytes record_body(const struct channel *c)
{
	must(c->record.len >= RECORD_HEADER_LEN);

	return bytes_of(c->record.data + RECORD_HEADER_LEN, c->record.len - RECORD_HEADER_LEN);
}

static void record_reset(struct channel *c)
{
	if (c->record.capacity > RETAINED_CAPACITY)
		buffer_fini(&c->record);
	else
		buffer_clear(&c->record);
}

/* --- handshake --- */

static void start_noise(struct channel *c, bool initiator,
			const uint8_t clear_header[CLEAR_HEADER_LEN], const struct cluster_key *key)
{
	uint8_t prologue[sizeof(prologue_prefix) - 1 + CLEAR_HEADER_LEN + CLUSTER_ID_MAX_LEN];
	size_t cluster_len = strlen(c->self->keyring->cluster);
	uint8_t *pos = prologue;

	must(cluster_len <= CLUSTER_ID_MAX_LEN);

	memcpy(pos, prologue_prefix, sizeof(prologue_prefix) - 1);
	pos += sizeof(prologue_prefix) - 1;
	memcpy(pos, clear_header, CLEAR_HEADER_LEN);
	pos += CLEAR_HEADER_LEN;
	memcpy(pos, c->self->keyring->cluster, cluster_len);
	pos += cluster_len;
	noise_init(&c->handshake->noise, initiator, bytes_of(prologue, (size_t)(pos - prologue)),
		   key->secret, &c->self->keys, c->handshake->ephemeral);
}

/* Only the first record has a cleartext header. */
static enum err write_handshake_record(struct channel *c, struct bytes clear_header,
				       struct bytes payload, struct buffer *out)
{
	static const uint8_t blank[RECORD_HEADER_LEN];
	const size_t start = out->len;
	enum err err = buffer_append(out, bytes_of(blank, sizeof(blank)));

	if (!err)
		err = buffer_append(out, clear_header);
	if (!err)
		err = noise_write(&c->handshake->noise, payload, out);
	if (err)
		return err;
	const size_t len = out->len - start - RECORD_HEADER_LEN;

	must(len <= NOISE_MESSAGE_MAX);
	put_u16(out->data + start, (uint16_t)len);
	return OK;
}

static enum err write_hello(struct channel *c, struct buffer *out)
{
	AUTO_BUFFER payload = BUFFER_INIT(CHANNEL_HANDSHAKE_MAX);

	enum err err = hello_encode(&c->handshake->local_hello, &payload);
	if (!err)
		err = write_handshake_record(c, BYTES(""), buffer_bytes(&payload), out);
	return err;
}

static bool is_valid_purpose(const struct channel *c, uint8_t purpose)
{
	return c->enrolment ? purpose == PURPOSE_ENROL
			    : purpose >= PURPOSE_GOSSIP && purpose <= PURPOSE_BULK;
}

/* Expiry is ignored, so that a node can always ask for credentials. */
static bool responder_is_certified(const struct channel *c)
{
	enum trust_verdict verdict =
		trust_check(c->self->trust, &c->peer_hello.certificate, c->peer_hello.key,
			    c->self->enrol_with_workers ? 0 : ROLE_SCHEDULER, false);

	return verdict == TRUST_ACCEPTED || verdict == TRUST_EXPIRED;
}

/* Check the peer's hello against its Noise static key and our cluster, and negotiate the
 * version. */
static enum err check_hello(struct channel *c)
{
	const struct hello *hello = &c->peer_hello;
	uint8_t converted[32];

	if (crypto_sign_ed25519_pk_to_curve25519(converted, hello->key) ||
	    sodium_memcmp(converted, c->handshake->noise.peer_static, sizeof(converted)) != 0)
		return ERR_AUTH;
	if (strcmp(hello->cluster, c->self->keyring->cluster) != 0)
		return ERR_WRONG_CLUSTER;

	if (c->state == CHANNEL_AWAIT_FINAL && !is_valid_purpose(c, hello->purpose))
		return ERR_MALFORMED;
	if (c->state == CHANNEL_AWAIT_RESPONSE && c->enrolment && !responder_is_certified(c))
		return ERR_DENIED;

	c->version = hello->version_max < c->self->version_max ? hello->version_max
							       : c->self->version_max;
	if (c->version < c->self->version_min || c->version < hello->version_min)
		return ERR_VERSION;
	return OK;
}

static enum err read_hello(struct channel *c)
{
	AUTO_BUFFER payload = BUFFER_INIT(CHANNEL_HANDSHAKE_MAX);

	enum err err = noise_read(&c->handshake->noise, record_body(c), &payload);
	if (!err)
		err = hello_decode(buffer_bytes(&payload), &c->peer_hello);
	if (!err)
		err = check_hello(c);
	return err;
}

/* Make this an enrolment channel, if `key_id` asks for one and this node has a certificate. */
static bool accept_enrolment(struct channel *c, uint32_t key_id, struct cluster_key *key)
{
	if (!certificate_is_present(&c->handshake->local_hello.certificate))
		return false;
	trust_enrolment_key(c->self->trust->ca_key, key);
	if (key->id != key_id)
		return false;
	c->enrolment = true;
	frame_reader_init_limit(&c->reader, CREDENTIALS_MAX); /* the peer is not a member */
	return true;
}

/* Read the first record. The peer gets a response only if this proves that it has the key. */
static enum err read_initiation(struct channel *c)
{
	struct bytes body = record_body(c);
	AUTO_BUFFER payload = BUFFER_INIT(CHANNEL_HANDSHAKE_MAX); /* the first payload is ignored */

	if (body.len < 1)
		return ERR_TRUNCATED;
	if (body.data[0] != STREAM_VERSION)
		return ERR_VERSION;
	if (body.len < CLEAR_HEADER_LEN)
		return ERR_TRUNCATED;
	if (get_u32(body.data + CLUSTER_TAG_OFFSET) !=
	    keyring_cluster_tag(c->self->keyring->cluster))
		return ERR_WRONG_CLUSTER;
	const uint32_t key_id = get_u32(body.data + KEY_ID_OFFSET);
	const struct cluster_key *key = keyring_find(c->self->keyring, key_id);
	struct cluster_key enrolment_key;
	if (key == NULL && accept_enrolment(c, key_id, &enrolment_key))
		key = &enrolment_key;
	if (key == NULL)
		return ERR_WRONG_KEY;

	c->used_secondary_key = !c->enrolment && key != c->self->keyring->keys;
	start_noise(c, false, body.data, key);
	return noise_read(&c->handshake->noise,
			  bytes_of(body.data + CLEAR_HEADER_LEN, body.len - CLEAR_HEADER_LEN),
			  &payload);
}

enum err channel_dial(struct channel *c, const struct channel_self *self,
		      const struct hello *local_hello, const uint8_t ephemeral[32],
		      struct buffer *out)
{
	uint8_t clear_header[CLEAR_HEADER_LEN];
	const bool enrolment = local_hello->purpose == PURPOSE_ENROL;
	struct cluster_key enrolment_key = {0};
	const struct cluster_key *key = enrolment ? &enrolment_key : &self->keyring->keys[0];

	if (enrolment ? !trust_has_ca(self->trust) : self->keyring->count == 0) {
		init_channel(c, self);
		return ERR_WRONG_KEY;
	}
	if (enrolment)
		trust_enrolment_key(self->trust->ca_key, &enrolment_key);
	init_handshake(c, self, local_hello, ephemeral);
	c->state = CHANNEL_AWAIT_RESPONSE;
	c->enrolment = enrolment;
	must(is_valid_purpose(c, local_hello->purpose));
	clear_header[0] = STREAM_VERSION;
	put_u32(clear_header + CLUSTER_TAG_OFFSET, keyring_cluster_tag(self->keyring->cluster));
	put_u32(clear_header + KEY_ID_OFFSET, key->id);
	start_noise(c, true, clear_header, key);

	enum err err = write_handshake_record(c, bytes_of(clear_header, sizeof(clear_header)),
					      BYTES(""), out);
	if (err)
		channel_fini(c);
	return err;
}

void channel_accept(struct channel *c, const struct channel_self *self,
		    const struct hello *local_hello, const uint8_t ephemeral[32])
{
	init_handshake(c, self, local_hello, ephemeral);
	c->state = CHANNEL_AWAIT_INITIATION;
	c->handshake->local_hello.purpose = 0;
}

static enum channel_result finish_handshake(struct channel *c)
{
	noise_split(&c->handshake->noise, &c->send_cipher, &c->recv_cipher);
	free_handshake(c);
	c->state = CHANNEL_OPEN;
	return CHANNEL_HANDSHAKE_DONE;
}

static enum channel_result advance_handshake(struct channel *c, struct bytes *in,
					     struct buffer *out)
{
	enum err err = read_record(c, in, CHANNEL_HANDSHAKE_MAX);

	if (err == ERR_TRUNCATED)
		return CHANNEL_NEED_MORE;
	if (err)
		return fail(c, err);

	enum channel_state previous_state = c->state;
	err = previous_state == CHANNEL_AWAIT_INITIATION ? read_initiation(c) : read_hello(c);
	bool version_mismatch = err == ERR_VERSION && previous_state == CHANNEL_AWAIT_RESPONSE;
	if ((!err || version_mismatch) && previous_state != CHANNEL_AWAIT_FINAL) {
		enum err write_err = write_hello(c, out);
		if (write_err)
			err = write_err;
	}
	if (err)
		return fail(c, err);
	record_reset(c);
	if (previous_state != CHANNEL_AWAIT_INITIATION)
		return finish_handshake(c);
	c->state = CHANNEL_AWAIT_FINAL;
	/* The initiator must wait for our response before it sends more. */
	return in->len > 0 ? fail(c, ERR_MALFORMED) : CHANNEL_NEED_MORE;
}

/* --- frames --- */

/* Consume the next record. It is buffered only if `in` has just a part of it. */
static enum err next_ciphertext(struct channel *c, struct bytes *in, struct bytes *ciphertext)
{
	if (c->record.len == 0 && in->len >= RECORD_HEADER_LEN &&
	    in->len - RECORD_HEADER_LEN >= get_u16(in->data)) {
		*ciphertext = bytes_of(in->data + RECORD_HEADER_LEN, get_u16(in->data));
		*in = bytes_of(ciphertext->data + ciphertext->len,
			       in->len - RECORD_HEADER_LEN - ciphertext->len);
		return OK;
	}
	const enum err err = read_record(c, in, NOISE_MESSAGE_MAX);

	if (err == OK)
		*ciphertext = record_body(c);
	return err;
}

/* For a record that has nothing but more of the partial frame. */
static enum err decrypt_into_frame(struct channel *c, struct bytes ciphertext)
{
	const size_t len = ciphertext.len - NOISE_TAG_LEN;
	uint8_t *to = buffer_reserve(&c->reader.buffered, len);

	if (to == NULL)
		return ERR_FULL;
	const enum err err = noise_decrypt(&c->recv_cipher, to, ciphertext, (struct bytes){0});

	if (err == OK)
		c->reader.buffered.len += len;
	return err;
}

/* Sets c->plaintext. A buffered record is decrypted in place. */
static enum err decrypt_into_record(struct channel *c, struct bytes ciphertext)
{
	const size_t len = ciphertext.len - NOISE_TAG_LEN;
	uint8_t *to = c->record.len > 0 ? c->record.data + RECORD_HEADER_LEN
					: buffer_reserve(&c->record, len);

	if (to == NULL)
		return ERR_FULL;
	const enum err err = noise_decrypt(&c->recv_cipher, to, ciphertext, (struct bytes){0});

	if (err == OK)
		c->plaintext = bytes_of(to, len);
	return err;
}

/* Returns ERR_TRUNCATED if `in` runs out first. */
static enum err decrypt_next_record(struct channel *c, struct bytes *in)
{
	struct bytes ciphertext;

	must(c->plaintext.len == 0);

	if (c->record_decrypted)
		record_reset(c);
	c->record_decrypted = false;
	enum err err = next_ciphertext(c, in, &ciphertext);
	if (err)
		return err;
	if (ciphertext.len < NOISE_TAG_LEN)
		return ERR_MALFORMED;
	if (ciphertext.len - NOISE_TAG_LEN <= frame_reader_missing(&c->reader))
		err = decrypt_into_frame(c, ciphertext);
	else
		err = decrypt_into_record(c, ciphertext);
	if (err)
		return err;
	if (c->recv_cipher.bytes_since_rekey >= REKEY_BYTES)
		noise_rekey(&c->recv_cipher);
	c->record_decrypted = true;
	return OK;
}

static enum err next_frame(struct channel *c, struct bytes *in, struct frame *frame)
{
	enum err err;

	if (c->unencrypted)
		return frame_reader_next(&c->reader, in, frame);
	for (;;) {
		err = frame_reader_next(&c->reader, &c->plaintext, frame);
		if (err != ERR_TRUNCATED)
			return err;
		err = decrypt_next_record(c, in);
		if (err)
			return err;
	}
}

enum channel_result channel_receive(struct channel *c, struct bytes *in, struct buffer *out,
				    struct frame *frame)
{
	if (c->state == CHANNEL_FAILED)
		return CHANNEL_GOT_ERROR;
	if (c->state != CHANNEL_OPEN)
		return advance_handshake(c, in, out);

	enum err err = next_frame(c, in, frame);
	if (err == OK)
		return CHANNEL_GOT_FRAME;
	return err == ERR_TRUNCATED ? CHANNEL_NEED_MORE : fail(c, err);
}

/* The length of `len` bytes of plaintext on the wire. */
static size_t wire_len(size_t len)
{
	const size_t record_count = (len + RECORD_PLAINTEXT_MAX - 1) / RECORD_PLAINTEXT_MAX;

	return len + record_count * (RECORD_HEADER_LEN + NOISE_TAG_LEN);
}

/* Append `plaintext` to `out`, which has room for it, as encrypted records. */
static void write_records(struct channel *c, struct bytes plaintext, struct buffer *out)
{
	for (size_t done = 0; done < plaintext.len; done += RECORD_PLAINTEXT_MAX) {
		const size_t len = (size_t)min_u64(plaintext.len - done, RECORD_PLAINTEXT_MAX);
		uint8_t *record = out->data + out->len;

		noise_encrypt(&c->send_cipher, record + RECORD_HEADER_LEN,
			      bytes_of(plaintext.data + done, len), (struct bytes){0});
		put_u16(record, (uint16_t)(len + NOISE_TAG_LEN));
		out->len += wire_len(len);
		if (c->send_cipher.bytes_since_rekey >= REKEY_BYTES)
			noise_rekey(&c->send_cipher);
	}
}

/* Assemble the frame where its record will be, and encrypt it in place. */
static enum err send_in_one_record(struct channel *c, const struct frame *frame, struct buffer *out)
{
	const size_t len = FRAME_HEADER_LEN + frame->body.len;
	uint8_t *record = buffer_reserve(out, wire_len(len));

	if (record == NULL)
		return ERR_FULL;
	uint8_t *plaintext = record + RECORD_HEADER_LEN;

	frame_encode_header(frame, plaintext);
	if (frame->body.len > 0)
		memcpy(plaintext + FRAME_HEADER_LEN, frame->body.data, frame->body.len);
	write_records(c, bytes_of(plaintext, len), out);
	return OK;
}

/* The header gets a record of its own, so that neither side has to copy the body: it is encrypted
 * from where it is, and decrypted to where it belongs. */
static enum err send_in_several_records(struct channel *c, const struct frame *frame,
					struct buffer *out)
{
	uint8_t header[FRAME_HEADER_LEN];

	if (!buffer_reserve(out, wire_len(sizeof(header)) + wire_len(frame->body.len)))
		return ERR_FULL;
	frame_encode_header(frame, header);
	write_records(c, bytes_of(header, sizeof(header)), out);
	write_records(c, frame->body, out);
	return OK;
}

enum err channel_send(struct channel *c, const struct frame *frame, struct buffer *out)
{
	must(c->state == CHANNEL_OPEN);

	if (frame->body.len > FRAME_MAX)
		return ERR_TOO_BIG;
	if (c->unencrypted)
		return frame_encode(frame, out);
	if (FRAME_HEADER_LEN + frame->body.len <= RECORD_PLAINTEXT_MAX)
		return send_in_one_record(c, frame, out);
	return send_in_several_records(c, frame, out);
}

enum err channel_send_encoded(struct channel *c, struct bytes frames, struct buffer *out)
{
	must(c->state == CHANNEL_OPEN);

	if (c->unencrypted)
		return buffer_append(out, frames);
	if (!buffer_reserve(out, wire_len(frames.len)))
		return ERR_FULL;
	write_records(c, frames, out);
	return OK;
}
