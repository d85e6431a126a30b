/* Computes or checks the hash of a blob as its bytes pass. That is the BLAKE2b-256 of the head for a
 * pack (pack_head.h), and of all bytes for any other blob.
 *
 * An id does not say which kind it names: a blob is a pack if it starts with a head that has the id's
 * hash. No pack can take the id of another kind of blob, because that blob would be the head alone,
 * which is shorter than the pack. */
#pragma once

#include <sodium.h>

#include "sched/shared/proto/files/pack_head.h"

/* How the body of a pack is checked. */
enum blob_check {
	BLOB_CHECK_CRC,    /* finds accidents */
	BLOB_CHECK_HASHES, /* also finds a body that was wrong when its CRC was computed */
};

enum blob_hash_phase { HASHING_START, HASHING_HEAD, HASHING_BODY, HASHING_PLAIN };

/* On the heap, it needs aligned_alloc(). */
struct blob_hash {
	crypto_generichash_state state; /* of all bytes; in a body, of the current segment */
	struct blob_id expected;        /* its size is 0 if there is none */
	enum blob_check check;
	bool is_pack; /* without an expected id, the caller sets this before the first update */
	enum blob_hash_phase phase;
	uint64_t size; /* so far */

	uint8_t start[PACK_HEAD_START_SIZE];
	uint8_t head_hash[BLOB_HASH_SIZE];
	uint32_t head_size, body_crc;

	/* For BLOB_CHECK_HASHES. */
	struct buffer head;
	struct pack_segment segment; /* the current one; `len` counts down */
	uint32_t segment_index;
	bool has_wrong_segment;

	/* Set by blob_hash_final() for a pack that only BLOB_CHECK_HASHES rejects. */
	bool is_wrong;
};

/* `expected` may be NULL. */
void blob_hash_init(struct blob_hash *h, const struct blob_id *expected, enum blob_check check);
void blob_hash_update(struct blob_hash *h, struct bytes data);
/* Returns false if the blob is not the expected one, or is a pack that fails its check. */
MUST_USE bool blob_hash_final(struct blob_hash *h, uint8_t hash[BLOB_HASH_SIZE]);
/* blob_hash_final(), for a caller that knows the hash. */
MUST_USE bool blob_hash_matches(struct blob_hash *h);
/* Only needed for BLOB_CHECK_HASHES. */
void blob_hash_fini(struct blob_hash *h);
