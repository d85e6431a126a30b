/* Needed output is in the spool's table, in its own queue, or beside a needed archive. */
#include "sched/worker/needed_output.h"

void needed_output_keep(struct spool *s, struct spool_entry *entry)
{
	if (entry->out_size + entry->err_size == 0)
		return;
	entry->is_output_needed = true;
	s->results_changed = true;
}

void needed_output_release(struct spool *s, struct attempt attempt)
{
	struct spool_entry *entry = spool_find(s, attempt);

	if (entry) {
		entry->is_output_needed = false;
		return;
	}
	const struct retained_output *found = retained_outputs_find(&s->evictable.needed, attempt);

	if (found) {
		struct retained_output output = evictable_outputs_take(&s->evictable, found);

		output.is_needed = false;
		evictable_outputs_add(&s->evictable, (enum output_class)output.output_class,
				      &output);
		return;
	}
	found = retained_outputs_find(&s->needed, attempt);
	if (found)
		s->needed.items[found - s->needed.items].is_needed = false;
}

struct stored_output stored_output_of_entry(struct spool_entry *entry)
{
	return (struct stored_output){.attempt = entry->attempt,
				      .ended_wall_us = entry->ended_wall_us,
				      .size = {entry->out_size, entry->err_size},
				      .disk_bytes = entry->disk_bytes,
				      .is_lost = entry->state == SPOOL_LOST,
				      .is_needed = entry->is_output_needed,
				      .has_needed_results =
					      stored_result_is_needed(&entry->results),
				      .move = &entry->output_move};
}

struct stored_output stored_output_of_retained(const struct retained_output *output)
{
	return (struct stored_output){.attempt = output->attempt,
				      .ended_wall_us = output->ended_wall_us,
				      .size = {output->size[STREAM_OUT], output->size[STREAM_ERR]},
				      .disk_bytes = output->bytes,
				      .is_lost = output->is_lost,
				      .is_needed = output->is_needed,
				      .has_needed_results =
					      stored_result_is_needed(&output->results),
				      .move = (struct output_move *)&output->output_move};
}

static bool next_in_queue(const struct retained_outputs *queue, uint32_t *index,
			  struct output_cursor *cursor)
{
	while (*index < retained_outputs_count(queue)) {
		const struct retained_output *output = retained_outputs_at(queue, (*index)++);

		if (!output->is_needed)
			continue;
		cursor->output = stored_output_of_retained(output);
		return true;
	}
	return false;
}

bool needed_output_next(const struct spool *s, struct output_cursor *cursor)
{
	if (next_in_queue(&s->evictable.needed, &cursor->queue_index, cursor) ||
	    next_in_queue(&s->needed, &cursor->needed_index, cursor))
		return true;
	while (cursor->table_index < s->count) {
		struct spool_entry *entry = s->entries[cursor->table_index++];

		if (!entry->is_output_needed)
			continue;
		cursor->output = stored_output_of_entry(entry);
		return true;
	}
	return false;
}
