/* Each owner's queues of output, and the order of eviction among them. */
#include "sched/worker/evictable_output.h"

#include <stdlib.h>

#include "core/base/grow.h"

static void owner_output_fini(struct owner_output *owner)
{
	for (int i = 0; i < OUTPUT_CLASS_COUNT; i++)
		retained_outputs_fini(&owner->queues[i]);
}

void evictable_outputs_fini(struct evictable_outputs *outputs)
{
	for (uint32_t i = 0; i < outputs->owner_count; i++)
		owner_output_fini(&outputs->owners[i]);
	free(outputs->owners);
	output_holds_fini(&outputs->holds);
	retained_outputs_fini(&outputs->held);
	retained_outputs_fini(&outputs->needed);
	*outputs = (struct evictable_outputs){0};
}

struct owner_output *evictable_outputs_of(struct evictable_outputs *outputs, uint32_t owner)
{
	uint32_t i;

	LOWER_BOUND(i, 0, outputs->owner_count, outputs->owners[i].owner < owner);
	if (i == outputs->owner_count || outputs->owners[i].owner != owner) {
		GROW(outputs->owners, outputs->owner_capacity, outputs->owner_count + 1, 4);
		INSERT_AT(outputs->owners, outputs->owner_count, i,
			  (struct owner_output){.owner = owner});
	}
	return &outputs->owners[i];
}

static bool is_measured(enum output_class output_class, enum output_measure measure)
{
	return measure == OUTPUT_BY_BYTES ||
	       (output_class == OUTPUT_LARGE) == (measure == OUTPUT_BY_LARGE_COUNT);
}

static uint64_t measure_class(const struct owner_output *owner, enum output_class output_class,
			      enum output_measure measure)
{
	const struct retained_outputs *queue = &owner->queues[output_class];

	if (!is_measured(output_class, measure))
		return 0;
	return measure == OUTPUT_BY_BYTES ? queue->bytes : retained_outputs_count(queue);
}

static uint64_t measure_owner(const struct owner_output *owner, enum output_measure measure)
{
	uint64_t sum = 0;

	for (enum output_class i = 0; i < OUTPUT_CLASS_COUNT; i++)
		sum += measure_class(owner, i, measure);
	return sum;
}

static uint32_t *count_of(struct evictable_outputs *outputs, enum output_class output_class)
{
	return output_class == OUTPUT_LARGE ? &outputs->large_count : &outputs->count;
}

static void forget_if_empty(struct evictable_outputs *outputs, struct owner_output *owner)
{
	const uint32_t index = (uint32_t)(owner - outputs->owners);

	if (measure_owner(owner, OUTPUT_BY_COUNT) + measure_owner(owner, OUTPUT_BY_LARGE_COUNT) > 0)
		return;
	owner_output_fini(owner);
	REMOVE_AT(outputs->owners, outputs->owner_count, index);
}

void evictable_outputs_add(struct evictable_outputs *outputs, enum output_class output_class,
			   const struct retained_output *output)
{
	struct retained_output copy = *output;

	copy.output_class = (uint8_t)output_class;
	if (copy.is_needed) {
		retained_outputs_add(&outputs->needed, &copy);
		return;
	}
	if (output_holds_cover(&outputs->holds, copy.attempt)) {
		retained_outputs_add(&outputs->held, &copy);
		return;
	}
	struct owner_output *owner = evictable_outputs_of(outputs, output->owner);

	retained_outputs_add(&owner->queues[output_class], &copy);
	*count_of(outputs, output_class) += 1;
	outputs->bytes += copy.bytes;
}

struct retained_output evictable_outputs_take(struct evictable_outputs *outputs,
					      const struct retained_output *output)
{
	if (output->is_needed)
		return retained_outputs_take(&outputs->needed, output);
	if (retained_outputs_find(&outputs->held, output->attempt) == output)
		return retained_outputs_take(&outputs->held, output);
	struct owner_output *owner = evictable_outputs_of(outputs, output->owner);
	const struct retained_output taken =
		retained_outputs_take(&owner->queues[output->output_class], output);

	*count_of(outputs, (enum output_class)taken.output_class) -= 1;
	outputs->bytes -= taken.bytes;
	forget_if_empty(outputs, owner);
	return taken;
}

const struct retained_outputs *evictable_outputs_queue(const struct evictable_outputs *outputs,
						       uint32_t index)
{
	if (index / OUTPUT_CLASS_COUNT >= outputs->owner_count)
		return NULL;
	return &outputs->owners[index / OUTPUT_CLASS_COUNT].queues[index % OUTPUT_CLASS_COUNT];
}

