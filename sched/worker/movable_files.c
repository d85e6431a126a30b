/* Finds archives and output, in the spool's table and in its queues. */
#include "sched/worker/movable_files.h"

#include "core/base/minmax.h"
#include "sched/proto/results/result_moves.h"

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
	const bool stays_with_results =
		output->has_needed_results && exceeds_record && !output->move->is_released;
	const uint64_t size = output->size[STREAM_OUT] + output->size[STREAM_ERR];

	return (struct movable_file){
		.kind = output->is_needed || stays_with_results ? MOVABLE_NEEDED_OUTPUT
								: MOVABLE_CACHED_OUTPUT,
		.attempt = attempt_output(output->attempt),
		.ended_wall_us = output->ended_wall_us,
		.bytes = output->is_lost ? output->disk_bytes : min_u64(size, output->disk_bytes),
		.exceeds_record = exceeds_record,
		.state = &output->move->state,
		.is_released = &output->move->is_released};
}

/* The queues that may have output of this kind. NULL after the last. */
static const struct retained_outputs *queue_at(const struct spool *s, enum movable_kind kind,
					       uint32_t index)
{
	if (index == 0)
		return &s->needed;
	if (kind == MOVABLE_NEEDED_OUTPUT)
		return index == 1 ? &s->evictable.needed : NULL;
	return index == 1 ? &s->evictable.held : evictable_outputs_queue(&s->evictable, index - 2);
}

static bool next_candidate(const struct spool *s, enum movable_kind kind, struct output_scan *scan,
			   struct stored_output *out)
{
	const struct retained_outputs *queue;

	while (scan->table_index < s->count) {
		struct spool_entry *entry = s->entries[s->count - ++scan->table_index];

		if (entry->state != SPOOL_ACKED && entry->state != SPOOL_LOST)
			continue;
		*out = stored_output_of_entry(entry);
		return true;
	}
	for (; (queue = queue_at(s, kind, scan->queue)); scan->queue++, scan->queue_index = 0) {
		const uint32_t count = retained_outputs_count(queue);

		if (scan->queue_index == count)
			continue;
		*out = stored_output_of_retained(
			retained_outputs_at(queue, count - ++scan->queue_index));
		return true;
	}
	return false;
}

static bool next_output(const struct spool *s, enum movable_kind kind, struct output_scan *scan,
			struct movable_file *out)
{
	for (struct stored_output output; next_candidate(s, kind, scan, &output);) {
		*out = of_output(&output);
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

static bool find_output(struct spool *s, struct attempt attempt, struct stored_output *out)
{
	struct spool_entry *entry = spool_find(s, attempt);
	const struct retained_output *retained = entry ? NULL : spool_find_retained(s, attempt);

	if (entry)
		*out = stored_output_of_entry(entry);
	else if (retained)
		*out = stored_output_of_retained(retained);
	return entry || retained;
}

bool movable_find(struct spool *s, struct attempt attempt, struct movable_file *out)
{
	struct stored_output output;
	struct needed_cursor held;

	if (attempt_is_output(attempt)) {
		if (!find_output(s, attempt_itself(attempt), &output))
			return false;
		*out = of_output(&output);
		return true;
	}
	if (!needed_find(s, attempt, &held))
		return false;
	*out = of_archive(&held);
	return true;
}
