/* Writing and parsing of backup files. */
#include "sched/shared/state/backup_file.h"

#include <sodium.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/base/pack.h"

#define MAGIC "witanbak"

enum { VERSION = 1, VERSION_WITH_FILES = 2, VERSION_WITH_HEADS = 3 };
enum { ORIGIN_FIELDS = 5, KEY_LEN = 32, HASH_LEN = 16 };
enum { VERSION_AT = 8, FINGERPRINT_AT = 12, CHECKSUM_AT = 28, HEADER_LEN = 44 };
enum {
	LENGTH_LEN = 4,
	OVERHEAD = BACKUP_NONCE_LEN + crypto_aead_xchacha20poly1305_ietf_ABYTES,
	/* A chunk may end with a page that holds a row as large as a batch. */
	PLAIN_MAX = 2 * BACKUP_CHUNK_BYTES + BATCH_MAX,
};
enum subkey { SUBKEY_FINGERPRINT = 1, SUBKEY_NONCE = 2, SUBKEY_CIPHER = 3, SUBKEY_FILES = 4 };

static void derive(const struct backup_cipher *cipher, enum subkey subkey, uint8_t *out, size_t len)
{
	crypto_kdf_derive_from_key(out, len, subkey, MAGIC, cipher->store_key);
}

void backup_derive_file_key(const struct backup_cipher *cipher, uint8_t out[BACKUP_KEY_LEN])
{
	uint8_t key[KEY_LEN];

	derive(cipher, SUBKEY_FILES, key, sizeof(key));
	crypto_generichash(out, BACKUP_KEY_LEN, cipher->nonce, BACKUP_NONCE_LEN, key, sizeof(key));
	sodium_memzero(key, sizeof(key));
}

/* --- Writing --- */

static uint8_t *extend(struct buffer *out, size_t len)
{
	uint8_t *space = buffer_reserve(out, len);

	must(space);
	out->len += len;
	return space;
}

void backup_write_record(struct backup_cipher *cipher, struct bytes plain, struct buffer *out)
{
	uint8_t *record = extend(out, LENGTH_LEN + OVERHEAD + plain.len);
	uint8_t *nonce = record + LENGTH_LEN, key[KEY_LEN];
	crypto_generichash_state hash;

	put_u32(record, (uint32_t)(OVERHEAD + plain.len));
	derive(cipher, SUBKEY_NONCE, key, sizeof(key));
	crypto_generichash_init(&hash, key, sizeof(key), BACKUP_NONCE_LEN);
	crypto_generichash_update(&hash, cipher->nonce, BACKUP_NONCE_LEN);
	crypto_generichash_update(&hash, plain.data, plain.len);
	crypto_generichash_final(&hash, nonce, BACKUP_NONCE_LEN);
	derive(cipher, SUBKEY_CIPHER, key, sizeof(key));
	crypto_aead_xchacha20poly1305_ietf_encrypt(nonce + BACKUP_NONCE_LEN, NULL, plain.data,
						   plain.len, cipher->nonce, BACKUP_NONCE_LEN, NULL,
						   nonce, key);
	sodium_memzero(key, sizeof(key));
	memcpy(cipher->nonce, nonce, BACKUP_NONCE_LEN);
}

void backup_write_header(struct backup_cipher *cipher, const struct backup_origin *origin,
			 const struct kv *rows, struct buffer *out)
{
	uint8_t *header = extend(out, HEADER_LEN);
	AUTO_BUFFER plain = BUFFER_INIT(PLAIN_MAX);

	memcpy(header, BYTES(MAGIC).data, VERSION_AT);
	put_u32(header + VERSION_AT, origin->has_files ? VERSION_WITH_HEADS : VERSION);
	derive(cipher, SUBKEY_FINGERPRINT, header + FINGERPRINT_AT, HASH_LEN);
	crypto_generichash(header + CHECKSUM_AT, HASH_LEN, header, CHECKSUM_AT, NULL, 0);

	struct pack p = pack_to(&plain);
	/* The header is not authenticated, so a further field confirms that files follow. */
	pack_array(&p, origin->has_files ? ORIGIN_FIELDS + 1 : ORIGIN_FIELDS);
	pack_id(&p, origin->store);
	pack_u64(&p, origin->generation);
	pack_id(&p, origin->generation_id);
	pack_u64(&p, origin->wall_us);
	pack_u64(&p, kv_count(rows));
	if (origin->has_files)
		pack_nil(&p);
	must(pack_err(&p) == OK);
	backup_write_record(cipher, buffer_bytes(&plain), out);
}

static void pack_row(void *context, struct bytes key, struct bytes value)
{
	pack_bin(context, key);
	pack_bin(context, value);
}

void backup_write_rows(struct backup_cipher *cipher, struct kv *rows, struct buffer *out)
{
	AUTO_BUFFER plain = BUFFER_INIT(PLAIN_MAX);
	struct pack p;

	pack_init(&p, &plain);
	while (plain.len < BACKUP_CHUNK_BYTES && kv_pop_page(rows, pack_row, &p))
		must(pack_err(&p) == OK);
	if (plain.len > 0)
		backup_write_record(cipher, buffer_bytes(&plain), out);
}

/* --- Reading --- */

void backup_reader_init(struct backup_reader *r, const uint8_t store_key[32])
{
	*r = (struct backup_reader){.cipher.store_key = store_key, .map = kv_open(STATE_MAX)};
	buffer_init(&r->pending, LENGTH_LEN + OVERHEAD + PLAIN_MAX);
}

