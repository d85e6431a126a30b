/* Encoding of a parallel block, and queries on it. The transitions are in parallel_block.c. */
#include "sched/shared/job/parallel_steps.h"

#include "core/base/must.h"
#include "sched/shared/proto/protocol_fields.h"

/* --- encoding: [restart_pending, step, step, …] --- */

static bool has_devices(const void *step)
{
	return device_masks_any(&((const struct parallel_step *)step)->devices);
}

CODEC_TABLE(parallel_step, parallel_step,
	    FIELD_U32(step),
	    FIELD_ENUM(state, JOB_STATE_COUNT),
	    FIELD_U32(attempt),
	    FIELD_ID(worker),
	    FIELD_U64(worker_boot),
	    FIELD_U32(rejections),
	    FIELD_U64(assigned_us),
	    FIELD_U32(failed_tries),
	    FIELD_U64(due_us),
	    FIELDS_IF(has_devices, FIELD_CUSTOM(devices, device_masks)));

static struct parallel_step decode_step(struct unpack *u)
{
	struct parallel_step member = {0};

	codec_unpack(u, parallel_step_table(), &member);
	if (member.step >= STEPS_MAX || member.state == JOB_NONE)
		unpack_fail(u, ERR_MALFORMED);
	if (unpack_err(u) != OK)
		return (struct parallel_step){0};
	if (job_state_is_assigned(member.state) &&
	    (member.attempt == 0 || id_is_none(member.worker)))
		unpack_fail(u, ERR_MALFORMED);
	if (member.state == JOB_SCHEDULED && (member.failed_tries == 0 || member.due_us == 0))
		unpack_fail(u, ERR_MALFORMED);
	return member;
}

struct bytes parallel_steps_decode(struct unpack *u, bool *restart_pending)
{
	struct bytes start = u->remaining;
	uint32_t n = unpack_array_in(u, 0, STEPS_MAX + 1), min_step = 0;

	*restart_pending = n > 0 && unpack_bool(u);
	for (uint32_t i = 1; i < n && unpack_err(u) == OK; i++) {
		struct parallel_step member = decode_step(u);

		if (member.step < min_step)
			unpack_fail(u, ERR_MALFORMED);
		min_step = member.step + 1;
	}
	if (n == 1)
		unpack_fail(u, ERR_MALFORMED);
	return n > 0 ? unpack_since(u, start) : (struct bytes){0};
}

struct bytes parallel_steps_encode(bool restart_pending, const struct parallel_step *steps,
				   uint32_t n, struct buffer *out)
{
	buffer_clear(out);
	struct pack p = pack_message(out, n + 1);
	pack_bool(&p, restart_pending);
	for (uint32_t i = 0; i < n; i++)
		codec_pack(&p, parallel_step_table(), &steps[i]);
	must(pack_err(&p) == OK);
	return buffer_bytes(out);
}

struct bytes parallel_steps_set_state(struct bytes encoded, uint32_t index, enum job_state state,
				      struct parallel_step *step, struct buffer *out)
{
	struct unpack u;
	const uint32_t count = unpack_begin(&u, encoded, 2) - 1;

	must(index < count);
	unpack_skip(&u, 1 + index);
	const struct bytes before = unpack_since(&u, encoded);

	*step = decode_step(&u);
	must(unpack_err(&u) == OK); /* validated by parallel_steps_decode */
	step->state = state;
	buffer_clear(out);
	struct pack p = pack_to(out);

	pack_raw(&p, before);
	codec_pack(&p, parallel_step_table(), step);
	if (u.remaining.len > 0)
		pack_raw(&p, u.remaining);
	must(pack_err(&p) == OK);
	return buffer_bytes(out);
}

bool parallel_steps_find(struct bytes encoded, uint32_t step, struct parallel_step *out)
{
	struct parallel_step member = {.step = step + 1};
	struct unpack u;

	if (encoded.len == 0)
		return false;
	uint32_t n = unpack_begin(&u, encoded, 2);
	(void)unpack_bool(&u);
	for (uint32_t i = 1; i < n && member.step != step; i++)
		member = decode_step(&u);
	if (member.step == step)
		*out = member;
	return member.step == step;
}

/* --- queries --- */

uint32_t parallel_block_end(const struct job *job)
{
	return job_spec_block_end(&job->spec, job->step);
}

