/* UPGRADE_FROM(0.6.0): its keeper and its launcher give a supervisor no status descriptor. That then
 * leaves its output_gaps for the agent in the archive's last block. Readers ignore that block, since the
 * empty one before it ends the archive. Delete this file and its uses. */
#pragma once

#include "core/base/bytes_ops.h"
#include "sched/shared/proto/files/tar_header.h"
#include "sched/shared/proto/results/output_gaps.h"
#include "sched/shared/proto/results/results_footer.h"

/* The flags as a little-endian number, then `missing` and `unwritten`. Zeros mean that there is no note.
 * It has room for the first 2,016 patterns. */
#define GAPS_NOTE_SIZE        TAR_BLOCK_SIZE
#define GAPS_NOTE_FLAGS_SIZE  8u
#define GAPS_NOTE_BITMAP_SIZE ((GAPS_NOTE_SIZE - GAPS_NOTE_FLAGS_SIZE) / 2)

enum { GAPS_NOTE_MEASURED = 1, GAPS_NOTE_INCOMPLETE = 2 };

static inline void gaps_note_put_bitmap(uint8_t *out, struct bytes bitmap)
{
	for (size_t i = 0; i < GAPS_NOTE_BITMAP_SIZE; i++)
		out[i] = i < bitmap.len ? bitmap.data[i] : 0;
}

static inline struct bytes gaps_note_get_bitmap(const uint8_t *data)
{
	size_t len = GAPS_NOTE_BITMAP_SIZE;

	while (len > 0 && data[len - 1] == 0)
		len--;
	return bytes_of(data, len);
}

static inline struct bytes gaps_note_encode(struct output_gaps gaps, uint8_t out[GAPS_NOTE_SIZE])
{
	uint8_t *bitmaps = out + GAPS_NOTE_FLAGS_SIZE;

	put_u64(out, GAPS_NOTE_MEASURED | (gaps.is_incomplete ? GAPS_NOTE_INCOMPLETE : 0));
	gaps_note_put_bitmap(bitmaps, gaps.missing);
	gaps_note_put_bitmap(bitmaps + GAPS_NOTE_BITMAP_SIZE, gaps.unwritten);
	return bytes_of(out, GAPS_NOTE_SIZE);
}

/* Its place in a RESULTS_FILE with this header, or 0 if that has no archive. */
static inline uint64_t gaps_note_offset(struct bytes header)
{
	if (results_archive_size(header) < 2 * TAR_BLOCK_SIZE)
		return 0;
	return results_archive_end(header) - TAR_BLOCK_SIZE;
}

/* The result borrows from `note`. */
static inline struct output_gaps gaps_note_decode(struct bytes note)
{
	const uint64_t flags = note.len == GAPS_NOTE_SIZE ? get_u64(note.data) : 0;

	if ((flags & ~(uint64_t)GAPS_NOTE_INCOMPLETE) != GAPS_NOTE_MEASURED)
		return (struct output_gaps){0};
	const uint8_t *bitmaps = note.data + GAPS_NOTE_FLAGS_SIZE;

	return (struct output_gaps){.missing = gaps_note_get_bitmap(bitmaps),
				    .is_incomplete = (flags & GAPS_NOTE_INCOMPLETE) != 0,
				    .is_measured = true,
				    .unwritten =
					    gaps_note_get_bitmap(bitmaps + GAPS_NOTE_BITMAP_SIZE)};
}
