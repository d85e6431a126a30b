/* Derives the key of a job's flow from its record. */
#include "sched/director/model/record_flow.h"

#include <string.h>

#include "sched/director/model/record_authors.h"
#include "sched/director/model/worker_group.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/spec/idempotency.h"
#include "sched/shared/proto/exec/here.h"

/* A job that has started must be able to end: until then, nobody can fetch or delete the results of
 * its earlier attempts and steps. An element's steps were admitted with the element. */
static bool needs_result_room(const struct job *job)
{
	const bool has_started =
		job->is_step_view ? job->last_attempt > 0 || job_is_element(job) : job->attempt > 0;

	/* A checkpoint that cannot be stored takes the same room. */
	const bool saves_files =
		job->spec.exec_options.files.download.len > 0 || job->spec.checkpoint[0];

	return saves_files && !has_started;
}

static uint32_t result_room_bits(const struct job *job)
{
	if (!needs_result_room(job))
		return 0;
	if (job->spec.exec_options.files.inputs.text.len > 0)
		return NEEDS_RESULT_ROOM | NEEDS_ROOM_AS_DEPENDENT;
	return NEEDS_RESULT_ROOM;
}

/* A job that waits has its fewest nodes again, whatever its last attempt had. */
static struct job_size size_of_record(const struct job *job, struct resource_set *named)
{
	if (job->is_step_view)
		return job_size_of(&job->spec, named);
	const struct job_size size = job_size_of_whole(&job->spec, named);

	if (size.layouts.processes == 0 || job_state_is_assigned(job->state))
		return size;
	return job_size_with_nodes(&size, size.layouts.min_nodes, named);
}

static struct job_origin origin_of_record(const struct job_index *index, const struct job *job)
{
	if (!job_is_element(job))
		return (struct job_origin){job->submitted_us, false};
	const struct job_entry *array = job_index_find(index, job->array_id);

	return (struct job_origin){array ? array->submitted_us : 0, true};
}

static bool may_crowd(const struct job *job)
{
	return job_is_array(job) || job_is_element(job) || job->shortages.count > 0;
}

/* One owner's jobs must not decide where another's run. */
static uint64_t site_of(const struct job *job, const char *owner)
{
	if (job->spec.exec_options.here.len == 0)
		return 0;
	const uint64_t site = here_proof_read(job->spec.exec_options.here).site;

	return (site ^ idempotency_digest(bytes_str(owner), job->uid)) | 1;
}

struct job_flow *record_ref_flow(struct job_index *index, const struct job *job,
				 struct bytes refusers)
{
	struct resource_set named;
	const struct owner owner = OWNER_OF(index->workers->map, job);
	struct flow_key key = {.group = job_step_group(job, job->step),
			       .constraints = job_step_constraints(job, job->step),
			       .required_capabilities = job_spec_required_capabilities(&job->spec) |
							result_room_bits(job),
			       .size = size_of_record(job, &named),
			       .array = job_is_array(job) ? job->id : id_none,
			       .refusers = refusers,
			       .site = site_of(job, owner.key),
			       .owner = owner.key,
			       .priority = job->spec.priority,
			       .authors = record_authors(index, job)};

	key.size.duration_us = job_size_duration_us(&job->spec, job->step);
	key.size.may_crowd = may_crowd(job);
	const struct failure_streaks *streaks =
		&owner_table_get(&index->fair_queue.owners, owner.key)->streaks;

	if (streaks->paused_count > 0 && !job_is_array(job))
		key.later_than_us =
			failure_streaks_later_than(streaks, origin_of_record(index, job));
	return fair_queue_ref_flow(&index->fair_queue, &key);
}

struct job_flow *job_index_ref_flow(struct job_index *index, const struct job *job)
{
	return record_ref_flow(index, job, (struct bytes){0});
}

struct id record_worker_to_avoid(const struct job_entry *entry, const struct job *job)
{
	const bool has_group_affinity =
		entry->flow->job_class->group->record.policy == POLICY_AFFINITY &&
		job->spec.name[0];
	const struct bytes refusers = entry->flow->job_class->refusers;
	struct id worker = id_none;

	if (entry->retry_wait_ended)
		return id_none;
	if (!has_group_affinity && job_retry_may_move(job))
		worker = job_failed_worker(job);
	if (id_is_none(worker) && refusers.len > 0)
		memcpy(worker.b, refusers.data, sizeof(worker.b));
	return worker;
}

bool job_class_was_refused_by(const struct job_class *job_class, struct id worker)
{
	for (size_t at = 0; at < job_class->refusers.len; at += sizeof(worker.b))
		if (memcmp(job_class->refusers.data + at, worker.b, sizeof(worker.b)) == 0)
			return true;
	return false;
}

bool record_has_other_flow(const struct job_entry *entry, const struct job *job)
{
	const struct job_class *job_class = entry->flow->job_class;

	if (entry->priority != job->spec.priority ||
	    job_class->size.duration_us != job_size_duration_us(&job->spec, job->step))
		return true;
	if (job->state != JOB_QUEUED)
		return false;
	return job_class->size.may_crowd != may_crowd(job) ||
	       needs_result_room(job) !=
		       ((job_class->required_capabilities & NEEDS_RESULT_ROOM) != 0);
}

bool record_has_other_layout(const struct job_entry *entry, const struct job *job)
{
	if (job->spec.layouts.processes == 0 || job_state_is_ended(job->state))
		return false;
	struct resource_set named;
	const struct job_size size = size_of_record(job, &named);
	const struct job_size *old = &entry->flow->job_class->size;

	return size.nodes != old->nodes || size.cpu_percent != old->cpu_percent;
}
