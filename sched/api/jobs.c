/* Codecs for the job RPCs, and the cursor of RPC_JOB_WAIT. */
#include "sched/api/jobs.h"

#include <string.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/job/fields.h"
#include "sched/job/parallel_steps.h"

/* Field counts of a job_status: the base, then the groups that older directors omit. */
enum {
	STATUS_FIELDS = 15,
	STATUS_STEPS = 3,
	STATUS_WORKER_NAME = 1,
	STATUS_PARALLEL = 1,
	STATUS_ARRAY = 1,
};

enum err submit_response_encode(const struct submit_response *response, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, response->warning[0] ? 3 : 2);
	pack_id(&p, response->job);
	pack_u64(&p, response->position);
	if (response->warning[0])
		pack_str(&p, response->warning);
	return pack_err(&p);
}

enum err submit_response_decode(struct bytes body, struct submit_response *out)
{
	struct unpack u;
	struct submit_response response = {0};
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 2);
	response.job = unpack_id(&u);
	response.position = unpack_u64(&u);
	if (n > 2) {
		unpack_str(&u, response.warning, sizeof(response.warning));
		n--;
	}
	if (unpack_end(&u, n - 2) != OK)
		return unpack_err(&u);
	*out = response;
	return OK;
}

enum err job_request_encode(const char *prefix, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 1);
	pack_str(&p, prefix);
	return pack_err(&p);
}

enum err job_request_decode(struct bytes body, char prefix[JOB_REF_LEN + 1])
{
	struct unpack u;
	char text[JOB_REF_LEN + 1];
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 1);
	unpack_str(&u, text, sizeof(text));
	if (unpack_end(&u, n - 1) != OK)
		return unpack_err(&u);
	memcpy(prefix, text, sizeof(text));
	return OK;
}

enum err job_action_request_encode(const struct job_action_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_str(&p, request->prefix);
	pack_u64(&p, request->action);
	pack_str(&p, request->step);
	return pack_err(&p);
}