uint32_t parallel_steps_list(const struct job *job, struct parallel_step out[STEPS_MAX])
{
	uint32_t n = 0, end;
	struct unpack u;

	if (job->parallel_steps.len > 0) {
		n = unpack_begin(&u, job->parallel_steps, 2) - 1;
		(void)unpack_bool(&u);
		for (uint32_t i = 0; i < n; i++)
			out[i] = decode_step(&u);
		must(unpack_err(&u) == OK); /* validated by parallel_steps_decode */
		return n;
	}
	end = parallel_block_end(job);
	for (uint32_t i = job->step; i < end; i++)
		if (step_results_at(job->step_results, i).state != STEP_SKIPPED)
			out[n++] = (struct parallel_step){.step = i, .state = JOB_QUEUED};
	return n;
}

bool job_in_parallel_block(const struct job *job)
{
	uint32_t count = 0, end;

	if (job->is_step_view)
		return false;
	if (job->parallel_steps.len > 0 || job->spec.steps.len == 0 || job_spec_is_gang(&job->spec))
		return job->parallel_steps.len > 0;
	end = parallel_block_end(job);
	for (uint32_t i = job->step; i < end; i++)
		count += step_results_at(job->step_results, i).state != STEP_SKIPPED;
	return count > 1;
}

bool parallel_sibling_uses_workdir(const struct job *job)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = job->is_step_view && job->parallel_steps.len > 0
			     ? parallel_steps_list(job, steps)
			     : 0;

	for (uint32_t i = 0; i < n; i++)
		if (steps[i].step != job->step && job_state_is_assigned(steps[i].state) &&
		    steps[i].attempt >= job->workdir_attempt &&
		    id_equal(steps[i].worker, job->workdir_worker))
			return true;
	return false;
}

/* The order of the tests defines the precedence of the states. */
enum job_state parallel_aggregate_state(enum job_state previous, const struct parallel_step *steps,
					uint32_t n)
{
	uint32_t counts[JOB_STATE_COUNT] = {0};
	bool aborting = previous == JOB_ABORTING || previous == JOB_ABORTED;

	for (uint32_t i = 0; i < n; i++)
		counts[steps[i].state]++;
	if (counts[JOB_CANCELLING])
		return JOB_CANCELLING;
	if (counts[JOB_ABORTING])
		return JOB_ABORTING;
	if (counts[JOB_STOPPING])
		return JOB_STOPPING;
	if (counts[JOB_CANCELLED])
		return JOB_CANCELLED;
	if (counts[JOB_ABORTED] || (aborting && counts[JOB_STOPPED] + counts[JOB_FAILED]))
		return JOB_ABORTED;
	if (counts[JOB_FAILED] &&
	    counts[JOB_EXECUTING] + counts[JOB_QUEUED] + counts[JOB_SCHEDULED])
		return JOB_FAILING;
	if (counts[JOB_EXECUTING])
		return JOB_EXECUTING;
	if (counts[JOB_STOPPED])
		return JOB_STOPPED;
	if (counts[JOB_QUEUED])
		return JOB_QUEUED;
	if (counts[JOB_SCHEDULED])
		return JOB_SCHEDULED;
	return counts[JOB_FAILED] ? JOB_FAILED : JOB_EXECUTED;
}

void parallel_view_step(struct job *job, const struct parallel_step *member)
{
	must(!job->is_step_view);
	job->is_step_view = true;
	job->requeue = false;
	job->last_attempt = job->attempt;
	job->step = member->step;
	job->state = member->state;
	job->attempt = member->attempt;
	job->worker = member->worker;
	job->worker_boot = member->worker_boot;
	job->rejections = member->rejections;
	job->assigned_us = member->assigned_us;
	job->failed_tries = member->failed_tries;
	job->due_us = member->due_us;
	job->devices = member->devices;
}

bool parallel_select_step(struct job *job, uint32_t step)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = parallel_steps_list(job, steps), i = 0;

	while (i < n && steps[i].step != step)
		i++;
	if (i < n)
		parallel_view_step(job, &steps[i]);
	return i < n;
}

bool parallel_block_is_valid(const struct job *job)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n, end, assigned = 0;

	if (job->parallel_steps.len == 0)
		return true;
	n = parallel_steps_list(job, steps);
	end = parallel_block_end(job);
	for (uint32_t i = 0; i < n; i++) {
		if (steps[i].step < job->step || steps[i].step >= end ||
		    steps[i].attempt > job->attempt)
			return false;
		assigned += job_state_is_assigned(steps[i].state);
	}
	if (job_spec_is_gang(&job->spec))
		return n == end && assigned > 0 && job_state_is_assigned(job->state);
	return job->state != JOB_EXECUTED &&
	       parallel_aggregate_state(job->state, steps, n) == job->state &&
	       (assigned > 0 || !job->restart_pending);
}
