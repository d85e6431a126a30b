/* Chooses an output's queue, and keeps the totals of the dormant one. */
#include "sched/worker/promised_outputs.h"

#include "core/base/minmax.h"

/* A small archive runs short of inodes first: its directory takes up to eight, and ext4 has one for
 * every 16 KiB by default. */
uint64_t promised_room_needed(uint64_t disk_bytes)
{
	return max_u64(disk_bytes, 8 * (UINT64_C(16) << 10));
}

void promised_outputs_fini(struct promised_outputs *outputs)
{
	retained_outputs_fini(&outputs->dormant);
	retained_outputs_fini(&outputs->active);
}

static bool is_dormant(const struct retained_output *output)
{
	const struct stored_result *result = &output->results;

	return result->delivery == DELIVERY_EXEMPT && result->state == RESULT_PROMISED &&
	       result->owner != 0;
}

/* Returns the queue to which the caller must add it. */
static struct retained_outputs *count_in(struct promised_outputs *outputs,
					 const struct retained_output *output)
{
	if (!is_dormant(output))
		return &outputs->active;
	outputs->dormant_room += promised_room_needed(output->bytes);
	return &outputs->dormant;
}

void promised_outputs_add(struct promised_outputs *outputs, const struct retained_output *output)
{
	retained_outputs_add(count_in(outputs, output), output);
}

void promised_outputs_append(struct promised_outputs *outputs, const struct retained_output *output)
{
	retained_outputs_append(count_in(outputs, output), output);
}

void promised_outputs_sort(struct promised_outputs *outputs)
{
	retained_outputs_sort(&outputs->dormant);
	retained_outputs_sort(&outputs->active);
}

const struct retained_output *promised_outputs_find(const struct promised_outputs *outputs,
						    struct attempt attempt)
{
	const struct retained_output *found = retained_outputs_find(&outputs->active, attempt);

	return found ? found : retained_outputs_find(&outputs->dormant, attempt);
}

static struct retained_output take_dormant(struct promised_outputs *outputs,
					   const struct retained_output *output)
{
	outputs->dormant_room -= promised_room_needed(output->bytes);
	return retained_outputs_take(&outputs->dormant, output);
}

bool promised_outputs_take(struct promised_outputs *outputs, struct attempt attempt,
			   struct retained_output *out)
{
	const struct retained_output *found = retained_outputs_find(&outputs->active, attempt);

	if (found) {
		*out = retained_outputs_take(&outputs->active, found);
		return true;
	}
	found = retained_outputs_find(&outputs->dormant, attempt);
	if (found)
		*out = take_dormant(outputs, found);
	return found != NULL;
}

void promised_outputs_move_dormant(struct promised_outputs *outputs)
{
	uint32_t kept = 0;

	while (kept < retained_outputs_count(&outputs->active)) {
		const struct retained_output *output = retained_outputs_at(&outputs->active, kept);

		if (!is_dormant(output)) {
			kept++;
			continue;
		}
		const struct retained_output taken =
			retained_outputs_take(&outputs->active, output);

		promised_outputs_add(outputs, &taken);
	}
}
