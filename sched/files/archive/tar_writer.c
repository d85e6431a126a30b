/* The content of a sparse file begins with lines of decimal numbers: the count of its ranges, and the
 * offset and length of each. The data of the ranges begins at the next block. */
#include "sched/files/archive/tar_writer.h"

#include <inttypes.h>
#include <stdio.h>

#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define NUMBER_LINE_MAX 24u

void tar_ranges_add(struct tar_ranges *ranges, uint64_t offset, uint64_t len)
{
	GROW(ranges->items, ranges->capacity, ranges->count + 1, 16);
	ranges->items[ranges->count++] = (struct tar_range){offset, len};
}

static bool append(struct tar_writer *w, struct bytes data)
{
	w->has_failed = w->has_failed || !w->write(w->context, data);
	w->position += data.len;
	return !w->has_failed;
}

static bool pad_until(struct tar_writer *w, uint64_t end)
{
	static const uint8_t zeros[8 * TAR_BLOCK_SIZE];

	while (!w->has_failed && w->position < end)
		(void)append(w, bytes_of(zeros, (size_t)min_u64(end - w->position, sizeof(zeros))));
	return !w->has_failed;
}

static void append_line(struct buffer *out, uint64_t number)
{
	char line[NUMBER_LINE_MAX];

	snprintf(line, sizeof(line), "%" PRIu64 "\n", number);
	buffer_must_append(out, bytes_str(line));
}

/* Returns the size of their data. */
static uint64_t encode_ranges(const struct tar_ranges *ranges, struct buffer *out)
{
	uint64_t size = 0;

	append_line(out, ranges->count);
	for (size_t i = 0; i < ranges->count; i++) {
		append_line(out, ranges->items[i].offset);
		append_line(out, ranges->items[i].len);
		size += ranges->items[i].len;
	}
	return size;
}

bool tar_writer_begin_entry(struct tar_writer *w, struct tar_entry *entry,
			    const struct tar_ranges *ranges)
{
	AUTO_BUFFER headers = BUFFER_INIT(TAR_ATTRIBUTES_MAX);
	AUTO_BUFFER list = BUFFER_INIT((2 * ranges->count + 1) * NUMBER_LINE_MAX);

	entry->is_sparse = ranges->count > 0;
	entry->stored_size = entry->is_sparse ? encode_ranges(ranges, &list) : entry->size;
	entry->stored_size += tar_padded_size(list.len);
	tar_entry_encode(entry, &headers);
	if (w->on_entry)
		w->on_entry(w->entry_context, entry);
	if (!tar_writer_finish_entry(w) || !append(w, buffer_bytes(&headers)))
		return false;
	w->entry_end = w->position + tar_padded_size(entry->stored_size);
	if (!entry->is_sparse)
		return true;
	return append(w, buffer_bytes(&list)) && pad_until(w, tar_padded_size(w->position));
}

bool tar_writer_write(struct tar_writer *w, struct bytes data)
{
	must(w->has_failed || w->position + data.len <= w->entry_end);
	return append(w, data);
}

bool tar_writer_finish_entry(struct tar_writer *w)
{
	return pad_until(w, w->entry_end);
}

bool tar_writer_finish(struct tar_writer *w)
{
	if (w->end_note.len > 0 && pad_until(w, w->entry_end + TAR_BLOCK_SIZE))
		(void)append(w, w->end_note);
	return pad_until(w, w->entry_end + 2 * (uint64_t)TAR_BLOCK_SIZE);
}
