/* Codecs for the job RPCs, and the cursor of RPC_JOB_WAIT. */
#include "sched/shared/api/jobs.h"

#include <string.h>

#include "core/base/codec.h"
#include "core/base/must.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/proto/protocol_fields.h"

CODEC(submit_response,
      FIELD_ID(job),
      FIELD_U64(position),
      FIELDS_IF_SET(FIELD_STR(warning)));

CODEC(submission_query, FIELD_STR(key), FIELDS_IF_SET(FIELD_BOOL(checks_input)));

enum err job_request_encode(const char *prefix, struct buffer *out)
{
	struct pack p = pack_message(out, 1);

	pack_str(&p, prefix);
	return pack_err(&p);
}

enum err job_request_decode(struct bytes body, char prefix[JOB_REF_LEN + 1])
{
	struct unpack u;

	const uint32_t n = unpack_begin(&u, body, 1);

	unpack_str(&u, prefix, JOB_REF_LEN + 1);
	return unpack_end(&u, n - 1);
}

CODEC(job_set_request,
      FIELD_STR(prefix),
      FIELD_BOOL(has_priority),
      FIELD_U32_IN(priority, 0, JOB_PRIORITY_MAX),
      FIELD_U64(timeout_ms),
      FIELDS_IF_SET(FIELD_BOOL(all_elements)),
      FIELDS_IF_SET(FIELD_BOOL(has_max_parallel), FIELD_U32(max_parallel)));

CODEC(job_set_response, FIELD_STR(warning));

CODEC(job_action_request,
      FIELD_STR(prefix),
      FIELD_ENUM(action, JOB_ACTION_COUNT),
      FIELD_STR(step),
      FIELDS_IF_SET(FIELD_BOOL(discards_checkpoint)));

enum rpc_method job_action_method(enum job_action action)
{
	return action == JOB_ACTION_CANCEL ? RPC_JOB_CANCEL : RPC_JOB_ACTION;
}

enum err job_action_encode_like(const struct job_action_request *action, const char *job,
				struct buffer *out)
{
	struct job_action_request request = *action;

	if (request.action == JOB_ACTION_CANCEL)
		return job_request_encode(job, out);
	if (strlen(job) >= sizeof(request.prefix))
		return ERR_TOO_BIG;
	memcpy(request.prefix, job, strlen(job) + 1);
	return job_action_request_encode(&request, out);
}

enum err job_action_encode(enum job_action action, const char *job, struct buffer *out)
{
	return job_action_encode_like(&(struct job_action_request){.action = action}, job, out);
}

uint32_t job_action_default_states(enum job_action action)
{
	uint32_t states = 0;

	for (enum job_state state = JOB_PENDING; state < JOB_STATE_COUNT; state++)
		if (!job_action_check(action, state) &&
		    (action != JOB_ACTION_CANCEL || !job_state_is_ended(state)))
			states |= 1u << state;
	return states;
}

bool job_action_was_needless(enum job_action action, const struct rpc_response *response)
{
	return action == JOB_ACTION_CANCEL &&
	       (response->kind == RPC_ERROR_CONFLICT || response->kind == RPC_ERROR_NOT_FOUND);
}

CODEC(job_list_request,
      FIELD_BOOL(all),
      FIELD_U32(limit),
      FIELDS_OPTIONAL(FIELD_BOOL(failed_only)),
      /* These groups have several fields, so that a query cannot pass for one of them. */
      FIELDS_IF_SET(FIELD_BOOL(all_elements), FIELD_BOOL(for_action)),
      FIELDS_IF_SET(FIELD_BOOL(expands_arrays),
		    FIELD_TEXT(jobs, JOB_LIST_JOBS_SIZE_MAX),
		    FIELD_BOOL(skips_unknown),
		    FIELD_TEXT(titles, JOB_LIST_FILTER_SIZE_MAX),
		    FIELD_TEXT(groups, JOB_LIST_FILTER_SIZE_MAX),
		    FIELD_TEXT(users, JOB_LIST_FILTER_SIZE_MAX),
		    FIELD_U64(ended_since_us)));

CODEC(job_wait_request,
      FIELD_STR(prefix),
      FIELD_U64(cursor),
      FIELD_U32(wait_ms),
      FIELDS_IF_SET(FIELD_BOOL(awaits_copy)));

static struct bytes decode_parallel_steps(struct unpack *u)
{
	bool restart_pending;

	return parallel_steps_decode(u, &restart_pending);
}

CODEC_VALUE_TYPE(parallel_steps, struct bytes, field_encode_array, decode_parallel_steps);
CODEC_VALUE_TYPE(step_results, struct bytes, field_encode_array, step_results_decode);