enum err job_action_request_decode(struct bytes body, struct job_action_request *out)
{
	struct unpack u;
	struct job_action_request request;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 3);
	unpack_str(&u, request.prefix, sizeof(request.prefix));
	request.action = (enum job_action)field_decode_enum(&u, JOB_ACTION_COUNT);
	unpack_str(&u, request.step, sizeof(request.step));
	if (unpack_end(&u, n - 3) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum rpc_method job_action_method(enum job_action action)
{
	return action == JOB_ACTION_CANCEL ? RPC_JOB_CANCEL : RPC_JOB_ACTION;
}

enum err job_action_encode(enum job_action action, const char *job, struct buffer *out)
{
	struct job_action_request request = {.action = action};

	if (action == JOB_ACTION_CANCEL)
		return job_request_encode(job, out);
	if (strlen(job) >= sizeof(request.prefix))
		return ERR_TOO_BIG;
	memcpy(request.prefix, job, strlen(job));
	return job_action_request_encode(&request, out);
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

enum err job_list_request_encode(const struct job_list_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_bool(&p, request->all);
	pack_u64(&p, request->limit);
	pack_bool(&p, request->failed_only);
	return pack_err(&p);
}

enum err job_list_request_decode(struct bytes body, struct job_list_request *out)
{
	struct unpack u;
	struct job_list_request request;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 2);
	request.all = unpack_bool(&u);
	request.limit = unpack_u32(&u);
	request.failed_only = n > 2 && unpack_bool(&u);
	if (unpack_end(&u, n > 3 ? n - 3 : 0) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err job_wait_request_encode(const struct job_wait_request *request, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_str(&p, request->prefix);
	pack_u64(&p, request->cursor);
	pack_u64(&p, request->wait_ms);
	return pack_err(&p);
}

enum err job_wait_request_decode(struct bytes body, struct job_wait_request *out)
{
	struct unpack u;
	struct job_wait_request request;
	uint32_t n;

	unpack_init(&u, body);
	n = unpack_array(&u, 3);
	unpack_str(&u, request.prefix, sizeof(request.prefix));
	request.cursor = unpack_u64(&u);
	request.wait_ms = unpack_u32(&u);
	if (unpack_end(&u, n - 3) != OK)
		return unpack_err(&u);
	*out = request;
	return OK;
}

enum err job_status_encode(const struct job_status *status, struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME + STATUS_PARALLEL +
			       STATUS_ARRAY + (status->archived_unsuccessful ? 1u : 0u));
	pack_id(&p, status->job);
	pack_u64(&p, status->state);
	pack_id(&p, status->worker);
	pack_u64(&p, status->step);
	pack_u64(&p, status->attempt);
	pack_i64(&p, status->exit_code);
	pack_i64(&p, status->signal);
	pack_str(&p, status->reason);
	pack_u64(&p, status->out_size);
	pack_u64(&p, status->err_size);
	pack_bin(&p, status->out_tail);
	pack_bin(&p, status->err_tail);
	pack_bool(&p, status->unknown);
	pack_u64(&p, status->cursor);
	pack_bool(&p, status->held);
	pack_u64(&p, status->step_count);
	field_encode_array(&p, status->step_results);
	field_encode_array(&p, status->step_names);
	pack_str(&p, status->worker_name);
	field_encode_array(&p, status->parallel_steps);
	pack_bool(&p, status->is_array);
	if (status->archived_unsuccessful)
		pack_bool(&p, true);
	return pack_err(&p);
}

enum err job_status_decode(struct bytes body, struct job_status *out)
{
	struct unpack u;
	struct job_status status;
	uint32_t n, known;
	bool restart_pending;

	unpack_init(&u, body);
	n = unpack_array(&u, STATUS_FIELDS - 1);
	status.job = unpack_id(&u);
	status.state = (enum job_state)field_decode_enum(&u, JOB_STATE_COUNT);
	status.worker = unpack_id(&u);
	status.step = unpack_u32(&u);
	status.attempt = unpack_u32(&u);
	status.exit_code = field_decode_i32(&u);
	status.signal = field_decode_i32(&u);
	unpack_str(&u, status.reason, sizeof(status.reason));
	status.out_size = unpack_u64(&u);
	status.err_size = unpack_u64(&u);
	status.out_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	status.err_tail = unpack_bin(&u, OUTPUT_TAIL_MAX);
	status.unknown = unpack_bool(&u);
	status.cursor = unpack_u64(&u);
	/* The oldest directors omit this field. */
	status.held = n >= STATUS_FIELDS && unpack_bool(&u);
	known = n < STATUS_FIELDS ? n : STATUS_FIELDS;
	status.step_count = 1;
	status.step_results = (struct bytes){0};
	status.step_names = (struct bytes){0};
	if (n >= STATUS_FIELDS + STATUS_STEPS) {
		known += STATUS_STEPS;
		status.step_count = unpack_u32(&u);
		status.step_results = step_results_decode(&u);
		status.step_names = string_array_decode(&u, 0);
	}
	status.worker_name[0] = '\0';
	if (n >= STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME) {
		known += STATUS_WORKER_NAME;
		unpack_str(&u, status.worker_name, sizeof(status.worker_name));
	}
	status.parallel_steps = (struct bytes){0};
	if (n >= STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME + STATUS_PARALLEL) {
		known += STATUS_PARALLEL;
		status.parallel_steps = parallel_steps_decode(&u, &restart_pending);
	}
	status.is_array = status.archived_unsuccessful = false;
	if (n >=
	    STATUS_FIELDS + STATUS_STEPS + STATUS_WORKER_NAME + STATUS_PARALLEL + STATUS_ARRAY) {
		known += STATUS_ARRAY;
		status.is_array = unpack_bool(&u);
		if (n > known) {
			known++;
			status.archived_unsuccessful = unpack_bool(&u);
		}
	}
	if (unpack_end(&u, n - known) != OK)
		return unpack_err(&u);
	*out = status;
	return OK;
}

const char *job_status_step_name(const struct job_status *status, uint32_t step,
				 char out[NAME_MAX_LEN + 1])
{
	struct unpack u;

	out[0] = '\0';
	unpack_init(&u, status->step_names);
	if (status->step_names.len && step < unpack_array(&u, 0)) {
		unpack_skip(&u, step);
		unpack_str(&u, out, NAME_MAX_LEN + 1);
	}
	return out;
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
	_Static_assert(STEPS_MAX <= 1u << 8, "the step must fit in 8 bits of the cursor");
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
