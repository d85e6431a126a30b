/* The layout of an archive of output. */
#include "sched/shared/proto/exec/output_archive.h"

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "sched/shared/proto/results/results_footer.h"

/* The index, and each stream before and after its gap. */
#define EXTENT_COUNT (1 + 2 * STREAM_COUNT)
#define FIELD_COUNT  ((OUTPUT_ARCHIVE_HEAD_SIZE - RESULTS_HEADER_SIZE) / sizeof(uint64_t))

struct extents {
	struct output_extent items[EXTENT_COUNT];
	uint32_t count;
	uint64_t end;
};

static void add_extent(struct extents *list, enum output_part part, uint64_t from, uint64_t to)
{
	if (from >= to)
		return;
	list->items[list->count++] = (struct output_extent){
		.part = part, .file_offset = from, .archive_offset = list->end, .size = to - from};
	list->end += to - from;
}

static struct extents list_extents(const struct output_layout *layout)
{
	struct extents list = {.end = OUTPUT_ARCHIVE_HEAD_SIZE};

	add_extent(&list, PART_INDEX, OUTPUT_INDEX_HEADER_SIZE, layout->length[PART_INDEX]);
	for (enum output_part part = PART_OUT; part <= PART_ERR; part++) {
		const struct output_gap *gap = &layout->header.gaps[part - PART_OUT];
		const uint64_t gap_from = min_u64(gap->from, gap->to);

		add_extent(&list, part, 0, min_u64(gap_from, layout->length[part]));
		add_extent(&list, part, gap->to, layout->length[part]);
	}
	return list;
}

uint64_t output_layout_size(const struct output_layout *layout)
{
	return list_extents(layout).end + RESULTS_TAIL_SIZE;
}

struct fields {
	uint64_t *items[FIELD_COUNT];
};

static struct fields fields_of(struct output_layout *layout)
{
	struct output_gap *gaps = layout->header.gaps;

	return (struct fields){{&layout->final_entry.wall_us, &layout->final_entry.size[STREAM_OUT],
				&layout->final_entry.size[STREAM_ERR], &layout->length[PART_INDEX],
				&layout->length[PART_OUT], &layout->length[PART_ERR],
				&gaps[STREAM_OUT].from, &gaps[STREAM_OUT].to,
				&gaps[STREAM_ERR].from, &gaps[STREAM_ERR].to}};
}

void output_layout_encode(const struct output_layout *layout, uint8_t out[OUTPUT_ARCHIVE_HEAD_SIZE])
{
	struct output_layout values = *layout;
	const struct fields fields = fields_of(&values);
	const uint64_t size = output_layout_size(layout) - RESULTS_HEADER_SIZE;

	put_u64(out, size);
	put_u64(out + RESULTS_CHANGED_OFFSET, size);
	for (size_t i = 0; i < FIELD_COUNT; i++)
		put_u64(out + RESULTS_HEADER_SIZE + i * sizeof(uint64_t), *fields.items[i]);
}

enum err output_layout_decode(struct bytes start, uint64_t size, struct output_layout *out)
{
	struct output_layout layout = {0};
	const struct fields fields = fields_of(&layout);

	if (start.len < OUTPUT_ARCHIVE_HEAD_SIZE || results_archive_end(start) != size)
		return ERR_MALFORMED;
	for (size_t i = 0; i < FIELD_COUNT; i++) {
		*fields.items[i] = get_u64(start.data + RESULTS_HEADER_SIZE + i * sizeof(uint64_t));
		if (*fields.items[i] > UINT64_MAX / 4) /* so that no sum of lengths overflows */
			return ERR_MALFORMED;
	}
	if (output_layout_size(&layout) != size)
		return ERR_MALFORMED;
	*out = layout;
	return OK;
}

static struct output_extent extent_after(struct output_extent extent, uint64_t skipped)
{
	extent.file_offset += skipped;
	extent.archive_offset += skipped;
	extent.size -= skipped;
	return extent;
}

struct output_extent output_layout_find(const struct output_layout *layout, uint64_t archive_offset)
{
	const struct extents list = list_extents(layout);

	for (const struct output_extent *e = list.items; e < list.items + list.count; e++)
		if (archive_offset >= e->archive_offset &&
		    archive_offset - e->archive_offset < e->size)
			return extent_after(*e, archive_offset - e->archive_offset);
	return (struct output_extent){0};
}

/* --- Reading an archive --- */

/* The size is 0 in a gap, and beyond the end of the file. */
static struct output_extent find_in_file(const struct output_layout *layout, enum output_part part,
					 uint64_t file_offset)
{
	const struct extents list = list_extents(layout);

	for (const struct output_extent *e = list.items; e < list.items + list.count; e++)
		if (e->part == part && file_offset >= e->file_offset &&
		    file_offset - e->file_offset < e->size)
			return extent_after(*e, file_offset - e->file_offset);
	return (struct output_extent){0};
}

struct output_archive_read output_archive_read_begin(const struct output_request *request,
						     uint64_t archive_size)
{
	return (struct output_archive_read){.reply = output_reply_begin(request),
					    .archive_size = archive_size};
}

static enum err plan_reads(struct output_archive_read *read, struct bytes start)
{
	struct output_reply *reply = &read->reply;
	struct output_layout layout;
	const enum err err = output_layout_decode(start, read->archive_size, &layout);

	if (err != OK)
		return err;
	read->has_layout = true;
	reply->ended = true;
	reply->final_entry = layout.final_entry;
	(void)output_reply_skip_gaps(reply, &layout.header);
	for (enum output_part part = 0; part < OUTPUT_PART_COUNT; part++) {
		const struct output_extent extent =
			find_in_file(&layout, part, output_reply_prepare(reply, part));

		read->archive_offset[part] = extent.archive_offset;
		read->wanted[part] = min_u64(extent.size, reply->parts[part].limit);
	}
	return OK;
}

enum err output_archive_read_add(struct output_archive_read *read, uint64_t offset,
				 struct bytes chunk)
{
	const enum err err = read->has_layout ? OK : plan_reads(read, chunk);

	for (enum output_part part = 0; part < OUTPUT_PART_COUNT && err == OK; part++) {
		if (read->archive_offset[part] < offset ||
		    read->archive_offset[part] - offset >= chunk.len)
			continue;
		const size_t skipped = (size_t)(read->archive_offset[part] - offset);
		const size_t len = (size_t)min_u64(read->wanted[part], chunk.len - skipped);

		buffer_must_append(&read->reply.parts[part], bytes_of(chunk.data + skipped, len));
		read->archive_offset[part] += len;
		read->wanted[part] -= len;
	}
	return err;
}

bool output_archive_read_next(const struct output_archive_read *read, uint64_t *offset)
{
	for (enum output_part part = 0; part < OUTPUT_PART_COUNT; part++) {
		if (read->wanted[part] == 0)
			continue;
		*offset = read->archive_offset[part];
		return true;
	}
	return false;
}
