/* Encoding of the list of parts. */
#include "sched/shared/proto/files/blob_parts.h"

#include <assert.h>
#include <stdlib.h>

#include "sched/shared/proto/files/part_order.h"

#define MAGIC           "witan-p2"
#define MAGIC_SIZE      (sizeof(MAGIC) - 1)
#define HEADER_SIZE     (MAGIC_SIZE + 8)
#define OLD_MAGIC       "witan-p1"
#define OLD_HEADER_SIZE (MAGIC_SIZE + 4)
#define RECORD_SIZE     ((size_t)BLOB_HASH_SIZE + 8)

static_assert(HEADER_SIZE % 8 == 0 && OLD_HEADER_SIZE % 8 != 0 && RECORD_SIZE % 8 == 0 &&
		      TRAILER_RECORD_SIZE % 8 == 0,
	      "blob_parts_have_heads() tells the header from the size of a root");

static int compare_hashes(const void *left, const void *right)
{
	const struct blob_id *a = left, *b = right;

	return memcmp(a->hash, b->hash, sizeof(a->hash));
}

static enum err encode(struct bytes header, struct blob_id *ids, uint32_t count, struct buffer *out)
{
	const size_t size = header.len + count * RECORD_SIZE;
	uint8_t *data = count <= BLOB_PARTS_MAX ? buffer_reserve(out, size) : NULL;

	if (!data)
		return ERR_FULL;
	if (count > 1)
		qsort(ids, count, sizeof(*ids), compare_hashes);
	memcpy(data, header.data, header.len);
	for (uint32_t i = 0; i < count; i++) {
		uint8_t *record = data + header.len + i * RECORD_SIZE;

		memcpy(record, ids[i].hash, BLOB_HASH_SIZE);
		put_u64(record + BLOB_HASH_SIZE, ids[i].size);
	}
	out->len += size;
	return OK;
}

enum err blob_parts_encode(struct blob_id *ids, uint32_t count, bool has_heads, struct buffer *out)
{
	if (!has_heads) {
		uint8_t old_header[OLD_HEADER_SIZE] = OLD_MAGIC;

		put_u32(old_header + MAGIC_SIZE, count);
		return encode(bytes_of(old_header, sizeof(old_header)), ids, count, out);
	}
	uint8_t header[HEADER_SIZE] = MAGIC;

	put_u64(header + MAGIC_SIZE, count);
	return encode(bytes_of(header, sizeof(header)), ids, count, out);
}

enum err blob_parts_decode(struct bytes content, struct blob_parts *out)
{
	const bool has_heads =
		content.len >= HEADER_SIZE && memcmp(content.data, MAGIC, MAGIC_SIZE) == 0;

	if (!has_heads &&
	    (content.len < OLD_HEADER_SIZE || memcmp(content.data, OLD_MAGIC, MAGIC_SIZE) != 0))
		return ERR_MALFORMED;
	const size_t start = has_heads ? HEADER_SIZE : OLD_HEADER_SIZE;
	const uint64_t count =
		has_heads ? get_u64(content.data + MAGIC_SIZE) : get_u32(content.data + MAGIC_SIZE);

	if (count > BLOB_PARTS_MAX || count * RECORD_SIZE > content.len - start)
		return ERR_MALFORMED;
	const size_t end = start + (size_t)count * RECORD_SIZE;
	struct blob_parts parts = {.records = bytes_of(content.data + start, end - start),
				   .trailer = bytes_of(content.data + end, content.len - end),
				   .count = (uint32_t)count,
				   .has_heads = has_heads};

	for (uint32_t i = 0; i < count; i++) {
		const uint8_t *record = parts.records.data + i * RECORD_SIZE;
		const uint64_t size = get_u64(record + BLOB_HASH_SIZE);

		if (size == 0 || size > BLOB_SIZE_MAX - parts.size ||
		    (i > 0 && memcmp(record - RECORD_SIZE, record, BLOB_HASH_SIZE) >= 0))
			return ERR_MALFORMED;
		parts.size += size;
	}
	*out = parts;
	return OK;
}

bool blob_parts_have_heads(const struct blob_id *root)
{
	return root->parts_size > 0 && root->size % 8 == 0;
}

struct blob_id blob_parts_at(const struct blob_parts *parts, uint32_t index, uint32_t uid)
{
	const uint8_t *record = parts->records.data + index * RECORD_SIZE;
	struct blob_id id = {.size = get_u64(record + BLOB_HASH_SIZE), .uid = uid};

	memcpy(id.hash, record, BLOB_HASH_SIZE);
	return id;
}

uint32_t blob_parts_find(const struct blob_parts *parts, struct bytes prefix)
{
	for (uint32_t low = 0, high = parts->count; low < high;) {
		const uint32_t middle = (low + high) / 2;
		const int order =
			memcmp(prefix.data, parts->records.data + middle * RECORD_SIZE, prefix.len);

		if (order == 0)
			return middle;
		if (order < 0)
			high = middle;
		else
			low = middle + 1;
	}
	return parts->count;
}
