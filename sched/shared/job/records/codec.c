/* The codec for job records.
 *
 * A record is an array of base fields followed by optional groups. A group is written
 * only if it or a later one is in use, which keeps the records of simple jobs small. */
#include "sched/shared/job/records/codec.h"

#include "core/base/must.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/old_data/job_reasons.h"
#include "sched/shared/proto/protocol_fields.h"

enum { RECORD_VERSION = 1 };

static bool has_step_fields(const void *record)
{
	const struct job *job = record;

	return job->failed_tries || !id_is_none(job->workdir_worker) || job->workdir_attempt ||
	       job->due_us || job->step_results.len;
}

static bool has_writes(const void *record)
{
	return ((const struct job *)record)->writes.is_measured;
}

CODEC_ADAPTERS(pattern_set, struct pattern_set, pack_bin(p, pattern_set_bitmap(value)),
	       pattern_set_assign(value, unpack_bin(u, PATTERN_SET_SIZE_MAX)));

static bool has_parallel_block(const void *record)
{
	return ((const struct job *)record)->parallel_steps.len > 0;
}

static bool has_array_fields(const void *record)
{
	const struct job *job = record;

	return job->archived_unsuccessful || job_is_array(job) || job_is_element(job);
}

static bool has_resources(const void *record)
{
	const struct job *job = record;

	return job->usage.cpu_us || job->usage.peak_memory || device_masks_any(&job->devices);
}

static bool has_losses(const void *record)
{
	return ((const struct job *)record)->losses.count > 0;
}

static bool has_history(const void *record)
{
	const struct job *job = record;

	return job->ready_us || job->history.len;
}

static bool has_checkpoint_copy(const void *record)
{
	return ((const struct job *)record)->checkpoint.copy != CHECKPOINT_COPY_OLD;
}

static bool has_checkpoint(const void *record)
{
	return ((const struct job *)record)->checkpoint.checked_attempt > 0;
}

/* Not if the text says the same to old_job_reason_from_text(), and that decides nothing. */
static bool has_reasons(const void *record)
{
	const struct job *job = record;

	return job->archived_unsuccessful || job->end_reason > END_REASON_OTHER ||
	       (job->end_reason == END_REASON_OTHER &&
		old_job_reason_from_text(job->reason) != END_REASON_OTHER);
}

/* The job cannot run again. */
static bool drops_secrets(const struct job *job)
{
	return job->state == JOB_DONE || job->state == JOB_CANCELLED;
}

static bool has_dropped_secrets(const void *record)
{
	const struct job *job = record;

	return job->had_secrets || (drops_secrets(job) && job->spec.exec_options.secrets.len > 0);
}

static void pack_spec(struct pack *p, const struct job *job)
{
	struct job_spec spec = job->spec;

	if (drops_secrets(job))
		spec.exec_options.secrets = (struct bytes){0};
	pack_array(p, job_spec_field_count(&spec));
	job_spec_encode(p, &spec);
}

static enum err check_job(struct job *job)
{
	const bool is_assigned = job_state_is_assigned(job->state);

	old_job_reasons_complete(job);
	if (job->losses.count == 0)
		job->losses = (struct job_losses){0};
	if (!has_checkpoint(job))
		job->checkpoint = (struct job_checkpoint){0};
	if (!checkpoint_is_valid(&job->checkpoint))
		return ERR_MALFORMED;
	if (job->state == JOB_NONE || job->progress.next_index > 2 * ARRAY_INDEX_MAX)
		return ERR_MALFORMED;
	if (job_is_array(job) && (job_is_element(job) || is_assigned))
		return ERR_MALFORMED;
	if (job->awaits_turn &&
	    (!job_is_element(job) || (job->state != JOB_PENDING && job->state != JOB_STOPPED)))
		return ERR_MALFORMED;
	if (is_assigned && job->parallel_steps.len == 0 &&
	    (job->attempt == 0 || id_is_none(job->worker)))
		return ERR_MALFORMED;
	if (job_spec_task_count(&job->spec) > STEPS_MAX)
		return ERR_MALFORMED;
	if (job->step >= job_spec_step_count(&job->spec))
		return ERR_MALFORMED;
	return OK;
}

/* What the table is decoded into. */
struct job_reader {
	struct job job;  /* must be first */
	bool is_trusted; /* the lists need no validation */
};

static bool is_trusted(const struct job *job)
{
	return ((const struct job_reader *)job)->is_trusted;
}

/* Returns its bytes, or none if it is empty. */
static struct bytes skip_list(struct unpack *u)
{
	const struct bytes start = u->remaining;
	const uint32_t count = unpack_array(u, 0);

