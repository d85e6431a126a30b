/* The files in the spool that a drain or leave has the director copy (moves.h). */
#pragma once

#include "sched/worker/needed_output.h"
#include "sched/worker/needed_results.h"

/* Each includes those before it, and they are visited in this order. */
enum movable_kind {
	MOVABLE_ARCHIVE,       /* needed results */
	MOVABLE_NEEDED_OUTPUT, /* as far as the director has said */
	MOVABLE_CACHED_OUTPUT,
};

struct movable_file {
	enum movable_kind kind;
	struct attempt attempt; /* with ATTEMPT_OUTPUT, unless it is an archive */
	uint64_t ended_wall_us;
	uint64_t bytes;
	bool is_unpacked;
	bool exceeds_record; /* it is output, and a stream is longer than the job's record keeps */
	uint8_t *state;      /* enum move_state; borrowed from the spool */
};

struct movable_cursor {
	struct movable_file file;
	struct needed_cursor archives;
	struct output_cursor needed_output, cached_output;
};

/* Advance a cursor that starts as zero. Returns false after the last file of the kind `last`. */
bool movable_next(const struct spool *s, enum movable_kind last, struct movable_cursor *cursor);
/* The same for those that would be lost with this worker, as far as it knows. */
bool movable_next_unmoved(const struct spool *s, enum movable_kind last,
			  struct movable_cursor *cursor);
bool movable_find(struct spool *s, struct attempt attempt, struct movable_file *out);
