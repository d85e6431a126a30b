/* Each take_*() function consumes the bytes that belong to its phase, and returns their number. */
#include "sched/shared/proto/files/blob_hash.h"

#include "core/base/bytes_ops.h"
#include "core/base/crc.h"
#include "core/base/minmax.h"

void blob_hash_init(struct blob_hash *h, const struct blob_id *expected, enum blob_check check)
{
	*h = (struct blob_hash){.check = check};
	if (expected)
		h->expected = *expected;
	crypto_generichash_init(&h->state, NULL, 0, BLOB_HASH_SIZE);
	buffer_init(&h->head, PACK_HEAD_SIZE_MAX);
}

static void keep_head(struct blob_hash *h, struct bytes data)
{
	if (h->check == BLOB_CHECK_HASHES)
		buffer_must_append(&h->head, data);
}

static size_t take_start(struct blob_hash *h, struct bytes data)
{
	const struct bytes start = bytes_of(h->start, sizeof(h->start));
	const size_t len = (size_t)min_u64(data.len, start.len - h->size);

	memcpy(h->start + h->size, data.data, len);
	crypto_generichash_update(&h->state, data.data, len);
	if (h->size + len < start.len)
		return len;
	h->head_size = pack_head_size(start);
	h->phase = h->head_size > 0 ? HASHING_HEAD : HASHING_PLAIN;
	if (h->phase == HASHING_HEAD)
		keep_head(h, start);
	return len;
}

static void begin_segment(struct blob_hash *h, uint32_t index)
{
	h->segment_index = index;
	h->segment = pack_head_segment(buffer_bytes(&h->head), index);
	crypto_generichash_init(&h->state, NULL, 0, BLOB_HASH_SIZE);
}

static size_t take_head(struct blob_hash *h, struct bytes data)
{
	const size_t len = (size_t)min_u64(data.len, h->head_size - h->size);

	crypto_generichash_update(&h->state, data.data, len);
	keep_head(h, bytes_of(data.data, len));
	if (h->size + len < h->head_size)
		return len;
	crypto_generichash_state head_state = h->state;

	crypto_generichash_final(&head_state, h->head_hash, BLOB_HASH_SIZE);
	if (h->expected.size > 0)
		h->is_pack = h->expected.size > h->head_size &&
			     memcmp(h->head_hash, h->expected.hash, BLOB_HASH_SIZE) == 0;
	h->phase = h->is_pack ? HASHING_BODY : HASHING_PLAIN;
	if (h->is_pack)
		begin_segment(h, 0);
	return len;
}

static size_t take_segment(struct blob_hash *h, struct bytes data)
{
	const uint32_t len = (uint32_t)min_u64(data.len, h->segment.len);
	uint8_t hash[BLOB_HASH_SIZE];

	if (len == 0) { /* the body is longer than its segments */
		h->has_wrong_segment = true;
		return data.len;
	}
	crypto_generichash_update(&h->state, data.data, len);
	h->segment.len -= len;
	if (h->segment.len > 0)
		return len;
	crypto_generichash_final(&h->state, hash, sizeof(hash));
	if (memcmp(hash, h->segment.hash, sizeof(hash)) != 0)
		h->has_wrong_segment = true;
	begin_segment(h, h->segment_index + 1);
	return len;
}

static size_t take_body(struct blob_hash *h, struct bytes data)
{
	const size_t len = h->check == BLOB_CHECK_HASHES ? take_segment(h, data) : data.len;

	h->body_crc = crc32c(h->body_crc, bytes_of(data.data, len));
	return len;
}

static size_t take(struct blob_hash *h, struct bytes data)
{
	switch (h->phase) {
	case HASHING_START:
		return take_start(h, data);
	case HASHING_HEAD:
		return take_head(h, data);
	case HASHING_BODY:
		return take_body(h, data);
	case HASHING_PLAIN:
		break;
	}
	crypto_generichash_update(&h->state, data.data, data.len);
	return data.len;
}

void blob_hash_update(struct blob_hash *h, struct bytes data)
{
	while (data.len > 0) {
		const size_t len = take(h, data);

		h->size += len;
		data = bytes_of(data.data + len, data.len - len);
	}
}

bool blob_hash_final(struct blob_hash *h, uint8_t hash[BLOB_HASH_SIZE])
{
	if (h->phase == HASHING_BODY)
		memcpy(hash, h->head_hash, BLOB_HASH_SIZE);
	else
		crypto_generichash_final(&h->state, hash, BLOB_HASH_SIZE);
	if (h->expected.size > 0 &&
	    (h->size != h->expected.size || memcmp(hash, h->expected.hash, BLOB_HASH_SIZE) != 0))
		return false;
	if (!h->is_pack)
		return true;
	if (h->phase != HASHING_BODY || h->size == h->head_size ||
	    h->body_crc != pack_head_body_crc(bytes_of(h->start, sizeof(h->start))))
		return false;
	h->is_wrong = h->has_wrong_segment || h->segment.len > 0;
	return !h->is_wrong;
}

bool blob_hash_matches(struct blob_hash *h)
{
	uint8_t hash[BLOB_HASH_SIZE];

	return blob_hash_final(h, hash);
}

void blob_hash_fini(struct blob_hash *h)
{
	buffer_fini(&h->head);
}
