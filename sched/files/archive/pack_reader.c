/* Decompresses a pack through a window, and delivers the ranges that overlap it. Each reader takes the
 * next pack from a common queue. Failures are printed once all readers have ended. */
#include "sched/files/archive/pack_reader.h"

#include <errno.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <unistd.h>
#include <zstd.h>

#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/files/archive/parallel.h"
#include "sched/shared/proto/files/blob_hash.h"
#include "sched/worker/report/report.h"

#define WINDOW_BYTES (256u << 10)

enum pack_outcome {
	PACK_READ,
	PACK_STOPPED, /* by a callback, or by another reader's failure */
	PACK_UNREADABLE,
	PACK_DAMAGED,
	PACK_INVALID,
};

struct pack_queue {
	const struct pack_set *set;
	pack_piece_fn *deliver;
	atomic_bool has_failed;
	pthread_mutex_t lock;                /* guards `next` and the set */
	const struct pack_range *next, *end; /* the ranges of the packs that no reader has taken */
};

struct pack_reader {
	struct blob_hash hash;
	struct pack_queue *queue;
	void *context;
	ZSTD_DCtx *zstd;
	uint8_t *block, *window; /* WINDOW_BYTES each */
	enum pack_outcome outcome;
	int errnum; /* of PACK_UNREADABLE */

	struct blob_id id;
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

		if (!r->queue->deliver(r->context, &piece))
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
	ZSTD_inBuffer in = {data.data, data.len, 0};

	for (bool more = true; more && r->next < r->end && !r->is_invalid;) {
		ZSTD_outBuffer out = {r->window, WINDOW_BYTES, 0};

		r->is_invalid = ZSTD_isError(ZSTD_decompressStream(r->zstd, &out, &in));
		if (!r->is_invalid && !deliver_window(r, bytes_of(r->window, out.pos)))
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
static enum pack_outcome read_blocks(struct pack_reader *r)
{
	for (uint64_t offset = 0; offset < r->id.size; offset += WINDOW_BYTES) {
		const size_t len = (size_t)min_u64(WINDOW_BYTES, r->id.size - offset);
		const ssize_t n = pread(r->fd, r->block, len, (off_t)offset);

		if (n < 0 && errno != EIO) {
			r->errnum = errno;
			return PACK_UNREADABLE;
		}
		if (n != (ssize_t)len)
			return PACK_DAMAGED;
		if (r->queue->has_failed || !take_block(r, bytes_of(r->block, len), offset))
			return PACK_STOPPED;
	}
	if (!blob_hash_matches(&r->hash))
		return PACK_DAMAGED;
	return r->next == r->end && !r->is_invalid ? PACK_READ : PACK_INVALID;
}

static enum pack_outcome read_pack(struct pack_reader *r)
{
	blob_hash_init(&r->hash, &r->id, BLOB_CHECK_HASHES);
	ZSTD_DCtx_reset(r->zstd, ZSTD_reset_session_only);
	r->position = 0;
	const enum pack_outcome outcome = read_blocks(r);

	blob_hash_fini(&r->hash);
	return outcome;
}

/* The caller holds the lock. Packs arrive in the order of the queue, so no other could be read while
 * this waits. */
static bool take_pack(struct pack_reader *r)
{
	struct pack_queue *queue = r->queue;
	const struct pack_set *set = queue->set;

	if (queue->next == queue->end || queue->has_failed)
		return false;
	const uint32_t part = queue->next->part;

	if (set->await_part && !set->await_part(part)) {
		queue->has_failed = true;
		return false;
	}
	r->id = blob_parts_at(&set->parts, part, 0);
	r->fd = set->fds[part];
	r->next = queue->next;
	while (queue->next < queue->end && queue->next->part == part)
		queue->next++;
	r->end = queue->next;
	return true;
}

static void *read_packs(void *context)
{
	struct pack_reader *r = context;

	while (r->outcome == PACK_READ) {
		pthread_mutex_lock(&r->queue->lock);
		const bool has_pack = take_pack(r);

		pthread_mutex_unlock(&r->queue->lock);
		if (!has_pack)
			return NULL;
		r->outcome = read_pack(r);
	}
	r->queue->has_failed = true;
	return NULL;
}

static void reader_init(struct pack_reader *r, struct pack_queue *queue, void *context)
{
	*r = (struct pack_reader){.queue = queue,
				  .context = context,
				  .zstd = ZSTD_createDCtx(),
				  .block = must_malloc(WINDOW_BYTES),
				  .window = must_malloc(WINDOW_BYTES)};
	must(r->zstd);
	ZSTD_DCtx_setParameter(r->zstd, ZSTD_d_windowLogMax, PACK_WINDOW_LOG);
}

static void reader_fini(struct pack_reader *r)
{
	ZSTD_freeDCtx(r->zstd);
	free(r->block);
	free(r->window);
}

static void report_first_failure(const struct pack_reader *readers, uint32_t count)
{
	for (const struct pack_reader *r = readers; r < readers + count; r++) {
		switch (r->outcome) {
		case PACK_READ:
		case PACK_STOPPED:
			continue;
		case PACK_UNREADABLE:
			report("cannot read the upload: %s", strerror(r->errnum));
			return;
		case PACK_DAMAGED:
			report_damage("upload", r->id.hash);
			return;
		case PACK_INVALID:
			report_invalid_upload();
			return;
		}
	}
}

static int compare_ranges(const void *left, const void *right)
{
	const struct pack_range *a = left, *b = right;

	if (a->part != b->part)
		return a->part < b->part ? -1 : 1;
	return (a->offset > b->offset) - (a->offset < b->offset);
}

bool pack_set_read(const struct pack_set *set, struct pack_ranges *ranges, pack_piece_fn *deliver,
		   void *const *contexts, uint32_t count)
{
	if (ranges->count == 0)
		return true;
	struct pack_queue queue = {.set = set,
				   .deliver = deliver,
				   .lock = PTHREAD_MUTEX_INITIALIZER,
				   .next = ranges->items,
				   .end = ranges->items + ranges->count};
	struct pack_reader readers[PARALLEL_THREADS_MAX];
	void *arguments[PARALLEL_THREADS_MAX];

	must(count <= PARALLEL_THREADS_MAX);
	qsort(ranges->items, ranges->count, sizeof(*ranges->items), compare_ranges);
	for (uint32_t i = 0; i < count; i++) {
		reader_init(&readers[i], &queue, contexts[i]);
		arguments[i] = &readers[i];
	}
	parallel_run(read_packs, arguments, count);
	report_first_failure(readers, count);
	for (uint32_t i = 0; i < count; i++)
		reader_fini(&readers[i]);
	return !queue.has_failed;
}
