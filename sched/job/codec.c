/* The codec for job records.
 *
 * A record is an array of base fields followed by up to six optional groups. A group is written
 * only if it or a later one is in use, which keeps the records of simple jobs small. */
#include "sched/job/codec.h"

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/fields.h"
#include "sched/job/parallel_steps.h"

enum {
	RECORD_VERSION = 1,
	RECORD_FIELDS = 21,
	RECORD_STEPS = 5,    /* retries, workdir, due time and step results */
	RECORD_PARALLEL = 1, /* the current parallel block */
	/* Array fields and archived_unsuccessful. */
	RECORD_ARRAY = 8,
	RECORD_OWNER = 1,
	RECORD_RESOURCES = 3, /* usage and devices */
	RECORD_LOSSES = 3,
};

static bool has_step_fields(const struct job *job)
{
	return job->failed_tries || !id_is_none(job->workdir_worker) || job->workdir_attempt ||
	       job->due_us || job->step_results.len;
}

static bool has_array_fields(const struct job *job)
{
	return job->archived_unsuccessful || job_is_array(job) || job_is_element(job);
}

static void encode_progress(struct pack *p, const struct array_progress *progress)
{
	pack_u64(p, progress->next_index);
	pack_u64(p, progress->succeeded);
	pack_u64(p, progress->failed);
	pack_u64(p, progress->retried_us);
	pack_bool(p, progress->cancelled);
}

static struct array_progress decode_progress(struct unpack *u)
{
	struct array_progress progress;

	progress.next_index = unpack_u32(u);
	progress.succeeded = unpack_u32(u);
	progress.failed = unpack_u32(u);
	progress.retried_us = unpack_u64(u);
	progress.cancelled = unpack_bool(u);
	if (progress.next_index > 2 * ARRAY_INDEX_MAX)
		unpack_fail(u, ERR_MALFORMED);
	return progress;
}

static struct job_losses decode_losses(struct unpack *u)
{
	struct job_losses losses;

	losses.count = unpack_u32(u);
	losses.last_attempt = unpack_u32(u);
	losses.limit_reached = unpack_bool(u);
	return losses.count > 0 ? losses : (struct job_losses){0};
}

enum err job_encode(const struct job *job, struct buffer *out)
{
	struct job_spec spec = job->spec;
	bool with_losses = job->losses.count > 0;
	bool with_resources = with_losses || job->usage.cpu_us || job->usage.peak_memory ||
			      device_masks_any(&job->devices);
	bool with_owner = with_resources || job->owner[0] != '\0';
	bool with_array = with_owner || has_array_fields(job),
	     with_parallel = with_array || job->parallel_steps.len > 0;
	bool with_steps = with_parallel || has_step_fields(job);
	uint32_t fields = RECORD_FIELDS;
	struct pack p;

	must(job->state != JOB_NONE);
	must(!job->is_step_view);
	if (job->state == JOB_DONE || job->state == JOB_CANCELLED)
		spec.exec_options.secrets = (struct bytes){0}; /* the job cannot run again */
	fields += with_steps ? RECORD_STEPS : 0;
	fields += with_parallel ? RECORD_PARALLEL : 0;
	fields += with_array ? RECORD_ARRAY : 0;
	fields += with_owner ? RECORD_OWNER : 0;
	fields += with_resources ? RECORD_RESOURCES : 0;
	fields += with_losses ? RECORD_LOSSES : 0;
	pack_init(&p, out);
	pack_array(&p, fields);
	pack_u64(&p, RECORD_VERSION);
	pack_id(&p, job->id);
	pack_u64(&p, job->state);
	pack_u64(&p, job->step);
	pack_u64(&p, job->attempt);
	pack_id(&p, job->worker);
	pack_u64(&p, job->worker_boot);
	pack_u64(&p, job->rejections);
	pack_u64(&p, job->uid);
	pack_u64(&p, job->submitted_us);
	pack_u64(&p, job->assigned_us);
	pack_u64(&p, job->ended_us);
	pack_array(&p, job_spec_field_count(&spec));
	job_spec_encode(&p, &spec);
	pack_i64(&p, job->exit_code);
	pack_i64(&p, job->signal);
	pack_u64(&p, job->started_us);
	pack_u64(&p, job->out_size);
	pack_u64(&p, job->err_size);
	pack_bin(&p, job->out_tail);
	pack_bin(&p, job->err_tail);
	pack_str(&p, job->reason);
	if (with_steps) {
		pack_u64(&p, job->failed_tries);
		pack_id(&p, job->workdir_worker);
		pack_u64(&p, job->workdir_attempt);
		pack_u64(&p, job->due_us);
		field_encode_array(&p, job->step_results);
	}
	if (with_parallel)
		field_encode_array(&p, job->parallel_steps);
	if (with_array) {
		pack_bool(&p, job->archived_unsuccessful);
		encode_progress(&p, &job->progress);
		pack_id(&p, job->array_id);
		pack_u64(&p, job->array_index);
	}
	if (with_owner)
		pack_str(&p, job->owner);
	if (with_resources) {
		pack_u64(&p, job->usage.cpu_us);
		pack_u64(&p, job->usage.peak_memory);
		device_masks_encode(&p, &job->devices);
	}
	if (with_losses) {
		pack_u64(&p, job->losses.count);
		pack_u64(&p, job->losses.last_attempt);
		pack_bool(&p, job->losses.limit_reached);
	}
	return pack_err(&p);
}

