/* Decompresses a pack through a window, and delivers the ranges that overlap it. */
#include "sched/archive/pack_reader.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>
#include <zstd.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/proto/files/blob_hash.h"
#include "sched/report/report.h"

#define WINDOW_BYTES (256u << 10)

struct pack_reader {
	struct blob_hash hash;
	ZSTD_DCtx *zstd;
	pack_piece_fn *deliver;
	void *context;

	int fd;
	uint32_t head_size; /* 0 for an older pack, which has no head */
	bool is_raw, is_invalid;
	uint64_t position;                   /* of the window, in the uncompressed body */
	const struct pack_range *next, *end; /* the ranges before `next` have been delivered */
};

bool report_invalid_upload(void)
{
	return report("cannot unpack the files: the upload is invalid; send it again with witan");
}

bool pack_ranges_add(struct pack_ranges *ranges, const struct pack_set *set, struct bytes extents,
		     uint32_t file)
{
	for (size_t i = 0; i < extents.len / EXTENT_SIZE; i++) {
		const struct extent extent = extents_at(extents, i);
		const uint32_t part =
			blob_parts_find(&set->parts, bytes_of(extent.pack, PACK_KEY_SIZE));

		if (part == set->parts.count)
			return false;
		GROW(ranges->items, ranges->capacity, ranges->count + 1, 256);
		ranges->items[ranges->count++] = (struct pack_range){
			part, extent.pack_offset, extent.len, file, extent.file_offset};
	}
	return true;
}

static bool deliver_window(struct pack_reader *r, struct bytes window)
{
	const uint64_t start = r->position, end = start + window.len;

	for (const struct pack_range *range = r->next; range < r->end && range->offset < end;
	     range++) {
		const uint64_t from = max_u64(range->offset, start);
		const uint64_t to = min_u64((uint64_t)range->offset + range->len, end);

		if (from >= to)
			continue;
		const struct pack_piece piece = {
			.file = range->file,
			.file_offset = range->file_offset + (from - range->offset),
			.data = bytes_of(window.data + (from - start), (size_t)(to - from)),
			.raw_fd = r->is_raw ? r->fd : -1,
			.raw_offset = r->head_size + from};

		if (!r->deliver(r->context, &piece))
			return false;
	}
	while (r->next < r->end && (uint64_t)r->next->offset + r->next->len <= end)
		r->next++;
	r->position = end;
	return true;
}

/* Stops after the last range, which bounds the work for a hostile pack. */
static bool decompress(struct pack_reader *r, struct bytes data)
{
	static uint8_t window[WINDOW_BYTES];
	ZSTD_inBuffer in = {data.data, data.len, 0};

	for (bool more = true; more && r->next < r->end && !r->is_invalid;) {
		ZSTD_outBuffer out = {window, sizeof(window), 0};

		r->is_invalid = ZSTD_isError(ZSTD_decompressStream(r->zstd, &out, &in));
		if (!r->is_invalid && !deliver_window(r, bytes_of(window, out.pos)))
			return false;
		more = in.pos < in.size || out.pos == out.size;
	}
	return true;
}

/* The layout is taken from the bytes that are hashed, because a second read could return others. */
static bool take_block(struct pack_reader *r, struct bytes block, uint64_t offset)
{
	blob_hash_update(&r->hash, block);
	if (offset == 0)
		r->head_size = pack_head_size(block);
	if (offset + block.len <= r->head_size)
		return true;
	if (offset <= r->head_size) {
		const size_t skipped = (size_t)(r->head_size - offset);

		block = bytes_of(block.data + skipped, block.len - skipped);
		r->is_raw = block.len >= strlen(RAW_PACK_MAGIC) &&
			    memcmp(block.data, RAW_PACK_MAGIC, strlen(RAW_PACK_MAGIC)) == 0;
	}
	return r->is_raw ? deliver_window(r, block) : decompress(r, block);
}

/* A short read counts as damage, so a block never ends within the start of the head or the body. */
static bool read_blocks(struct pack_reader *r, const struct blob_id *id)
{
	static uint8_t block[WINDOW_BYTES];

	for (uint64_t offset = 0; offset < id->size; offset += sizeof(block)) {
		const size_t len = (size_t)min_u64(sizeof(block), id->size - offset);
		const ssize_t n = pread(r->fd, block, len, (off_t)offset);

		if (n < 0 && errno != EIO)
			return report("cannot read the upload: %s", strerror(errno));
		if (n != (ssize_t)len)
			return report_damage("upload", id->hash);
		if (!take_block(r, bytes_of(block, len), offset))
			return false;
	}
	return blob_hash_matches(&r->hash) || report_damage("upload", id->hash);
}

static bool read_pack(struct pack_reader *r, const struct blob_id *id)
{
	blob_hash_init(&r->hash, id, BLOB_CHECK_HASHES);
	ZSTD_DCtx_reset(r->zstd, ZSTD_reset_session_only);
	r->position = 0;
	const bool is_intact = read_blocks(r, id);

	blob_hash_fini(&r->hash);
	return is_intact && ((r->next == r->end && !r->is_invalid) || report_invalid_upload());
}

static int compare_ranges(const void *left, const void *right)
{
	const struct pack_range *a = left, *b = right;

	if (a->part != b->part)
		return a->part < b->part ? -1 : 1;
	return (a->offset > b->offset) - (a->offset < b->offset);
}

bool pack_set_read(const struct pack_set *set, struct pack_ranges *ranges, pack_piece_fn *deliver,
		   void *context)
{
	if (ranges->count == 0)
		return true;
	struct pack_reader r = {.zstd = ZSTD_createDCtx(),
				.deliver = deliver,
				.context = context,
				.end = ranges->items};
	const struct pack_range *last = ranges->items + ranges->count;
	bool ok = true;

	must(r.zstd);
	ZSTD_DCtx_setParameter(r.zstd, ZSTD_d_windowLogMax, PACK_WINDOW_LOG);
	qsort(ranges->items, ranges->count, sizeof(*ranges->items), compare_ranges);
	while (ok && r.end < last) {
		const uint32_t part = r.end->part;
		const struct blob_id id = blob_parts_at(&set->parts, part, 0);

		r.next = r.end;
		while (r.end < last && r.end->part == part)
			r.end++;
		ok = !set->await_part || set->await_part(part);
		r.fd = set->fds[part];
		ok = ok && read_pack(&r, &id);
	}
	ZSTD_freeDCtx(r.zstd);
	return ok;
}
