/* Director API for jobs: submit, list, act on and watch them.
 *
 * A request names a job by `prefix`: an id or id prefix, followed by `.INDEX` for an array
 * element. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/proto/rpc.h"
#include "sched/shared/job/failure_text.h"
#include "sched/shared/job/job.h"
#include "sched/shared/job/spec/submit_request.h"

/* --- RPC_SUBMIT: submit_request -> [job, position] --- */

struct submit_response {
	struct id job;
	uint64_t position; /* log position of the commit */
	char warning[192]; /* for the submitter; usually empty */
};

MUST_USE enum err submit_response_encode(const struct submit_response *response,
					 struct buffer *out);
MUST_USE enum err submit_response_decode(struct bytes body, struct submit_response *out);

/* --- RPC_SUBMISSION: submission_query -> submit_response --- */

struct submission_query {
	char key[JOB_KEY_MAX + 1];
	/* UPGRADE_FROM(0.6.0): with an empty key, this asks instead whether a job may have a job_stdin.
	 * The response is empty if so, and otherwise EXIT_USAGE, which is also what 0.6.0 answers. Stop
	 * asking, but go on answering for one more release. */
	bool checks_input;
};

MUST_USE enum err submission_query_encode(const struct submission_query *query, struct buffer *out);
MUST_USE enum err submission_query_decode(struct bytes body, struct submission_query *out);

/* --- RPC_JOB, RPC_JOB_STEPS, RPC_JOB_EXPLAIN, RPC_JOB_CANCEL: [prefix] --- */

MUST_USE enum err job_request_encode(const char *prefix, struct buffer *out);
MUST_USE enum err job_request_decode(struct bytes body, char prefix[JOB_REF_LEN + 1]);

/* --- RPC_JOB_SET, RPC_JOB_SET_PARALLEL: job_set_request -> empty or [warning] --- */

struct job_set_request {
	char prefix[JOB_REF_LEN + 1];
	bool has_priority;
	uint32_t priority;
	uint64_t timeout_ms; /* 0: unchanged */
	bool all_elements;   /* the client changes the started elements next, so none has to wait */
	bool has_max_parallel; /* send it as RPC_JOB_SET_PARALLEL */
	uint32_t max_parallel; /* 0: no limit */
};

/* Whether it changes a value of which each element has its own. */
static inline bool job_set_changes_elements(const struct job_set_request *request)
{
	return request->has_priority || request->timeout_ms > 0;
}

MUST_USE enum err job_set_request_encode(const struct job_set_request *request, struct buffer *out);
MUST_USE enum err job_set_request_decode(struct bytes body, struct job_set_request *out);

/* Also that of a job action that has a warning. */
struct job_set_response {
	char warning[192];
};

MUST_USE enum err job_set_response_encode(const struct job_set_response *response,
					  struct buffer *out);
MUST_USE enum err job_set_response_decode(struct bytes body, struct job_set_response *out);

/* --- RPC_JOB_ACTION: [prefix, action, step, discards_checkpoint] -> empty or [warning] --- */

struct job_action_request {
	char prefix[JOB_REF_LEN + 1];
	enum job_action action;
	/* For JOB_ACTION_SKIP: the step's name or number, or empty for the current step. */
	char step[NAME_MAX_LEN + 1];
	bool discards_checkpoint; /* if it cannot be stored; for a resume or a retry */
	bool requeue; /* not encoded: the director holds an RPC_JOB_REQUEUE in this form */
	struct job_set_request set; /* likewise an RPC_JOB_SET, if it has a prefix */
};

MUST_USE enum err job_action_request_encode(const struct job_action_request *request,
					    struct buffer *out);
MUST_USE enum err job_action_request_decode(struct bytes body, struct job_action_request *out);

/* For actions on many jobs. Cancelling has a method of its own. */
enum rpc_method job_action_method(enum job_action action);
MUST_USE enum err job_action_encode(enum job_action action, const char *job, struct buffer *out);
/* The same with the other fields of `action`. */
MUST_USE enum err job_action_encode_like(const struct job_action_request *action, const char *job,
					 struct buffer *out);
/* A bit for each state that the action selects by default. */
uint32_t job_action_default_states(enum job_action action);
/* Whether a refusal only says that the job has ended or gone since it was selected. */
bool job_action_was_needless(enum job_action action, const struct rpc_response *response);

/* --- RPC_JOBS: job_list_request -> listing --- */

#define JOB_LIST_JOBS_SIZE_MAX   (FRAME_MAX / 8)
#define JOB_LIST_FILTER_SIZE_MAX 4096u

struct job_list_request {
	bool all; /* include ended jobs */
	uint32_t limit;
	bool failed_only; /* list only failed and aborted jobs */
	/* An array's elements include those without a record, of which there can be millions. */
	bool all_elements;
	bool for_action; /* a job that is being preempted also matches its earlier state */

	/* The other members apply to a request with a query. The lists have commas between their
	 * items, and an empty one selects all jobs. They borrow from the request. */

