/* Node keys, cluster keyrings and their file formats. */
#include "core/proto/identity.h"

#include <assert.h>
#include <sodium.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/must.h"
#include "core/base/pack.h"

#define SECRET_LEN      32u
#define HEX_LEN         (2 * SECRET_LEN)

#define IDENTITY_HEADER "witan-node-key 1"
#define KEYRING_HEADER  "witan-keyring 1"

static_assert(crypto_sign_SEEDBYTES == SECRET_LEN, "a node key's file holds the seed");
static_assert(crypto_sign_PUBLICKEYBYTES == 32, "must match identity.h");
static_assert(crypto_sign_SECRETKEYBYTES == 64, "must match identity.h");
static_assert(crypto_sign_BYTES == 64, "must match identity.h");

/* --- Key file syntax --- */

/* Consume the next line of `file`, without its newline. Returns false if no complete line is
 * left. */
static bool next_line(struct bytes *file, struct bytes *line)
{
	if (file->len == 0 || !memchr(file->data, '\n', file->len))
		return false;
	*line = bytes_split(*file, '\n', file);
	return true;
}

static enum err hex_decode(struct bytes text, uint8_t out[SECRET_LEN])
{
	size_t len = 0;

	if (text.len != HEX_LEN)
		return ERR_MALFORMED;
	if (sodium_hex2bin(out, SECRET_LEN, (const char *)text.data, text.len, NULL, &len, NULL) !=
	    0)
		return ERR_MALFORMED;
	return len == SECRET_LEN ? OK : ERR_MALFORMED;
}

/* Append one line: `prefix`, then the secret in hex. */
static void secret_encode(struct pack *p, struct bytes prefix, const uint8_t secret[SECRET_LEN])
{
	char hex[HEX_LEN + 1];

	sodium_bin2hex(hex, sizeof(hex), secret, SECRET_LEN);
	hex[HEX_LEN] = '\n';
	pack_raw(p, prefix);
	pack_raw(p, bytes_of(hex, sizeof(hex)));
	sodium_memzero(hex, sizeof(hex));
}

/* --- Node identity --- */

void identity_from_seed(struct identity *identity, const uint8_t seed[32])
{
	int rc = crypto_sign_seed_keypair(identity->public_key, identity->secret_key, seed);

	must(rc == 0);
	identity->id = id_from_key(identity->public_key);
	must(!id_is_none(identity->id));
}

enum err identity_decode(struct bytes file, struct identity *identity)
{
	uint8_t seed[SECRET_LEN];
	struct bytes line;

	if (!next_line(&file, &line) || !bytes_equal(line, BYTES(IDENTITY_HEADER)))
		return ERR_MALFORMED;
	if (!next_line(&file, &line) || file.len != 0)
		return ERR_MALFORMED;

	enum err err = hex_decode(line, seed);
	if (err == OK)
		identity_from_seed(identity, seed);
	sodium_memzero(seed, sizeof(seed));
	return err;
}

enum err identity_encode(const uint8_t seed[32], struct buffer *out)
{
	struct pack p = pack_to(out);

	secret_encode(&p, BYTES(IDENTITY_HEADER "\n"), seed);
	return pack_end(&p);
}

void identity_wipe(struct identity *identity)
{
	sodium_memzero(identity, sizeof(*identity));
}

void identity_sign(const struct identity *identity, struct bytes text, uint8_t signature[64])
{
	int rc = crypto_sign_detached(signature, NULL, text.data, text.len, identity->secret_key);

	must(rc == 0);
}

bool identity_verify(const uint8_t public_key[32], struct bytes text, const uint8_t signature[64])
{
	return crypto_sign_verify_detached(signature, text.data, text.len, public_key) == 0;
}

/* --- Cluster keyring --- */

/* The first `len` bytes of BLAKE2b-256 of `text`. `key` may be NULL. */
static void hash(uint8_t *out, size_t len, struct bytes text, const uint8_t *key)
{
	uint8_t full[32];
	int rc = crypto_generichash(full, sizeof(full), text.data, text.len, key,
				    key == NULL ? 0 : SECRET_LEN);

	must(rc == 0);
	must(len <= sizeof(full));
	memcpy(out, full, len);
	sodium_memzero(full, sizeof(full));
}

bool keyring_is_valid_cluster_id(const char *cluster)
{
	size_t len = strnlen(cluster, CLUSTER_ID_MAX_LEN + 1);

	if (len == 0 || len > CLUSTER_ID_MAX_LEN || cluster[0] == '.')
		return false;
	for (size_t i = 0; i < len; i++) {
		unsigned char c = (unsigned char)cluster[i];

		if (c < 0x20 || c == 0x7f || c == '/')
			return false;
	}
	return true;
}

struct cluster_key cluster_key_from_secret(const uint8_t secret[32])
{
	struct cluster_key key;
	uint8_t id[4];

	memcpy(key.secret, secret, SECRET_LEN);
	hash(id, sizeof(id), BYTES("witan-key-id-1"), secret);
	key.id = get_u32(id);
	return key;
}

