/* The director's counter of job numbers. */
#include "sched/director/control/jobs/job_numbers.h"

#include "core/base/bytes_ops.h"
#include "sched/director/control/context.h"
#include "sched/director/control/role/schema_upgrade.h"
#include "sched/shared/job/records/job_number.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/old_data/slurm_dependencies.h"
#include "sched/shared/state/schema_version.h"

struct job_numbers_state {
	struct job_numbering numbering; /* `next` is 0 until this director numbers a job */
	uint64_t staged_token;          /* of the batch that has `numbering`, or 0 */
};

static struct job_numbering load_numbering(const struct director *d, uint32_t random)
{
	const uint64_t generation = d->fence.epoch.generation;
	struct job_numbering numbering;

	if (!job_numbering_read(d->map, &numbering))
		return (struct job_numbering){.salt = random, .next = 1, .generation = generation};
	if (generation > numbering.generation)
		numbering.next +=
			(uint32_t)(generation - numbering.generation) * JOB_NUMBERS_PER_GENERATION;
	numbering.generation = generation;
	return numbering;
}

static void job_numbers_start(struct director *d)
{
	struct job_numbers_state *state = d->job_numbers;
	struct job_numbering stored;

	*state = (struct job_numbers_state){0};
	if (!old_slurm_level_had_old_rules(schema_version_read(d->map)) ||
	    !job_numbering_read(d->map, &stored))
		return;
	state->numbering = load_numbering(d, 0);
	state->numbering.old_rules_end = state->numbering.next;
}

void job_numbers_migrate(struct director *d, struct pending_batch *batch)
{
	if (old_slurm_level_had_old_rules(schema_version_read(d->map)))
		job_numbers_stage(d, batch);
}

/* By a job from before the numbers, or from before they wrapped around. */
static bool is_taken(const struct director *d, struct id id)
{
	struct state_key prefix = state_key_job(id);
	struct bytes key, value;

	prefix.len -= sizeof(id) - JOB_NUMBER_DIGITS / 2;
	return kv_next(d->map, state_key_bytes(&prefix), &key, &value) == OK &&
	       bytes_has_prefix(key, state_key_bytes(&prefix));
}

struct id job_numbers_take(struct director *d, const struct job_spec *spec, struct id id)
{
	struct job_numbering *numbering = &d->job_numbers->numbering;
	const uint32_t element_count = spec->array.step ? job_array_count(&spec->array) : 0;

	if (numbering->next == 0)
		*numbering = load_numbering(d, get_u32(id.b));
	if (numbering->secrets_known_from == 0 &&
	    schema_upgrade_committed(d) >= rpc_method_info(RPC_JOB_REPEAT)->level)
		numbering->secrets_known_from = numbering->next;
	do {
		if (numbering->next == 0 || numbering->next >= UINT32_MAX - element_count) {
			numbering->next = 1;
			numbering->old_rules_end = numbering->secrets_known_from = 0;
		}
		id = job_number_into_id(numbering->salt, numbering->next++, id);
	} while (is_taken(d, id));
	numbering->next += element_count;
	d->job_numbers->staged_token = 0;
	return id;
}

void job_numbers_stage(struct director *d, struct pending_batch *batch)
{
	struct job_numbers_state *state = d->job_numbers;

	if (state->numbering.next == 0 || state->staged_token == batch->token)
		return;
	pending_batch_put(&d->batches, batch, state_key_prefix(STATE_NUMBERS),
			  ENCODE_RECORD(d, job_numbering_encode, &state->numbering));
	state->staged_token = batch->token;
}

bool job_numbers_is_used(const struct director *d, uint32_t number)
{
	return number > 0 && number < load_numbering(d, 0).next;
}

uint32_t job_numbers_of(const struct director *d, const struct job *job)
{
	struct job_numbering numbering = d->job_numbers->numbering;

	if (numbering.next == 0 && !job_numbering_read(d->map, &numbering))
		return 0;
	if (!job_is_element(job))
		return job_number_from_id(numbering.salt, job->id);
	const struct job_entry *entry = job_index_find(&d->jobs, job->array_id);
	const struct array_state *array = entry ? job_index_as_array(&d->jobs, entry) : NULL;

	return array ? job_number_from_id(numbering.salt, job->array_id) + 1 +
			       job_array_position(&array->range, job->array_index)
		     : 0;
}

bool job_numbers_is_old(const struct director *d, const struct job *job)
{
	struct job_numbering numbering = d->job_numbers->numbering;

	if (numbering.next == 0 && !job_numbering_read(d->map, &numbering))
		return false;
	return job_number_from_id(numbering.salt, job_is_element(job) ? job->array_id : job->id) <
	       numbering.old_rules_end;
}

bool job_numbers_knows_secrets(const struct director *d, const struct job *job)
{
	const uint32_t first = load_numbering(d, 0).secrets_known_from;
	const uint32_t number = job_numbers_of(d, job);

	return first > 0 && number >= first && job_numbers_is_used(d, number);
}

const struct array_state *job_numbers_find_element(const struct director *d, uint32_t salt,
						   uint32_t number, uint32_t *index)
{
	for (uint32_t slot = 1; slot < d->jobs.arrays.capacity; slot++) {
		const struct array_state *array = d->jobs.arrays.slots[slot];

		if (array && array->entry &&
		    job_array_at(&array->range, number - job_number_from_id(salt, array->job) - 1,
				 index))
			return array;
	}
	return NULL;
}

const struct director_module job_numbers_module = {
	.state = MODULE_STATE(job_numbers),
	.start = job_numbers_start,
};