const struct retained_output *evictable_outputs_find(const struct evictable_outputs *outputs,
						     struct attempt attempt)
{
	const struct retained_output *found = retained_outputs_find(&outputs->held, attempt);
	const struct retained_outputs *queue;

	for (uint32_t i = 0; !found && (queue = evictable_outputs_queue(outputs, i)); i++)
		found = retained_outputs_find(queue, attempt);
	return found ? found : retained_outputs_find(&outputs->needed, attempt);
}

static const struct retained_output *find_held(const struct evictable_outputs *outputs,
					       struct id job)
{
	const struct retained_outputs *queue;

	for (uint32_t i = 0; (queue = evictable_outputs_queue(outputs, i)); i++)
		for (uint32_t k = queue->first; k < queue->end; k++)
			if (id_equal(queue->items[k].attempt.job, job) &&
			    output_holds_cover(&outputs->holds, queue->items[k].attempt))
				return &queue->items[k];
	return NULL;
}

/* Adding it chooses its queue anew. */
static void requeue(struct evictable_outputs *outputs, const struct retained_output *output)
{
	const struct retained_output taken = evictable_outputs_take(outputs, output);

	evictable_outputs_add(outputs, (enum output_class)taken.output_class, &taken);
}

void evictable_outputs_hold(struct evictable_outputs *outputs, struct id job)
{
	const struct retained_output *output;

	while ((output = find_held(outputs, job)) != NULL)
		requeue(outputs, output);
}

void evictable_outputs_release(struct evictable_outputs *outputs)
{
	for (uint32_t i = retained_outputs_count(&outputs->held); i-- > 0;) {
		const struct retained_output *output = retained_outputs_at(&outputs->held, i);

		if (!output_holds_cover(&outputs->holds, output->attempt))
			requeue(outputs, output);
	}
}

/* Either may be NULL. */
static const struct retained_output *older_of(const struct retained_output *a,
					      const struct retained_output *b)
{
	return !a || (b && b->ended_wall_us < a->ended_wall_us) ? b : a;
}

const struct retained_output *evictable_outputs_oldest(const struct evictable_outputs *outputs)
{
	const struct retained_output *oldest = NULL;
	const struct retained_outputs *queue;

	for (uint32_t i = 0; (queue = evictable_outputs_queue(outputs, i)); i++)
		oldest = older_of(oldest, retained_outputs_oldest(queue));
	return oldest;
}

void evictable_outputs_weigh(struct evictable_outputs *outputs, enum output_measure measure)
{
	for (uint32_t i = outputs->owner_count; i-- > 0;) {
		outputs->owners[i].weight = measure_owner(&outputs->owners[i], measure);
		forget_if_empty(outputs, &outputs->owners[i]);
	}
}

struct owner_output *evictable_outputs_heaviest(const struct evictable_outputs *outputs)
{
	struct owner_output *heaviest = NULL;

	for (uint32_t i = 0; i < outputs->owner_count; i++)
		if (outputs->owners[i].weight > (heaviest ? heaviest->weight : 0))
			heaviest = &outputs->owners[i];
	return heaviest;
}

static const struct retained_output *oldest_of_class(const struct owner_output *owner,
						     enum output_class output_class,
						     enum output_measure measure)
{
	return is_measured(output_class, measure)
		       ? retained_outputs_oldest(&owner->queues[output_class])
		       : NULL;
}

/* Successes go first, but keep a tenth, so that a client can still read the latest. */
static const struct retained_output *owner_output_next(const struct owner_output *owner,
						       enum output_measure measure)
{
	const uint64_t all = measure_owner(owner, measure);
	const struct retained_output *success =
		older_of(oldest_of_class(owner, OUTPUT_PLAIN, measure),
			 oldest_of_class(owner, OUTPUT_LARGE, measure));

	if (all - measure_class(owner, OUTPUT_PREFERRED, measure) > all / 10)
		return success;
	return older_of(success, oldest_of_class(owner, OUTPUT_PREFERRED, measure));
}

const struct retained_output *evictable_outputs_next(const struct evictable_outputs *outputs,
						     const struct owner_output *owner,
						     enum output_measure measure)
{
	const struct retained_output *own = owner_output_next(owner, measure);
	const struct owner_output *first = &outputs->owners[0];

	if (first->owner != OUTPUT_OWNER_UNKNOWN)
		return own;
	return older_of(own, owner_output_next(first, measure));
}