	/* The oldest job comes first, and each array is followed by its elements that have a record,
	 * by index. The filters select arrays as a whole, except for the states:
	 * - With a state of ended jobs, all elements follow.
	 * - With only states of assigned jobs, the elements in them come without their array.
	 * - Otherwise those in the states follow, and any from JOB_COLUMN_ARRAY_NEXT on. */
	bool expands_arrays;
	struct bytes jobs; /* list these, in this order; an unknown one is RPC_ERROR_NOT_FOUND */
	/* Leave out unknown jobs instead, and all but nNUMBER and nNUMBER.INDEX. The director does
	 * not confirm that it still leads, so set this only after it has refused the request. */
	bool skips_unknown;
	struct bytes titles;     /* see job_title(); in any case */
	struct bytes groups;     /* in any case; an empty item selects the jobs without a group */
	struct bytes users;      /* each as in struct listing_query */
	uint64_t ended_since_us; /* leave out the jobs that have ended earlier */
};

MUST_USE enum err job_list_request_encode(const struct job_list_request *request,
					  struct buffer *out);
MUST_USE enum err job_list_request_decode(struct bytes body, struct job_list_request *out);

/* --- RPC_JOB_WAIT, a long poll: [prefix, cursor, wait_ms] -> job_status --- */

struct job_wait_request {
	char prefix[JOB_REF_LEN + 1];
	/* The director responds once the job differs from this: the cursor of an earlier
	 * job_status, an enum job_state, JOB_CURSOR_UNTIL_ENDED or JOB_CURSOR_NOW.
	 * With 0 it also responds at once, but finds no array element that lacks a record. */
	uint64_t cursor;
	uint32_t wait_ms;
	/* Report on the copy that `replicate` asks for. While it is pending, repeat with the new cursor. */
	bool awaits_copy;
};

struct job_status {
	struct id job;
	enum job_state state;
	struct id worker;
	uint32_t step;
	uint32_t attempt;
	int32_t exit_code;
	int32_t signal;
	enum end_reason end_reason;
	char reason[JOB_REASON_MAX];
	uint64_t out_size;
	uint64_t err_size;
	struct bytes out_tail;
	struct bytes err_tail;
	bool unknown;    /* its worker is unreachable */
	uint64_t cursor; /* for the next request */
	bool held;       /* waiting because the role is held for a stopped director */
	uint32_t step_count;
	struct bytes step_results; /* see sched/shared/job/records/step_results.h */
	struct bytes step_names;   /* encoded array of strings; may be empty */
	/* Empty if the job has no worker. */
	char worker_name[NAME_MAX_LEN + 1];
	/* See sched/shared/job/parallel_steps.h. */
	struct bytes parallel_steps;
	bool is_array; /* the output belongs to its elements */
	/* It is `done`, but had not succeeded. Encoded only if true. */
	bool archived_unsuccessful;
	bool is_gang;           /* its steps are tasks. Encoded only if true. */
	bool worker_is_removed; /* and no scheduler has its output, so waiting is pointless; likewise */
	/* Of an ended job with `replicate`, and only for a request with `awaits_copy`. */
	bool copy_is_pending, copy_has_failed;
	bool output_is_denied;  /* to the caller. Encoded only if true. */
	bool input_is_withheld; /* see sched/shared/job/spec/job_stdin.h; likewise */
	/* The first step after those that run beside `step`; 0 if there are none. */
	uint32_t block_end;
	bool output_is_log; /* it has `always`, so losing the oldest part is no failure; only if true */
};

/* A lost attempt never reported its output. Without a reason, the exit code is the attempt's own. */
static inline bool job_status_lacks_output(const struct job_status *status)
{
	return status->state == JOB_FAILED && status->exit_code == EXIT_RUN_FAILED &&
	       status->reason[0] != '\0' && status->end_reason != END_REASON_DATA_LOSS;
}

/* Whether its command has failed by itself, perhaps because it could not read standard input. */
static inline bool job_status_may_lack_input(const struct job_status *status)
{
	if (!status->input_is_withheld || status->state != JOB_FAILED)
		return false;
	return status->is_array || (status->signal == 0 && status->end_reason == END_REASON_NONE);
}

static inline bool job_status_succeeded(const struct job_status *status)
{
	return status->state == JOB_EXECUTED ||
	       (status->state == JOB_DONE && !status->archived_unsuccessful);
}

MUST_USE enum err job_wait_request_encode(const struct job_wait_request *request,
					  struct buffer *out);
MUST_USE enum err job_wait_request_decode(struct bytes body, struct job_wait_request *out);
MUST_USE enum err job_status_encode(const struct job_status *status, struct buffer *out);
/* `out` borrows from `body`. */
MUST_USE enum err job_status_decode(struct bytes body, struct job_status *out);

/* Returns `out`, which is empty if the step has no name. */
const char *job_status_step_name(const struct job_status *status, uint32_t step,
				 char out[NAME_MAX_LEN + 1]);

/* How the job ended. Empty unless it has ended without success. */
struct failure_text job_status_failure(const struct job_status *status);

/* A cursor that ignores all changes until the job has ended. */
#define JOB_CURSOR_UNTIL_ENDED 255u
/* A cursor that differs from every job's. */
#define JOB_CURSOR_NOW 254u
/* Summarize everything whose change should wake a waiting client. */
uint64_t job_cursor(const struct job *job, bool unknown, bool held);
/* True if a client waiting with `cursor` should get a response. */
bool job_cursor_changed(uint64_t current, uint64_t cursor);