	unpack_skip(u, count);
	return count > 0 ? unpack_since(u, start) : (struct bytes){0};
}

static void unpack_parallel_block(struct unpack *u, struct job *job)
{
	struct unpack block;

	if (!is_trusted(job)) {
		job->parallel_steps = parallel_steps_decode(u, &job->restart_pending);
		return;
	}
	job->parallel_steps = skip_list(u);
	if (unpack_init_array(&block, job->parallel_steps) > 0)
		job->restart_pending = unpack_bool(&block);
}

CODEC_ADAPTERS(spec, struct job, pack_spec(p, value),
	       job_spec_decode(u, unpack_array(u, 1), &value->spec));
CODEC_ADAPTERS(had_secrets, struct job, pack_bool(p, has_dropped_secrets(value)),
	       value->had_secrets = unpack_bool(u));
CODEC_ADAPTERS(blob_id, struct blob_id, blob_id_encode(p, value), *value = blob_id_decode(u));
CODEC_ADAPTERS(step_results, struct job, field_encode_array(p, value->step_results),
	       value->step_results = is_trusted(value) ? skip_list(u) : step_results_decode(u));
CODEC_ADAPTERS(history, struct job, field_encode_array(p, value->history),
	       value->history = is_trusted(value) ? skip_list(u) : attempt_history_decode(u));
CODEC_ADAPTERS(parallel_block, struct job, field_encode_array(p, value->parallel_steps),
	       unpack_parallel_block(u, value));