enum err job_decode(struct bytes record, struct job *out)
{
	struct unpack u;
	struct job job = {0};
	uint32_t n, fields, known;

	unpack_init(&u, record);
	n = unpack_array(&u, RECORD_FIELDS);
	if (unpack_u64(&u) != RECORD_VERSION)
		unpack_fail(&u, ERR_VERSION);
	job.id = unpack_id(&u);
	job.state = (enum job_state)field_decode_enum(&u, JOB_STATE_COUNT);
	job.step = unpack_u32(&u);
	job.attempt = unpack_u32(&u);
	job.worker = unpack_id(&u);
	job.worker_boot = unpack_u64(&u);
	job.rejections = unpack_u32(&u);
	job.uid = unpack_u32(&u);
	job.submitted_us = unpack_u64(&u);
	job.assigned_us = unpack_u64(&u);
	job.ended_us = unpack_u64(&u);
	fields = unpack_array(&u, 1);
	job_spec_decode(&u, fields, &job.spec);
	job.exit_code = field_decode_i32(&u);
	job.signal = field_decode_i32(&u);
	job.started_us = unpack_u64(&u);
	job.out_size = unpack_u64(&u);
	job.err_size = unpack_u64(&u);
	job.out_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	job.err_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	unpack_str(&u, job.reason, sizeof(job.reason));
	known = RECORD_FIELDS;
	if (n >= RECORD_FIELDS + RECORD_STEPS) {
		known += RECORD_STEPS;
		job.failed_tries = unpack_u32(&u);
		job.workdir_worker = unpack_id(&u);
		job.workdir_attempt = unpack_u32(&u);
		job.due_us = unpack_u64(&u);
		job.step_results = step_results_decode(&u);
	}
	if (n >= RECORD_FIELDS + RECORD_STEPS + RECORD_PARALLEL) {
		known += RECORD_PARALLEL;
		job.parallel_steps = parallel_steps_decode(&u, &job.restart_pending);
	}
	if (n >= RECORD_FIELDS + RECORD_STEPS + RECORD_PARALLEL + RECORD_ARRAY) {
		known += RECORD_ARRAY;
		job.archived_unsuccessful = unpack_bool(&u);
		job.progress = decode_progress(&u);
		job.array_id = unpack_id(&u);
		job.array_index = unpack_u32(&u);
	}
	if (n >= RECORD_FIELDS + RECORD_STEPS + RECORD_PARALLEL + RECORD_ARRAY + RECORD_OWNER) {
		known += RECORD_OWNER;
		unpack_str(&u, job.owner, sizeof(job.owner));
		if (n >= known + RECORD_RESOURCES) {
			known += RECORD_RESOURCES;
			job.usage.cpu_us = unpack_u64(&u);
			job.usage.peak_memory = unpack_u64(&u);
			job.devices = device_masks_decode(&u);
			if (n >= known + RECORD_LOSSES) {
				known += RECORD_LOSSES;
				job.losses = decode_losses(&u);
			}
		}
	}
	if (job_is_array(&job) && (job_is_element(&job) || job_state_is_assigned(job.state)))
		unpack_fail(&u, ERR_MALFORMED);
	if (job.state == JOB_NONE ||
	    (job_state_is_assigned(job.state) && job.parallel_steps.len == 0 &&
	     (job.attempt == 0 || id_is_none(job.worker))))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_err(&u) == OK &&
	    (job.step >= job_spec_step_count(&job.spec) || !parallel_block_is_valid(&job)))
		unpack_fail(&u, ERR_MALFORMED);
	if (unpack_end(&u, n - known) != OK)
		return unpack_err(&u);
	*out = job;
	return OK;
}
