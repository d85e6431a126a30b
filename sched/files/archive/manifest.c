/* Encoding of manifest entries and extents. */
#include "sched/files/archive/manifest.h"

#include <limits.h>
#include <sys/stat.h>

#include "sched/shared/proto/files/job_files.h"

#define NANOSECONDS 1000000000
#define FIELD_COUNT 8u

static void put_extent(uint8_t *data, const struct extent *extent)
{
	memcpy(data, extent->pack, PACK_KEY_SIZE);
	put_u32(data + 8, extent->pack_offset);
	put_u32(data + 12, extent->len);
	put_u64(data + 16, extent->file_offset);
}

struct extent extents_at(struct bytes extents, size_t index)
{
	const uint8_t *data = extents.data + index * EXTENT_SIZE;
	struct extent extent = {.pack_offset = get_u32(data + 8),
				.len = get_u32(data + 12),
				.file_offset = get_u64(data + 16)};

	memcpy(extent.pack, data, PACK_KEY_SIZE);
	return extent;
}

enum err extents_append(struct buffer *extents, const struct extent *extent)
{
	uint8_t encoded[EXTENT_SIZE];

	if (extents->len > 0) {
		struct extent last =
			extents_at(buffer_bytes(extents), extents->len / EXTENT_SIZE - 1);

		if (memcmp(last.pack, extent->pack, PACK_KEY_SIZE) == 0 &&
		    last.pack_offset + last.len == extent->pack_offset &&
		    last.file_offset + last.len == extent->file_offset) {
			last.len += extent->len;
			put_extent(extents->data + extents->len - EXTENT_SIZE, &last);
			return OK;
		}
	}
	put_extent(encoded, extent);
	return buffer_append(extents, bytes_of(encoded, sizeof(encoded)));
}

bool extents_are_valid(struct bytes extents, uint64_t size)
{
	uint64_t end = 0;

	for (size_t i = 0; i < extents.len / EXTENT_SIZE; i++) {
		const struct extent extent = extents_at(extents, i);

		if (extent.len == 0 || extent.len > UINT32_MAX - extent.pack_offset ||
		    extent.file_offset < end || extent.file_offset > size ||
		    extent.len > size - extent.file_offset)
			return false;
		end = extent.file_offset + extent.len;
	}
	return extents.len % EXTENT_SIZE == 0;
}

void manifest_entry_encode(struct pack *p, const struct manifest_entry *entry)
{
	pack_array(p, FIELD_COUNT);
	pack_text(p, entry->name);
	pack_u64(p, entry->mode);
	pack_i64(p, entry->mtime.tv_sec);
	pack_u64(p, (uint64_t)entry->mtime.tv_nsec);
	pack_text(p, entry->target);
	pack_u64(p, entry->size);
	pack_id(p, entry->digest);
	pack_bin(p, entry->extents);
}

static bool is_plain_name(struct bytes name)
{
	for (struct bytes rest = name; rest.len > 0;) {
		const struct bytes part = bytes_split(rest, '/', &rest);

		if (part.len == 0 || bytes_equal(part, BYTES(".")) ||
		    bytes_equal(part, BYTES("..")))
			return false;
	}
	return name.len > 0 && name.data[name.len - 1] != '/';
}

bool manifest_entry_decode(struct unpack *u, struct manifest_entry *out)
{
	const uint32_t fields = unpack_array(u, FIELD_COUNT);

	out->name = unpack_text(u, PATH_MAX - 1);
	out->mode = unpack_u32(u);
	out->mtime.tv_sec = (time_t)unpack_i64(u);
	const uint32_t nanoseconds = unpack_u32(u), type = out->mode & ~0777u;

	out->mtime.tv_nsec = (long)nanoseconds;
	out->target = unpack_text(u, PATH_MAX - 1);
	out->size = unpack_u64(u);
	out->digest = unpack_id(u);
	out->extents = unpack_bin(u, MANIFEST_SIZE_MAX);
	return unpack_err(u) == OK && fields == FIELD_COUNT && is_plain_name(out->name) &&
	       nanoseconds < NANOSECONDS &&
	       (type == S_IFREG || type == S_IFDIR || type == S_IFLNK) &&
	       (out->target.len > 0) == (type == S_IFLNK) &&
	       out->size <= (type == S_IFREG ? BLOB_SIZE_MAX : 0) &&
	       extents_are_valid(out->extents, out->size);
}