CODEC_TABLE(job, job,
	    FIELD_VERSION(RECORD_VERSION),
	    FIELD_ID(id),
	    FIELD_ENUM(state, JOB_STATE_COUNT),
	    FIELD_U32(step),
	    FIELD_U32(attempt),
	    FIELD_ID(worker),
	    FIELD_U64(worker_boot),
	    FIELD_U32(rejections),
	    FIELD_U32(uid),
	    FIELD_U64(submitted_us),
	    FIELD_U64(assigned_us),
	    FIELD_U64(ended_us),
	    FIELD_OF_MESSAGE(spec),
	    FIELD_I32(exit_code),
	    FIELD_I32(signal),
	    FIELD_U64(started_us),
	    FIELD_U64(out_size),
	    FIELD_U64(err_size),
	    FIELD_BIN(out_tail, OUTPUT_TAIL_MAX),
	    FIELD_BIN(err_tail, OUTPUT_TAIL_MAX),
	    FIELD_STR(reason),
	    FIELDS_IF(has_step_fields,
		      FIELD_U32(failed_tries),
		      FIELD_ID(workdir_worker),
		      FIELD_U32(workdir_attempt),
		      FIELD_U64(due_us),
		      FIELD_OF_MESSAGE(step_results)),
	    FIELDS_IF(has_parallel_block, FIELD_OF_MESSAGE(parallel_block)),
	    FIELDS_IF(has_array_fields,
		      FIELD_BOOL(archived_unsuccessful),
		      FIELD_U32(progress.next_index),
		      FIELD_U32(progress.succeeded),
		      FIELD_U32(progress.failed),
		      FIELD_U64(progress.retried_us),
		      FIELD_BOOL(progress.cancelled),
		      FIELD_ID(array_id),
		      FIELD_U32(array_index)),
	    FIELDS_IF_SET(FIELD_STR(owner)),
	    FIELDS_IF(has_resources,
		      FIELD_U64(usage.cpu_us),
		      FIELD_U64(usage.peak_memory),
		      FIELD_CUSTOM(devices, device_masks)),
	    FIELDS_IF(has_losses,
		      FIELD_U32(losses.count),
		      FIELD_U32(losses.last_attempt),
		      FIELD_BOOL(losses.limit_reached)),
	    FIELDS_IF_SET(FIELD_STR(account)),
	    FIELDS_IF(has_history, FIELD_U64(ready_us), FIELD_OF_MESSAGE(history)),
	    FIELDS_IF_SET(FIELD_BOOL(requeue)),
	    FIELDS_IF_SET(FIELD_U64(results_kept_until_us)),
	    FIELDS_IF(has_checkpoint,
		      FIELD_CUSTOM(checkpoint.blob, blob_id),
		      FIELD_U32(checkpoint.attempt),
		      FIELD_U32(checkpoint.checked_attempt),
		      FIELD_ENUM(checkpoint.outcome, CHECKPOINT_OUTCOME_COUNT)),
	    FIELDS_IF_SET(FIELD_BOOL(start_announced)),
	    FIELDS_IF_SET(FIELD_BOOL(preempted)),
	    FIELDS_IF_SET(FIELD_U32(results.keep_s),
			  FIELD_U64(results.bytes),
			  FIELD_U64(results.confirmed_us),
			  FIELD_U64(results.deleted_us)),
	    FIELDS_IF_SET(FIELD_U32(results.released_count)),
	    FIELDS_IF_SET(FIELD_BOOL(fits_workers)),
	    FIELDS_IF_SET(FIELD_U64(real_end_us)),
	    FIELDS_IF_SET(FIELD_BOOL(awaits_turn),
			  FIELD_BOOL(has_own_priority),
			  FIELD_BOOL(has_own_timeout)),
	    FIELDS_IF_SET(FIELD_U32(progress.cancelled_count),
			  FIELD_U64(progress.started_us),
			  FIELD_BOOL(progress.follows),
			  FIELD_BOOL(progress.rest_cancelled)),
	    FIELDS_IF_SET(FIELD_U32(port_shift)),
	    FIELDS_IF_SET(FIELD_BOOL(progress.has_reader)),
	    FIELDS_IF_SET(FIELD_U32(checkpoint.results_attempt),
			  FIELD_BOOL(checkpoint.has_no_results)),
	    FIELDS_IF(has_reasons,
		      FIELD_ENUM(end_reason, END_REASON_LIMIT),
		      FIELD_ENUM(archived_state, JOB_STATE_COUNT)),
	    FIELDS_IF_SET(FIELD_BOOL(progress.is_unread)),
	    FIELDS_IF_SET(FIELD_FIXED(results.unpacked.steps),
			  FIELD_TEXT(results.unpacked.directory, UNPACKED_PATH_MAX),
			  FIELD_U32(results.unpacked.step),
			  FIELD_FIXED(results.unpacked.evicted)),
	    FIELDS_IF_SET(FIELD_U32(shortages.count), FIELD_U32(shortages.lone_count)),
	    FIELDS_IF(has_writes,
		      FIELD_BOOL(writes.is_measured),
		      FIELD_CUSTOM(writes.unwritten, pattern_set)),
	    FIELDS_IF_SET(FIELD_U64(results.until_us), FIELD_BOOL(results.was_read)),
	    FIELDS_IF(has_checkpoint_copy,
		      FIELD_ENUM(checkpoint.copy, CHECKPOINT_COPY_COUNT),
		      FIELD_ID(checkpoint.worker),
		      FIELD_BOOL(checkpoint.awaits_worker),
		      FIELD_CUSTOM(checkpoint.earlier_blob, blob_id),
		      FIELD_U32(checkpoint.earlier_attempt)),
	    FIELDS_IF_SET(FIELD_U32(results.directory_attempt)),
	    FIELDS_IF_SET(FIELD_U64(results.output_bytes),
			  FIELD_U64(results.output_released_us),
			  FIELD_U64(results.output_until_us),
			  FIELD_BOOL(results.is_output_unwanted)),
	    FIELDS_IF_SET(FIELD_U64(always.digest),
			  FIELD_U64(always.fence),
			  FIELD_U32(always.restarts)),
	    FIELDS_IF_SET(FIELD_BOOL(always.inherits_place),
			  FIELD_ID(always.room)),
	    FIELDS_IF_SET(FIELD_ID(origin.original), FIELD_BOOL(origin.is_manual_run)),
	    FIELDS_IF(has_dropped_secrets, FIELD_OF_MESSAGE(had_secrets)));

static enum err decode_job(struct bytes record, bool trusts_lists, struct job *out)
{
	struct job_reader reader;

	reader.is_trusted = trusts_lists;
	enum err err = codec_decode_new(job_table(), record, &reader, sizeof(reader.job));

	if (err == OK)
		err = check_job(&reader.job);
	if (err == OK && !trusts_lists && !parallel_block_is_valid(&reader.job))
		err = ERR_MALFORMED;
	if (err == OK)
		*out = reader.job;
	return err;
}

enum err job_decode(struct bytes record, struct job *out)
{
	return decode_job(record, false, out);
}

enum err job_decode_trusted(struct bytes record, struct job *out)
{
	return decode_job(record, true, out);
}

enum err job_encode(const struct job *job, struct buffer *out)
{
	must(job->state != JOB_NONE);
	must(!job->is_step_view);
	return codec_encode(job_table(), job, out);
}

bool job_record_read(const struct kv *map, struct id id, struct job *out)
{
	struct bytes record;

	return state_find(map, state_key_job(id), &record) && job_decode(record, out) == OK;
}
