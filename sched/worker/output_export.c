/* Reads the index's header, then the length of each file, and then the extents in the chunk. */
#include "sched/worker/output_export.h"

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "sched/shared/proto/exec/spool_path.h"
#include "sched/shared/proto/results/results_footer.h"

struct output_export output_export_begin(struct attempt attempt, uint64_t offset,
					 const struct output_index_entry *final_entry)
{
	return (struct output_export){.attempt = attempt,
				      .offset = offset,
				      .layout.final_entry = *final_entry,
				      .chunk = BUFFER_INIT(OUTPUT_CHUNK_MAX)};
}

static uint64_t position_of(const struct output_export *export)
{
	return export->offset + export->chunk.len;
}

static struct output_extent next_extent(const struct output_export *export)
{
	struct output_extent extent = output_layout_find(&export->layout, position_of(export));

	extent.size = min_u64(extent.size, OUTPUT_CHUNK_MAX - export->chunk.len);
	return extent;
}

static struct output_extent next_read(const struct output_export *export)
{
	if (!export->has_header)
		return (struct output_extent){.part = PART_INDEX, .size = OUTPUT_INDEX_HEADER_SIZE};
	if (export->measured < OUTPUT_PART_COUNT)
		return (struct output_extent){.part = export->measured};
	return next_extent(export);
}

void output_export_read(const struct output_export *export, uint64_t token, struct outbox *outbox)
{
	const struct output_extent read = next_read(export);

	outbox_read(outbox, spool_path(export->attempt, output_part_file(read.part)).s,
		    read.file_offset, (uint32_t)read.size, token);
}

/* `data` is the archive's content from `from` on. Append what of it comes next in the chunk. */
static void append_overlap(struct output_export *export, uint64_t from, struct bytes data)
{
	const uint64_t position = position_of(export);

	if (position < from || position - from >= data.len)
		return;
	const size_t skipped = (size_t)(position - from);
	const size_t len =
		(size_t)min_u64(data.len - skipped, OUTPUT_CHUNK_MAX - export->chunk.len);

	buffer_must_append(&export->chunk, bytes_of(data.data + skipped, len));
}

static enum export_progress continue_chunk(struct output_export *export)
{
	static const uint8_t zeros[RESULTS_TAIL_SIZE];
	uint8_t head[OUTPUT_ARCHIVE_HEAD_SIZE];

	output_layout_encode(&export->layout, head);
	append_overlap(export, 0, bytes_of(head, sizeof(head)));
	append_overlap(export, output_layout_size(&export->layout) - sizeof(zeros),
		       bytes_of(zeros, sizeof(zeros)));
	return next_extent(export).size > 0 ? EXPORT_READS : EXPORT_DONE;
}

/* A file that is shorter than its stream has lost its end, and readers of the copy find that too. */
static enum export_progress take_length(struct output_export *export, uint64_t file_size)
{
	const enum output_part part = export->measured++;

	if (file_size == FILE_SIZE_UNKNOWN)
		return EXPORT_UNREADABLE;
	export->layout.length[part] = file_size;
	if (part != PART_INDEX) {
		uint64_t *recorded = &export->layout.final_entry.size[part - PART_OUT];

		if (*recorded == 0) /* it may be unknown */
			*recorded = file_size;
		export->layout.length[part] = min_u64(file_size, *recorded);
	}
	return export->measured < OUTPUT_PART_COUNT ? EXPORT_READS : continue_chunk(export);
}

enum export_progress output_export_handle_read(struct output_export *export,
					       const struct event *event)
{
	if (event->read.err != OK && event->read.err != ERR_NOT_FOUND)
		return EXPORT_UNREADABLE;
	if (!export->has_header) {
		export->has_header = true;
		if (output_index_header_decode(event->read.body, &export->layout.header) != OK)
			export->layout.header = (struct output_index_header){0}; /* no gaps */
		return EXPORT_READS;
	}
	if (export->measured < OUTPUT_PART_COUNT)
		return take_length(export, event->read.file_size);
	if (event->read.body.len != next_extent(export).size)
		return EXPORT_EVICTED;
	buffer_must_append(&export->chunk, event->read.body);
	return continue_chunk(export);
}
