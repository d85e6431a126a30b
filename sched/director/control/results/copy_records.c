/* The rules for releasing a copy, and the sweep that applies them to all records. */
#include "sched/director/control/results/copy_records.h"

#include "sched/director/control/context.h"
#include "sched/director/control/results/file_need.h"
#include "sched/director/control/results/keep_requests.h"
#include "sched/director/control/role/failover.h"
#include "sched/director/control/txn.h"
#include "sched/shared/job/records/output_sources.h"

/* The pause grows with the number of records, so that the sweeps' share of the CPU does not. */
#define PAUSE_US          UINT64_C(1000000)
#define PAUSE_PER_COPY_US UINT64_C(200)
/* Measuring the room visits every stored file. */
#define ROOM_VALID_US    SECOND_US

#define COPY_TOKEN_SLOTS 256u

struct copy_records_state {
	uint64_t sweep_us;      /* UINT64_MAX if there is no need */
	uint64_t next_sweep_us; /* the earliest */
	uint64_t swept_us;      /* when a sweep last left nothing to release */
	uint64_t release_token; /* of the last batch that releases a copy or a checkpoint */
	uint64_t pinned_bytes;
	uint32_t pinned_count;
	uint64_t room_bytes, room_valid_until_us;
	uint64_t batch_tokens[COPY_TOKEN_SLOTS]; /* of the last staged record, by job hash */
};

/* --- Which copies stay --- */

bool copy_records_is_kept(const struct director *d, const struct job_entry *entry,
			  const struct result_copy *copy)
{
	const struct attempt attempt = copy->attempt;
	struct job job;

	if (attempt_is_output(attempt))
		return file_is_needed(d, entry, FILE_OUTPUT) &&
		       txn_read_job(d, entry, &job) == OK &&
		       output_sources_include(&job, attempt, copy->worker);
	if (entry->ended && !entry->has_checkpoint)
		return file_need(d, entry, FILE_RESULTS).is_pinned;
	return txn_read_job(d, entry, &job) == OK && result_sources_may_include(&job, attempt) &&
	       (!entry->ended || file_need(d, entry, FILE_RESULTS).is_pinned);
}

bool copy_records_is_evictable(const struct job_entry *entry)
{
	return entry->has_checkpoint && job_state_is_assigned(entry->state);
}

/* The entry shows a staged change, but the job's record does not, and so may list another attempt's
 * archive. The commit reviews the copy. */
static bool awaits_commit(const struct job_entry *entry)
{
	return entry->has_checkpoint && !job_entry_is_committed(entry);
}

static bool has_expired(const struct director *d, const struct result_copy *copy)
{
	return copy->expires_us != 0 && d->wall_us >= copy->expires_us;
}

/* Otherwise its record goes when it is released. */
static bool copy_stays_as_cache(const struct director *d, const struct result_copy *copy)
{
	if (attempt_is_output(copy->attempt))
		return copy_state_is_stored(copy->state) && !has_expired(d, copy);
	return !copy->is_spare;
}

static bool copy_is_due_for_release(const struct director *d, const struct job_entry *entry,
				    const struct result_copy *copy)
{
	if (attempt_is_output(copy->attempt))
		return (copy->needed || copy->is_spare || has_expired(d, copy)) &&
		       !file_is_needed(d, entry, FILE_OUTPUT);
	if (awaits_commit(entry))
		return false;
	if (copy->is_spare)
		return !file_need(d, entry, FILE_RESULTS).is_spare &&
		       !copy_records_is_kept(d, entry, copy);
	return copy->needed &&
	       (copy_records_is_evictable(entry) || !copy_records_is_kept(d, entry, copy));
}

void copy_records_note_in_entry(const struct director *d, struct job_entry *entry,
				const struct result_copy *copy)
{
	struct job job;

	if (entry->has_copy || copy->is_spare || attempt_is_output(copy->attempt) ||
	    awaits_commit(entry))
		return;
	if (!entry->has_checkpoint) {
		entry->has_copy = entry->ended && copy->needed;
		return;
	}
	if (txn_read_job(d, entry, &job) != OK ||
	    !result_sources_include(&job, copy->attempt, copy->worker))
		return;
	if (copy_records_is_evictable(entry)) {
		entry->moves_interim_results = false;
	} else if (copy->needed || copy_state_is_stored(copy->state)) {
		entry->has_copy = entry->ended;
		entry->moves_interim_results = !entry->ended;
	}
}

void copy_records_review_interim(struct director *d, struct job_entry *entry)
{
	struct result_copy copy;
	struct bytes record;

	if (!state_find(d->map, result_copy_key(job_entry_attempt(entry)), &record) ||
	    result_copy_decode(record, &copy) != OK)
		return;
	copy_records_note_in_entry(d, entry, &copy);
	keep_requests_send_interim(d, entry);
	if (copy_is_due_for_release(d, entry, &copy))
		copy_records_sweep_soon(d);
}

/* --- Staging --- */

bool copy_records_may_stage(const struct director *d)
{
	return d->serving && txn_has_capacity(d) && !txn_is_blocked(d) && failover_may_commit(d);
}

static uint32_t token_slot(struct id job)
{
	return (uint32_t)(id_hash(job) % COPY_TOKEN_SLOTS);
}

static bool is_slot_staged(const struct director *d, uint32_t slot)
{
	return txn_is_uncommitted(d, d->copy_records->batch_tokens[slot]);
}

