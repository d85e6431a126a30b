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
	return (struct movable_file){
		.kind = output->is_needed ? MOVABLE_NEEDED_OUTPUT : MOVABLE_CACHED_OUTPUT,
		.attempt = attempt_output(output->attempt),
		.ended_wall_us = output->ended_wall_us,
		.bytes = min_u64(output->size[STREAM_OUT] + output->size[STREAM_ERR],
				 output->disk_bytes),
		.exceeds_record = output->size[STREAM_OUT] > OUTPUT_TAIL_MAX ||
				  output->size[STREAM_ERR] > OUTPUT_TAIL_MAX,
		.state = &output->move->state};
}

/* `--results` stores an element's output with its files, even if it has been printed. */
static bool is_unread_cache(const struct stored_output *output)
{
	return !output->is_needed && output->size[STREAM_OUT] + output->size[STREAM_ERR] > 0 &&
	       (!output->move->was_read || output->has_needed_results);
}

/* NULL after the last. */
static const struct retained_outputs *queue_at(const struct spool *s, uint32_t index)
{
	if (index < 2)
		return index == 0 ? &s->evictable.held : &s->needed;
	return evictable_outputs_queue(&s->evictable, index - 2);
}

static bool next_output(const struct spool *s, struct movable_cursor *cursor,
			struct stored_output *out)
{
	const struct retained_outputs *queue;

	while (cursor->table_index < s->count) {
		struct spool_entry *entry = s->entries[s->count - ++cursor->table_index];

		if (entry->state != SPOOL_ACKED)
			continue;
		*out = stored_output_of_entry(entry);
		return true;
	}
	for (; (queue = queue_at(s, cursor->queue)); cursor->queue++, cursor->queue_index = 0) {
		const uint32_t count = retained_outputs_count(queue);

		if (cursor->queue_index == count)
			continue;
		*out = stored_output_of_retained(
			retained_outputs_at(queue, count - ++cursor->queue_index));
		return true;
	}
	return false;
}

bool movable_next(const struct spool *s, enum movable_kind last, struct movable_cursor *cursor)
{
	struct stored_output output;

	if (needed_next(s, &cursor->archives)) {
		cursor->file = of_archive(&cursor->archives);
		return true;
	}
	if (last >= MOVABLE_NEEDED_OUTPUT && needed_output_next(s, &cursor->needed_output)) {
		cursor->file = of_output(&cursor->needed_output.output);
		return true;
	}
	while (last >= MOVABLE_CACHED_OUTPUT && next_output(s, cursor, &output)) {
		if (!is_unread_cache(&output))
			continue;
		cursor->file = of_output(&output);
		return true;
	}
	return false;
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

void movable_mark_read(struct spool *s, struct attempt attempt)
{
	struct stored_output output;

	if (find_output(s, attempt, &output))
		output.move->was_read = true;
}