static bool has_end_reason(const void *status)
{
	return ((const struct job_status *)status)->end_reason > END_REASON_OTHER;
}

static enum err derive_end_reason(struct job_status *status)
{
	const bool is_omitted = status->end_reason == END_REASON_NONE && status->reason[0];

	if (is_omitted || status->end_reason >= END_REASON_COUNT)
		status->end_reason = END_REASON_OTHER;
	return OK;
}

CODEC_CHECKED(job_status, derive_end_reason,
	      FIELD_ID(job),
	      FIELD_ENUM(state, JOB_STATE_COUNT),
	      FIELD_ID(worker),
	      FIELD_U32(step),
	      FIELD_U32(attempt),
	      FIELD_I32(exit_code),
	      FIELD_I32(signal),
	      FIELD_STR(reason),
	      FIELD_U64(out_size),
	      FIELD_U64(err_size),
	      FIELD_BIN(out_tail, OUTPUT_TAIL_MAX),
	      FIELD_BIN(err_tail, OUTPUT_TAIL_MAX),
	      FIELD_BOOL(unknown),
	      FIELD_U64(cursor),
	      FIELDS_OPTIONAL(FIELD_BOOL(held)),
	      FIELDS_OPTIONAL(FIELD_U32_DEFAULT(step_count, 1),
			      FIELD_CUSTOM(step_results, step_results),
			      FIELD_CUSTOM(step_names, string_array)),
	      FIELDS_OPTIONAL(FIELD_STR(worker_name)),
	      FIELDS_OPTIONAL(FIELD_CUSTOM(parallel_steps, parallel_steps)),
	      FIELDS_OPTIONAL(FIELD_BOOL(is_array)),
	      FIELDS_IF_SET(FIELD_BOOL(archived_unsuccessful)),
	      FIELDS_IF_SET(FIELD_BOOL(is_gang)),
	      FIELDS_IF_SET(FIELD_BOOL(worker_is_removed)),
	      FIELDS_IF_SET(FIELD_BOOL(copy_is_pending), FIELD_BOOL(copy_has_failed)),
	      FIELDS_IF(has_end_reason, FIELD_ENUM(end_reason, END_REASON_LIMIT)),
	      FIELDS_IF_SET(FIELD_BOOL(output_is_denied)),
	      FIELDS_IF_SET(FIELD_BOOL(input_is_withheld)),
	      FIELDS_IF_SET(FIELD_U32(block_end)),
	      FIELDS_IF_SET(FIELD_BOOL(output_is_log)));

const char *job_status_step_name(const struct job_status *status, uint32_t step,
				 char out[NAME_MAX_LEN + 1])
{
	struct unpack u;

	out[0] = '\0';
	if (step < unpack_init_array(&u, status->step_names)) {
		unpack_skip(&u, step);
		unpack_str(&u, out, NAME_MAX_LEN + 1);
	}
	return out;
}

struct failure_text job_status_failure(const struct job_status *status)
{
	const struct job_failure failure = {.reason = status->reason,
					    .exit_code = status->exit_code,
					    .signal = status->signal,
					    .step_count = status->step_count,
					    .is_gang = status->is_gang,
					    .step_results = status->step_results};
	char name[NAME_MAX_LEN + 1];

	if (!job_state_is_ended(status->state) || job_status_succeeded(status))
		return (struct failure_text){""};
	return job_failure_text(&failure,
				job_status_step_name(status, job_failure_step(&failure), name));
}

/* Changes when a parallel step ends or is retried, even if the job's own state does not. */
static uint64_t parallel_progress(const struct job *job)
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t n = job->parallel_steps.len ? parallel_steps_list(job, steps) : 0;
	uint64_t progress = 0;

	for (uint32_t i = 0; i < n; i++)
		progress += job_state_is_ended(steps[i].state) + steps[i].failed_tries;
	return progress;
}

/* Bits 0-7 state, 8-39 attempt, 40 unknown, 41 held, 42-49 step, 50-63 parallel progress. */
uint64_t job_cursor(const struct job *job, bool unknown, bool held)
{
	static_assert(STEPS_MAX <= 1u << 8, "the step must fit in 8 bits of the cursor");
	must(job->state < JOB_STATE_COUNT);
	return (uint64_t)job->state | (uint64_t)job->attempt << 8 | (uint64_t)unknown << 40 |
	       (uint64_t)held << 41 | (uint64_t)job->step << 42 | parallel_progress(job) << 50;
}

bool job_cursor_changed(uint64_t current, uint64_t cursor)
{
	if (cursor == JOB_CURSOR_UNTIL_ENDED)
		return job_state_is_ended((enum job_state)(current & 255));
	return cursor < 256 ? (current & 255) != cursor : current != cursor;
}
