/* UPGRADE_FROM(0.6.0): its keeper and its launcher give a supervisor no status descriptor. That then
 * leaves its output_gaps for the agent in the archive's last block. Readers ignore that block, since the
 * empty one before it ends the archive. Delete this file and its uses. */
#pragma once

#include "core/base/bytes_ops.h"
#include "sched/proto/files/tar_header.h"
#include "sched/proto/results/output_gaps.h"
#include "sched/proto/results/results_footer.h"

/* Three little-endian numbers: the flags, `missing` and `unwritten`. Zeros mean that there is no note. */
#define GAPS_NOTE_SIZE 24u

enum { GAPS_NOTE_MEASURED = 1, GAPS_NOTE_INCOMPLETE = 2 };

static inline struct bytes gaps_note_encode(struct output_gaps gaps, uint8_t out[GAPS_NOTE_SIZE])
{
	put_u64(out, GAPS_NOTE_MEASURED | (gaps.is_incomplete ? GAPS_NOTE_INCOMPLETE : 0));
	put_u64(out + 8, gaps.missing);
	put_u64(out + 16, gaps.unwritten);
	return bytes_of(out, GAPS_NOTE_SIZE);
}

/* Its place in a RESULTS_FILE with this header, or 0 if that has no archive. */
static inline uint64_t gaps_note_offset(struct bytes header)
{
	if (results_archive_size(header) < 2 * TAR_BLOCK_SIZE)
		return 0;
	return results_archive_end(header) - TAR_BLOCK_SIZE;
}

static inline struct output_gaps gaps_note_decode(struct bytes note)
{
	const uint64_t flags = note.len == GAPS_NOTE_SIZE ? get_u64(note.data) : 0;

	if ((flags & ~(uint64_t)GAPS_NOTE_INCOMPLETE) != GAPS_NOTE_MEASURED)
		return (struct output_gaps){0};
	return (struct output_gaps){.missing = get_u64(note.data + 8),
				    .is_incomplete = (flags & GAPS_NOTE_INCOMPLETE) != 0,
				    .is_measured = true,
				    .unwritten = get_u64(note.data + 16)};
}
