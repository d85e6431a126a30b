/* Output index codec and the rule for merging entries. */
#include "sched/shared/proto/exec/output_index.h"

#include "core/base/must.h"

#define INDEX_VERSION     1u
#define COARSEN_SHIFT_MAX 20u /* a merge window of over an hour; not reached in practice */

/* For how long after its timestamp the last entry is extended instead of starting a new one. */
static uint64_t merge_window_us(const struct output_index_writer *writer,
				const uint64_t size[STREAM_COUNT])
{
	uint64_t shift = writer->count / OUTPUT_INDEX_COARSEN_ENTRIES;
	bool single_stream = size[STREAM_OUT] == writer->previous_size[STREAM_OUT] ||
			     size[STREAM_ERR] == writer->previous_size[STREAM_ERR];

	if (shift > COARSEN_SHIFT_MAX)
		shift = COARSEN_SHIFT_MAX;
	if (single_stream)
		return OUTPUT_INDEX_SINGLE_STREAM_US << shift;
	return OUTPUT_INDEX_INTERVAL_US * ((UINT64_C(1) << shift) - 1);
}

uint64_t output_index_record(struct output_index_writer *writer, uint64_t wall_us,
			     const uint64_t size[STREAM_COUNT])
{
	must(size[STREAM_OUT] >= writer->last.size[STREAM_OUT]);
	must(size[STREAM_ERR] >= writer->last.size[STREAM_ERR]);
	if (writer->count == 0 || wall_us < writer->last.wall_us ||
	    wall_us - writer->last.wall_us >= merge_window_us(writer, size)) {
		writer->previous_size[STREAM_OUT] = writer->last.size[STREAM_OUT];
		writer->previous_size[STREAM_ERR] = writer->last.size[STREAM_ERR];
		writer->last.wall_us = wall_us;
		writer->count++;
	}
	writer->last.size[STREAM_OUT] = size[STREAM_OUT];
	writer->last.size[STREAM_ERR] = size[STREAM_ERR];
	return OUTPUT_INDEX_HEADER_SIZE + (writer->count - 1) * OUTPUT_INDEX_ENTRY_SIZE;
}

void output_index_header_encode(const struct output_index_header *header,
				uint8_t out[OUTPUT_INDEX_HEADER_SIZE])
{
	put_u64(out, INDEX_VERSION);
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		put_u64(out + 8 + i * 16, header->gaps[i].from);
		put_u64(out + 16 + i * 16, header->gaps[i].to);
	}
}

enum err output_index_header_decode(struct bytes file, struct output_index_header *out)
{
	struct output_index_header header;

	if (file.len < OUTPUT_INDEX_HEADER_SIZE)
		return ERR_TRUNCATED;
	if (get_u64(file.data) != INDEX_VERSION)
		return ERR_VERSION;
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		header.gaps[i].from = get_u64(file.data + 8 + i * 16);
		header.gaps[i].to = get_u64(file.data + 16 + i * 16);
		if (header.gaps[i].from > header.gaps[i].to)
			return ERR_CORRUPT;
	}
	*out = header;
	return OK;
}

void output_index_entry_encode(const struct output_index_entry *entry,
			       uint8_t out[OUTPUT_INDEX_ENTRY_SIZE])
{
	put_u64(out, entry->wall_us);
	put_u64(out + 8, entry->size[STREAM_OUT]);
	put_u64(out + 16, entry->size[STREAM_ERR]);
}

struct output_index_entry output_index_entry_decode(const uint8_t data[OUTPUT_INDEX_ENTRY_SIZE])
{
	return (struct output_index_entry){.wall_us = get_u64(data),
					   .size = {get_u64(data + 8), get_u64(data + 16)}};
}