static void derive_store_key(struct keyring *ring)
{
	must(ring->count > 0);

	hash(ring->store_key, sizeof(ring->store_key), BYTES("witan-store-key-1"),
	     ring->keys[ring->count - 1].secret);
}

static enum err set_cluster_id(struct keyring *ring, struct bytes name)
{
	if (name.len > CLUSTER_ID_MAX_LEN || memchr(name.data, '\0', name.len) != NULL)
		return ERR_MALFORMED;
	memset(ring->cluster, 0, sizeof(ring->cluster));
	memcpy(ring->cluster, name.data, name.len);
	return keyring_is_valid_cluster_id(ring->cluster) ? OK : ERR_MALFORMED;
}

static enum err add_key(struct keyring *ring, struct bytes hex)
{
	uint8_t secret[SECRET_LEN];
	enum err err = hex_decode(hex, secret);

	if (err == OK && ring->count == KEYRING_KEYS_MAX)
		err = ERR_FULL;
	if (err == OK) {
		struct cluster_key key = cluster_key_from_secret(secret);

		if (keyring_find(ring, key.id) != NULL)
			err = ERR_EXISTS;
		else
			ring->keys[ring->count++] = key;
		sodium_memzero(&key, sizeof(key));
	}
	sodium_memzero(secret, sizeof(secret));
	return err;
}

/* Decode the lines after the cluster id: the keys, then an optional store key. */
static enum err keys_decode(struct bytes file, struct keyring *ring)
{
	struct bytes line;
	bool has_store_key = false;

	while (file.len > 0) {
		enum err err = ERR_MALFORMED;

		if (has_store_key || !next_line(&file, &line))
			return ERR_MALFORMED;
		if (bytes_strip_prefix(&line, BYTES("key ")))
			err = add_key(ring, line);
		else if (bytes_strip_prefix(&line, BYTES("store "))) {
			err = hex_decode(line, ring->store_key);
			has_store_key = true;
		}
		if (err != OK)
			return err;
	}
	if (ring->count == 0)
		return ERR_MALFORMED;
	if (!has_store_key)
		derive_store_key(ring);
	return OK;
}

enum err keyring_decode(struct bytes file, struct keyring *ring)
{
	struct keyring result = {.count = 0};
	struct bytes line;
	enum err err = ERR_MALFORMED;

	if (!next_line(&file, &line) || !bytes_equal(line, BYTES(KEYRING_HEADER)))
		return ERR_MALFORMED;
	if (!next_line(&file, &line) || !bytes_strip_prefix(&line, BYTES("cluster ")))
		return ERR_MALFORMED;
	err = set_cluster_id(&result, line);
	if (err == OK)
		err = keys_decode(file, &result);
	if (err == OK)
		*ring = result;
	keyring_wipe(&result);
	return err;
}

enum err keyring_encode(const struct keyring *ring, struct buffer *out)
{
	must(keyring_is_valid_cluster_id(ring->cluster));
	must(ring->count > 0);
	must(ring->count <= KEYRING_KEYS_MAX);
	struct pack p = pack_to(out);
	pack_raw(&p, BYTES(KEYRING_HEADER "\ncluster "));
	pack_raw(&p, bytes_str(ring->cluster));
	pack_raw(&p, BYTES("\n"));
	for (uint32_t i = 0; i < ring->count; i++)
		secret_encode(&p, BYTES("key "), ring->keys[i].secret);
	secret_encode(&p, BYTES("store "), ring->store_key);
	return pack_end(&p);
}

enum err keyring_init(struct keyring *ring, const char *cluster, const uint8_t secret[32])
{
	if (!keyring_is_valid_cluster_id(cluster))
		return ERR_MALFORMED;

	struct keyring result = {.keys = {cluster_key_from_secret(secret)}, .count = 1};

	must_ok(set_cluster_id(&result, bytes_str(cluster)));
	derive_store_key(&result);
	*ring = result;
	keyring_wipe(&result);
	return OK;
}

const struct cluster_key *keyring_find(const struct keyring *ring, uint32_t id)
{
	must(ring->count <= KEYRING_KEYS_MAX);

	for (uint32_t i = 0; i < ring->count; i++)
		if (ring->keys[i].id == id)
			return &ring->keys[i];
	return NULL;
}

bool keyring_has_store_key(const struct keyring *ring)
{
	return !sodium_is_zero(ring->store_key, sizeof(ring->store_key));
}

const uint8_t *keyring_store_key_at(const struct keyring *ring, uint32_t index)
{
	if (!keyring_has_store_key(ring) || index > ring->other_store_key_count)
		return NULL;
	return index == 0 ? ring->store_key : ring->other_store_keys[index - 1];
}

void keyring_wipe(struct keyring *ring)
{
	sodium_memzero(ring, sizeof(*ring));
}

uint32_t keyring_cluster_tag(const char *cluster)
{
	uint8_t tag[4];

	hash(tag, sizeof(tag), bytes_str(cluster), NULL);
	return get_u32(tag);
}
