/* The retained output queue: a sorted array that is compacted when over half of it is unused. */
#include "sched/worker/retained_output.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/grow.h"
#include "core/base/must.h"
#include "core/base/state_table.h"

static const unsigned allowed_next[RESULT_STATE_COUNT] = {
	[RESULT_NONE] = STATE(RESULT_NEEDED),
	[RESULT_NEEDED] = STATE(RESULT_SENT) | STATE(RESULT_CACHE) | STATE(RESULT_NONE),
	/* NEEDED again if the director has recorded the download, but still needs the archive */
	[RESULT_SENT] = STATE(RESULT_NEEDED) | STATE(RESULT_CACHE) | STATE(RESULT_NONE),
	/* NEEDED again for a new dependent */
	[RESULT_CACHE] = STATE(RESULT_NEEDED) | STATE(RESULT_NONE),
};

void stored_result_move(struct stored_result *result, enum result_state next)
{
	must_allow_move(allowed_next, result->state, next);
	result->state = (uint8_t)next;
}

void retained_outputs_fini(struct retained_outputs *outputs)
{
	free(outputs->items);
	*outputs = (struct retained_outputs){0};
}

uint32_t retained_outputs_count(const struct retained_outputs *outputs)
{
	return outputs->end - outputs->first;
}

static void reserve_one(struct retained_outputs *outputs)
{
	if (outputs->end < outputs->capacity)
		return;
	if (outputs->first > outputs->capacity / 2) {
		memmove(outputs->items, outputs->items + outputs->first,
			retained_outputs_count(outputs) * sizeof(*outputs->items));
		outputs->end -= outputs->first;
		outputs->first = 0;
		return;
	}
	GROW(outputs->items, outputs->capacity, outputs->end + 1, 16);
}

void retained_outputs_add(struct retained_outputs *outputs, const struct retained_output *output)
{
	retained_outputs_append(outputs, output);
	uint32_t i = outputs->end - 1;

	for (; i > outputs->first && outputs->items[i - 1].ended_wall_us > output->ended_wall_us;
	     i--)
		outputs->items[i] = outputs->items[i - 1];
	outputs->items[i] = *output;
}

void retained_outputs_append(struct retained_outputs *outputs, const struct retained_output *output)
{
	reserve_one(outputs);
	outputs->items[outputs->end++] = *output;
	outputs->bytes += output->bytes;
}

static int compare_end_times(const void *a, const void *b)
{
	const struct retained_output *x = a, *y = b;

	return (x->ended_wall_us > y->ended_wall_us) - (x->ended_wall_us < y->ended_wall_us);
}

void retained_outputs_sort(struct retained_outputs *outputs)
{
	if (retained_outputs_count(outputs) > 1)
		qsort(outputs->items + outputs->first, retained_outputs_count(outputs),
		      sizeof(*outputs->items), compare_end_times);
}

const struct retained_output *retained_outputs_find(const struct retained_outputs *outputs,
						    struct attempt attempt)
{
	/* Clients ask for the newest, while expiry and drains begin with the oldest. */
	for (uint32_t low = outputs->first, high = outputs->end; low < high; low++, high--) {
		if (attempt_equal(outputs->items[high - 1].attempt, attempt))
			return &outputs->items[high - 1];
		if (attempt_equal(outputs->items[low].attempt, attempt))
			return &outputs->items[low];
	}
	return NULL;
}

const struct retained_output *retained_outputs_oldest(const struct retained_outputs *outputs)
{
	return retained_outputs_count(outputs) == 0 ? NULL : &outputs->items[outputs->first];
}

const struct retained_output *retained_outputs_at(const struct retained_outputs *outputs,
						  uint32_t index)
{
	must(index < retained_outputs_count(outputs));
	return &outputs->items[outputs->first + index];
}

struct retained_output retained_outputs_take(struct retained_outputs *outputs,
					     const struct retained_output *item)
{
	struct retained_output *oldest = &outputs->items[outputs->first];
	const uint32_t index = (uint32_t)(item - oldest);
	const struct retained_output taken = *retained_outputs_at(outputs, index);

	must(outputs->bytes >= taken.bytes);
	outputs->bytes -= taken.bytes;
	outputs->first++;
	memmove(oldest + 1, oldest, index * sizeof(*oldest));
	return taken;
}
