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

static struct stored_output stored_output_of_entry(struct spool_entry *entry)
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

static struct stored_output stored_output_of_retained(const struct retained_output *output)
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

bool stored_output_find(struct spool *s, struct attempt attempt, struct stored_output *out)
{
	struct spool_entry *entry = spool_find(s, attempt);
	const struct retained_output *retained = entry ? NULL : spool_find_retained(s, attempt);

	if (entry)
		*out = stored_output_of_entry(entry);
	else if (retained)
		*out = stored_output_of_retained(retained);
	return entry || retained;
}

/* NULL after the last. */
static const struct retained_outputs *queue_at(const struct spool *s, bool with_cache,
					       uint32_t index)
{
	if (index == 0)
		return &s->needed;
	if (index == 1)
		return &s->evictable.needed;
	if (!with_cache)
		return NULL;
	return index == 2 ? &s->evictable.held : evictable_outputs_queue(&s->evictable, index - 3);
}

bool stored_output_next(const struct spool *s, bool with_cache, struct output_cursor *cursor)
{
	const struct retained_outputs *queue;

	while (cursor->table_index < s->count) {
		struct spool_entry *entry = s->entries[s->count - ++cursor->table_index];

		if (entry->state != SPOOL_ACKED && entry->state != SPOOL_LOST)
			continue;
		cursor->output = stored_output_of_entry(entry);
		return true;
	}
	for (; (queue = queue_at(s, with_cache, cursor->queue)); cursor->queue++) {
		const uint32_t count = retained_outputs_count(queue);

		if (cursor->queue_index < count) {
			const uint32_t i = cursor->queue_index++;

			cursor->output = stored_output_of_retained(
				retained_outputs_at(queue, with_cache ? count - 1 - i : i));
			return true;
		}
		cursor->queue_index = 0;
	}
	return false;
}

bool needed_output_next(const struct spool *s, struct output_cursor *cursor)
{
	while (stored_output_next(s, false, cursor))
		if (cursor->output.is_needed)
			return true;
	return false;
}