void backup_reader_fini(struct backup_reader *r)
{
	kv_close(r->map);
	buffer_fini(&r->pending);
}

bool backup_reader_is_complete(const struct backup_reader *r)
{
	return r->has_origin && r->rows_left == 0 && r->files_ended == r->origin.has_files;
}

static bool matches_fingerprint(const struct backup_cipher *cipher, const uint8_t *header)
{
	uint8_t expected[HASH_LEN];

	derive(cipher, SUBKEY_FINGERPRINT, expected, HASH_LEN);
	return memcmp(header + FINGERPRINT_AT, expected, HASH_LEN) == 0;
}

static enum err read_header(struct backup_reader *r)
{
	const uint8_t *header = r->pending.data;
	uint8_t expected[HASH_LEN];

	if (memcmp(header, MAGIC, VERSION_AT) != 0)
		return ERR_MALFORMED;
	crypto_generichash(expected, HASH_LEN, header, CHECKSUM_AT, NULL, 0);
	if (memcmp(header + CHECKSUM_AT, expected, HASH_LEN) != 0)
		return ERR_CORRUPT;
	const uint32_t version = get_u32(header + VERSION_AT);

	r->origin.has_files = version == VERSION_WITH_FILES || version == VERSION_WITH_HEADS;
	if (!r->origin.has_files && version != VERSION)
		return ERR_VERSION;
	if (r->fallback_key && !matches_fingerprint(&r->cipher, header))
		r->cipher.store_key = r->fallback_key;
	if (!matches_fingerprint(&r->cipher, header))
		return ERR_WRONG_KEY;
	r->has_header = true;
	return OK;
}

static enum err read_origin(struct backup_reader *r, struct unpack *u)
{
	uint32_t fields = unpack_array(u, ORIGIN_FIELDS);

	r->origin.store = unpack_id(u);
	r->origin.generation = unpack_u64(u);
	r->origin.generation_id = unpack_id(u);
	r->origin.wall_us = unpack_u64(u);
	r->rows_left = unpack_u64(u);
	r->has_origin = unpack_end(u, fields - ORIGIN_FIELDS) == OK &&
			(fields > ORIGIN_FIELDS) == r->origin.has_files &&
			r->origin.generation > 0 && !id_is_none(r->origin.store) &&
			!id_is_none(r->origin.generation_id);
	return r->has_origin ? OK : ERR_CORRUPT;
}

static enum err read_rows(struct backup_reader *r, struct unpack *u)
{
	while (!unpack_done(u)) {
		struct bytes key = unpack_bin(u, BATCH_MAX);
		struct bytes value = unpack_bin(u, BATCH_MAX - key.len);

		if (unpack_err(u) != OK || key.len == 0 || r->rows_left == 0 ||
		    kv_put(r->map, key, value) != OK)
			return ERR_CORRUPT;
		r->rows_left--;
	}
	return OK;
}

static enum err read_file_record(struct backup_reader *r, struct bytes record)
{
	r->files_ended = record.len == 0;
	return !r->take_file_record || r->take_file_record(r->context, record) ? OK : ERR_CORRUPT;
}

static enum err read_record(struct backup_reader *r)
{
	uint8_t key[KEY_LEN];

	if (r->pending.len < LENGTH_LEN + OVERHEAD)
		return ERR_CORRUPT;

	uint8_t *nonce = r->pending.data + LENGTH_LEN, *body = nonce + BACKUP_NONCE_LEN;
	size_t len = r->pending.len - LENGTH_LEN;

	derive(&r->cipher, SUBKEY_CIPHER, key, sizeof(key));
	int failed = crypto_aead_xchacha20poly1305_ietf_decrypt(
		body, NULL, NULL, body, len - BACKUP_NONCE_LEN, r->cipher.nonce, BACKUP_NONCE_LEN,
		nonce, key);
	sodium_memzero(key, sizeof(key));
	if (failed)
		return ERR_CORRUPT;
	memcpy(r->cipher.nonce, nonce, BACKUP_NONCE_LEN);
	if (r->has_origin && r->rows_left == 0)
		return read_file_record(r, bytes_of(body, len - OVERHEAD));
	struct unpack u = unpack_of(bytes_of(body, len - OVERHEAD));
	const enum err err = r->has_origin ? read_rows(r, &u) : read_origin(r, &u);

	if (err == OK && r->rows_left == 0 && r->origin.has_files) {
		backup_derive_file_key(&r->cipher, r->file_key);
		r->cipher = (struct backup_cipher){.store_key = r->file_key};
	}
	return err;
}

/* Bytes that the pending header or record is known to lack. */
static uint64_t missing_len(const struct backup_reader *r)
{
	if (!r->has_header)
		return HEADER_LEN - r->pending.len;
	if (r->pending.len < LENGTH_LEN)
		return LENGTH_LEN - r->pending.len;
	return LENGTH_LEN + (uint64_t)get_u32(r->pending.data) - r->pending.len;
}

enum err backup_read(struct backup_reader *r, struct bytes data)
{
	while (data.len > 0) {
		size_t len = missing_len(r) < data.len ? (size_t)missing_len(r) : data.len;

		if (backup_reader_is_complete(r) ||
		    buffer_append(&r->pending, bytes_of(data.data, len)) != OK)
			return ERR_CORRUPT;
		data = bytes_of(data.data + len, data.len - len);
		if (missing_len(r) > 0)
			continue;

		enum err err = r->has_header ? read_record(r) : read_header(r);
		if (err != OK)
			return err;
		buffer_clear(&r->pending);
	}
	return OK;
}
