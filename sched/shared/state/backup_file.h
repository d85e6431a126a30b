/* The backup file: one version of the replicated map, independent of any store back end.
 *
 *     header   "witanbak" | version 4 | key fingerprint 16 | BLAKE2b-128 of those
 *     record   length 4 | nonce 24 | XChaCha20-Poly1305 of msgpack; `length` counts from the nonce
 *
 *     first record   [store, generation number, generation id, wall_us, row count]
 *     the others     key, value, key, value, ... as bins, until the row count is reached
 *
 * Version 3 has files, and is otherwise the same. Their records follow the rows, under the file key:
 * for each file a record with its name and records with its content, and at the end an empty one.
 * The file key is derived from the last row's nonce, so the client that gets it can read nothing else.
 * Version 2 is read like version 3. It is no longer written.
 *
 * The keys are derived from credentials_stable_secret(), so key rotation does not affect them.
 * A record's associated data is the previous nonce, and
 * its nonce is a keyed hash of that and its plaintext. Records therefore cannot be dropped,
 * reordered or mixed with those of another backup, and writing needs no randomness. */
#pragma once

#include "core/base/id.h"
#include "sched/shared/state/kv.h"

#define BACKUP_NONCE_LEN 24u
#define BACKUP_KEY_LEN   32u

/* Where and when a backup was taken. */
struct backup_origin {
	struct id store;
	uint64_t generation;
	struct id generation_id; /* the store id in generation 1 */
	uint64_t wall_us;
	bool has_files;
};

struct backup_cipher {
	const uint8_t *store_key;        /* 32 bytes, borrowed */
	uint8_t nonce[BACKUP_NONCE_LEN]; /* of the previous record; zeros at first */
};

/* These functions append to `out`. What one call appends fits in a frame. */

/* Start a file that will hold all of `rows`. */
void backup_write_header(struct backup_cipher *cipher, const struct backup_origin *origin,
			 const struct kv *rows, struct buffer *out);
/* Move about BACKUP_CHUNK_BYTES out of `rows`. The file is complete once `rows` is empty. */
void backup_write_rows(struct backup_cipher *cipher, struct kv *rows, struct buffer *out);
/* After the last row: the key of a new cipher for the files. */
void backup_derive_file_key(const struct backup_cipher *cipher, uint8_t out[BACKUP_KEY_LEN]);
void backup_write_record(struct backup_cipher *cipher, struct bytes plain, struct buffer *out);

struct backup_reader {
	struct backup_cipher cipher;
	const uint8_t *fallback_key; /* may be set after init; tried if the first does not match */
	struct buffer pending;       /* an incomplete header or record */
	bool has_header;
	bool has_origin;
	uint64_t rows_left;
	struct backup_origin origin;
	struct kv *map; /* the rows read so far */
	/* May be set after init. Gets each record of the files, and fails the read by returning false. */
	bool (*take_file_record)(void *context, struct bytes record);
	void *context;
	uint8_t file_key[BACKUP_KEY_LEN];
	bool files_ended;
};

void backup_reader_init(struct backup_reader *r, const uint8_t store_key[32]);
void backup_reader_fini(struct backup_reader *r);
/* Parse the next bytes of the file. Fails with ERR_MALFORMED if it is not a backup, and with
 * ERR_VERSION, ERR_WRONG_KEY or ERR_CORRUPT. After that, the reader can only be finalized. */
MUST_USE enum err backup_read(struct backup_reader *r, struct bytes data);
bool backup_reader_is_complete(const struct backup_reader *r);
