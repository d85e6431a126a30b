/* Encoding of a pack's head. */
#include "sched/shared/proto/files/pack_head.h"

#include <sodium.h>

#include "core/base/bytes_ops.h"
#include "core/base/crc.h"
#include "core/base/must.h"

#define MAGIC       "witan-h1"
#define MAGIC_SIZE  (sizeof(MAGIC) - 1)
#define SIZE_OFFSET MAGIC_SIZE
#define CRC_OFFSET  (SIZE_OFFSET + 4)

struct pack_segment pack_segment_of(struct bytes content)
{
	struct pack_segment segment = {.len = (uint32_t)content.len};

	crypto_generichash(segment.hash, sizeof(segment.hash), content.data, content.len, NULL, 0);
	return segment;
}

void pack_segment_append(struct buffer *segments, const struct pack_segment *segment)
{
	uint8_t encoded[PACK_SEGMENT_SIZE];

	put_u32(encoded, segment->len);
	memcpy(encoded + 4, segment->hash, BLOB_HASH_SIZE);
	buffer_must_append(segments, bytes_of(encoded, sizeof(encoded)));
}

struct pack_segment pack_head_segment(struct bytes head, uint32_t index)
{
	const size_t offset = PACK_HEAD_START_SIZE + (size_t)index * PACK_SEGMENT_SIZE;
	struct pack_segment segment = {0};

	if (offset + PACK_SEGMENT_SIZE <= head.len) {
		segment.len = get_u32(head.data + offset);
		memcpy(segment.hash, head.data + offset + 4, BLOB_HASH_SIZE);
	}
	return segment;
}

void pack_head_encode(struct bytes segments, struct bytes body, uint32_t alignment,
		      struct buffer *out)
{
	const size_t used = PACK_HEAD_START_SIZE + segments.len;
	const size_t size = (used + alignment - 1) / alignment * alignment;
	uint8_t *head = buffer_reserve(out, size);

	must(head && size <= PACK_HEAD_SIZE_MAX && size % PACK_HEAD_ALIGNMENT == 0);
	memcpy(head, MAGIC, MAGIC_SIZE);
	put_u32(head + SIZE_OFFSET, (uint32_t)size);
	put_u32(head + CRC_OFFSET, crc32c(0, body));
	memcpy(head + PACK_HEAD_START_SIZE, segments.data, segments.len);
	memset(head + used, 0, size - used);
	out->len += size;
}

uint32_t pack_head_size(struct bytes start)
{
	if (start.len < PACK_HEAD_START_SIZE || memcmp(start.data, MAGIC, MAGIC_SIZE) != 0)
		return 0;
	const uint32_t size = get_u32(start.data + SIZE_OFFSET);
	const bool is_valid = size >= PACK_HEAD_START_SIZE + PACK_SEGMENT_SIZE &&
			      size <= PACK_HEAD_SIZE_MAX && size % PACK_HEAD_ALIGNMENT == 0;

	return is_valid ? size : 0;
}

uint32_t pack_head_body_crc(struct bytes start)
{
	return get_u32(start.data + CRC_OFFSET);
}

struct blob_id pack_head_id(struct bytes pack)
{
	const uint32_t head_size = pack_head_size(pack);
	struct blob_id id = {.size = pack.len};

	must(head_size > 0 && head_size < pack.len);
	crypto_generichash(id.hash, sizeof(id.hash), pack.data, head_size, NULL, 0);
	return id;
}
