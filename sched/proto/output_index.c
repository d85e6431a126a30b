#include "sched/proto/output_index.h"

#include "core/base/must.h"

#define INDEX_VERSION     1u
#define INDEX_COARSER_MAX 20u /* an hour: nobody runs so long */

/* How long the last entry takes in what is written after it. */
static uint64_t takes_in_us(const struct index_end *end, const uint64_t size[STREAMS])
{
	uint64_t coarser = end->count / INDEX_FINE;
	bool alone = size[STREAM_OUT] == end->before[STREAM_OUT] ||
		     size[STREAM_ERR] == end->before[STREAM_ERR];

	if (coarser > INDEX_COARSER_MAX)
		coarser = INDEX_COARSER_MAX;
	if (alone)
		return INDEX_ALONE_US << coarser;
	return INDEX_APART_US * ((UINT64_C(1) << coarser) - 1);
}

uint64_t index_note(struct index_end *end, uint64_t wall_us, const uint64_t size[STREAMS])
{
	must(size[STREAM_OUT] >= end->last.size[STREAM_OUT]);
	must(size[STREAM_ERR] >= end->last.size[STREAM_ERR]);
	if (end->count == 0 || wall_us < end->last.wall_us ||
	    wall_us - end->last.wall_us >= takes_in_us(end, size)) {
		end->before[STREAM_OUT] = end->last.size[STREAM_OUT];
		end->before[STREAM_ERR] = end->last.size[STREAM_ERR];
		end->last.wall_us = wall_us;
		end->count++;
	}
	end->last.size[STREAM_OUT] = size[STREAM_OUT];
	end->last.size[STREAM_ERR] = size[STREAM_ERR];
	return INDEX_HEAD + (end->count - 1) * INDEX_ENTRY;
}

void index_head_put(const struct index_head *head, uint8_t out[INDEX_HEAD])
{
	put_u64(out, INDEX_VERSION);
	for (uint32_t i = 0; i < STREAMS; i++) {
		put_u64(out + 8 + i * 16, head->cut[i].from);
		put_u64(out + 16 + i * 16, head->cut[i].to);
	}
}

enum err index_head_get(struct bytes file, struct index_head *out)
{
	struct index_head head;

	if (file.len < INDEX_HEAD)
		return ERR_SHORT;
	if (get_u64(file.at) != INDEX_VERSION)
		return ERR_VERSION;
	for (uint32_t i = 0; i < STREAMS; i++) {
		head.cut[i].from = get_u64(file.at + 8 + i * 16);
		head.cut[i].to = get_u64(file.at + 16 + i * 16);
		if (head.cut[i].from > head.cut[i].to)
			return ERR_CORRUPT;
	}
	*out = head;
	return OK;
}

void index_entry_put(const struct index_entry *entry, uint8_t out[INDEX_ENTRY])
{
	put_u64(out, entry->wall_us);
	put_u64(out + 8, entry->size[STREAM_OUT]);
	put_u64(out + 16, entry->size[STREAM_ERR]);
}

struct index_entry index_entry_get(const uint8_t at[INDEX_ENTRY])
{
	return (struct index_entry){.wall_us = get_u64(at),
				    .size = {get_u64(at + 8), get_u64(at + 16)}};
}
