/* Finds archives and output, in the spool's table and in its queues. */
#include "sched/worker/movable_files.h"

#include "core/base/minmax.h"
#include "sched/shared/proto/results/result_moves.h"

static struct movable_file of_archive(const struct needed_cursor *held)
{
	return (struct movable_file){.kind = MOVABLE_ARCHIVE,
				     .attempt = held->attempt,
				     .ended_wall_us = held->ended_wall_us,
				     .bytes = held->disk_bytes,
				     .is_unpacked = held->results->end == RESULTS_UNPACKED,
				     .state = &held->results->move_state};
}

static struct movable_file of_output(const struct stored_output *output)
{
	const bool exceeds_record = output->size[STREAM_OUT] > OUTPUT_TAIL_MAX ||
				    output->size[STREAM_ERR] > OUTPUT_TAIL_MAX;
	/* Without a mark, it is cache once the archive beside it is. */
	const bool is_needed =
		output->is_needed || (output->has_needed_results && output->move->is_needed);
	const uint64_t size = output->size[STREAM_OUT] + output->size[STREAM_ERR];

	return (struct movable_file){
		.kind = is_needed ? MOVABLE_NEEDED_OUTPUT : MOVABLE_CACHED_OUTPUT,
		.attempt = attempt_output(output->attempt),
		.ended_wall_us = output->ended_wall_us,
		.bytes = output->is_lost ? output->disk_bytes : min_u64(size, output->disk_bytes),
		.exceeds_record = exceeds_record,
		.state = &output->move->state};
}

static bool next_output(const struct spool *s, enum movable_kind kind, struct output_cursor *cursor,
			struct movable_file *out)
{
	while (stored_output_next(s, kind == MOVABLE_CACHED_OUTPUT, cursor)) {
		*out = of_output(&cursor->output);
		if (out->kind == kind && out->bytes > 0)
			return true;
	}
	return false;
}

bool movable_next(const struct spool *s, enum movable_kind last, struct movable_cursor *cursor)
{
	if (needed_next(s, &cursor->archives)) {
		cursor->file = of_archive(&cursor->archives);
		return true;
	}
	if (last >= MOVABLE_NEEDED_OUTPUT &&
	    next_output(s, MOVABLE_NEEDED_OUTPUT, &cursor->needed_output, &cursor->file))
		return true;
	return last >= MOVABLE_CACHED_OUTPUT &&
	       next_output(s, MOVABLE_CACHED_OUTPUT, &cursor->cached_output, &cursor->file);
}

bool movable_next_unmoved(const struct spool *s, enum movable_kind last,
			  struct movable_cursor *cursor)
{
	while (movable_next(s, last, cursor))
		if (*cursor->file.state != MOVE_DONE)
			return true;
	return false;
}

bool movable_find(struct spool *s, struct attempt attempt, struct movable_file *out)
{
	struct stored_output output;
	struct needed_cursor held;

	if (attempt_is_output(attempt)) {
		if (!stored_output_find(s, attempt_itself(attempt), &output))
			return false;
		*out = of_output(&output);
		return true;
	}
	if (!needed_find(s, attempt, &held))
		return false;
	*out = of_archive(&held);
	return true;
}
