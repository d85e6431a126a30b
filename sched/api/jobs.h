/* Director API for jobs: submit, list, act on and watch them.
 *
 * A request names a job by `prefix`: an id or id prefix, followed by `.INDEX` for an array
 * element. */
#ifndef SCHED_API_JOBS_H
#define SCHED_API_JOBS_H

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "sched/job/job.h"
#include "sched/job/submit_request.h"

/* --- RPC_SUBMIT: submit_request -> [job, position] --- */
struct submit_response {
	struct id job;
	uint64_t position; /* log position of the commit */
};
MUST_USE enum err submit_response_encode(const struct submit_response *response,
					 struct buffer *out);
MUST_USE enum err submit_response_decode(struct bytes body, struct submit_response *out);

/* --- JOB, JOB_CANCEL: [job prefix] --- */
MUST_USE enum err job_request_encode(const char *prefix, struct buffer *out);
MUST_USE enum err job_request_decode(struct bytes body, char prefix[JOB_REF_LEN + 1]);

/* --- JOB_ACT: [job prefix, act, step] --- */
struct job_action_request {
	char prefix[JOB_REF_LEN + 1];
	enum job_action action;
	char step[NAME_MAX_LEN + 1]; /* SKIP: its name or number; "": the current one */
};
MUST_USE enum err job_action_request_encode(const struct job_action_request *request,
					    struct buffer *out);
MUST_USE enum err job_action_request_decode(struct bytes body, struct job_action_request *out);

/* --- JOBS: [all, limit] --- */
struct job_list_request {
	bool all; /* ended ones, too */
	uint32_t limit;
	bool failed_only; /* nothing but what failed, or was aborted */
};
MUST_USE enum err job_list_request_encode(const struct job_list_request *request,
					  struct buffer *out);
MUST_USE enum err job_list_request_decode(struct bytes body, struct job_list_request *out);

/* --- JOB_WAIT: [job prefix, seen, wait_ms] -> the news --- */
struct job_wait_request {
	char prefix[JOB_REF_LEN + 1];
	uint64_t
		cursor; /* 0: nothing; else a job_status' `seen`, a bare state, or JOB_CURSOR_UNTIL_ENDED */
	uint32_t wait_ms;
};

struct job_status {
	struct id job;
	enum job_state state;
	struct id worker;
	uint32_t step;
	uint32_t attempt;
	int32_t exit_code;
	int32_t signal;
	char reason[JOB_REASON_MAX];
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail;
	struct bytes err_tail;
	bool unknown;        /* its worker can not be reached now */
	uint64_t cursor;     /* what to ask with next */
	bool held;           /* it waits because the role is held for a director that was stopped */
	uint32_t step_count; /* how many it has */
	struct bytes step_results; /* what became of them (sched/job/step_results.h) */
	struct bytes step_names;   /* of them: msgpack array of text; empty: they have none */
	char worker_name[NAME_MAX_LEN +
			 1]; /* the worker's name; "": none, or an earlier version answered */
	struct bytes
		parallel_steps; /* where steps that run beside each other stand (sched/job/parallel_steps.h) */
	bool is_array; /* its elements run, and have the output */
};
MUST_USE enum err job_wait_request_encode(const struct job_wait_request *request,
					  struct buffer *out);
MUST_USE enum err job_wait_request_decode(struct bytes body, struct job_wait_request *out);
MUST_USE enum err job_status_encode(const struct job_status *status, struct buffer *out);
MUST_USE enum err job_status_decode(struct bytes body, struct job_status *out); /* borrows */

/* Of one of its steps; "": it has none. Into `out`, returned. */
const char *job_status_step_name(const struct job_status *status, uint32_t step,
				 char out[NAME_MAX_LEN + 1]);

/* Who asks with it hears nothing before the job has ended. */
#define JOB_CURSOR_UNTIL_ENDED 255u
/* One number for what a waiter has seen. */
uint64_t job_cursor(const struct job *job, bool unknown, bool held);
/* Whether that differs from what it saw: a bare state is compared as a state alone. */
bool job_cursor_changed(uint64_t current, uint64_t cursor);

#endif