void copy_records_stage(struct director *d, const struct result_copy *copy)
{
	struct pending_batch *batch = pending_batches_current(&d->batches);

	d->copy_records->batch_tokens[token_slot(copy->attempt.job)] = batch->token;
	stage_put(d, batch, result_copy_key(copy->attempt),
		  ENCODE_RECORD(d, result_copy_encode, copy));
}

bool copy_records_are_staged(const struct director *d, struct id job)
{
	return is_slot_staged(d, token_slot(job));
}

static void count_if_pinned(struct copy_records_state *state, const struct result_copy *copy)
{
	if (result_copy_is_pinned(copy)) {
		state->pinned_bytes += copy->blob.size;
		state->pinned_count++;
	}
}

void copy_records_stage_outcome(struct director *d, const struct copy_task *task,
				const struct result_copy *copy)
{
	if (!result_copy_is_pinned(&task->copy))
		count_if_pinned(d->copy_records, copy);
	copy_records_stage(d, copy);
}

void copy_records_note_release(struct director *d, uint64_t batch_token)
{
	d->copy_records->release_token = batch_token;
}

/* A task waits for one sweep only, because a busy cluster always has another due. */
static bool is_release_pending(const struct director *d, const struct copy_task *task)
{
	const struct copy_records_state *state = d->copy_records;

	return (state->sweep_us != UINT64_MAX && state->swept_us <= task->awaited_since_us) ||
	       txn_is_uncommitted(d, state->release_token);
}

void copy_records_describe_usage(const struct director *d, struct copy_task *task)
{
	task->pinned_bytes = d->copy_records->pinned_bytes;
	task->pinned_count = d->copy_records->pinned_count;
	task->is_release_pending = is_release_pending(d, task);
}

uint32_t copy_records_pinned_count(const struct director *d)
{
	return d->copy_records->pinned_count;
}

bool copy_records_take_spare_room(struct director *d, uint64_t bytes)
{
	struct copy_records_state *state = d->copy_records;

	if (d->now_us >= state->room_valid_until_us) {
		state->room_bytes = d->config.spare_room(d->config.context);
		state->room_valid_until_us = d->now_us + ROOM_VALID_US;
	}
	if (bytes >= state->room_bytes)
		return false;
	state->room_bytes -= bytes;
	return true;
}

/* --- The sweep --- */

uint32_t copy_records_sweep(struct director *d, copy_release_handler *on_release)
{
	struct copy_records_state *state = d->copy_records;
	struct bytes key = state_key_prefix(STATE_RESULT_COPY), record, name;
	struct result_copy copy = {0};
	uint32_t count = 0;
	bool complete = true, has_skipped = false;
	bool was_staged[COPY_TOKEN_SLOTS]; /* before this sweep, which stages each record once */

	for (uint32_t slot = 0; slot < COPY_TOKEN_SLOTS; slot++)
		was_staged[slot] = is_slot_staged(d, slot);
	state->pinned_bytes = state->pinned_count = 0;
	for (; kv_next(d->map, key, &key, &record) == OK &&
	       state_key_kind(key, &name) == STATE_RESULT_COPY;
	     count++) {
		const bool is_valid = result_copy_decode(record, &copy) == OK;
		struct job_entry *entry =
			is_valid ? job_index_find(&d->jobs, copy.attempt.job) : NULL;

		if (entry)
			copy_records_note_in_entry(d, entry,
						   &copy); /* the index may have been rebuilt */
		if (entry && outbox_has_space(d->outbox))  /* its worker may have been away */
			keep_requests_send_interim(d, entry);
		if (entry && !copy_is_due_for_release(d, entry, &copy)) {
			count_if_pinned(state, &copy);
			continue;
		}
		if (entry && was_staged[token_slot(entry->id)]) {
			/* This record may be outdated, and must not overwrite its successor. */
			count_if_pinned(state, &copy);
			has_skipped = true;
			continue;
		}
		complete = complete && txn_has_capacity(d) && outbox_has_space(d->outbox);
		if (!complete)
			continue;
		state->release_token = pending_batches_current(&d->batches)->token;
		if (entry && copy_stays_as_cache(d, &copy)) {
			on_release(d, copy.attempt);
			copy.needed = copy.is_spare = false;
			copy_records_stage(d, &copy);
		} else {
			if (entry)
				state->batch_tokens[token_slot(entry->id)] = state->release_token;
			pending_batch_delete(&d->batches, pending_batches_current(&d->batches),
					     key);
		}
	}
	state->next_sweep_us = d->now_us + PAUSE_US + count * PAUSE_PER_COPY_US;
	state->sweep_us = complete && !has_skipped ? UINT64_MAX : state->next_sweep_us;
	if (state->sweep_us == UINT64_MAX)
		state->swept_us = d->now_us;
	return count;
}

void copy_records_sweep_soon(struct director *d)
{
	d->copy_records->sweep_us = d->copy_records->next_sweep_us;
}

uint64_t copy_records_next_sweep_us(const struct director *d)
{
	return d->copy_records->next_sweep_us;
}

uint64_t copy_records_sweep_due_us(const struct director *d)
{
	return d->copy_records->sweep_us;
}

static void copy_records_start(struct director *d)
{
	d->copy_records->release_token = d->copy_records->room_valid_until_us = 0;
	d->copy_records->sweep_us = UINT64_MAX;
}

const struct director_module copy_records_module = {
	.state = MODULE_STATE(copy_records),
	.start = copy_records_start,
};
