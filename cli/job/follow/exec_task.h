/* One node's part of `witan exec`: submits a job pinned to that node, and follows its status and
 * output. Tasks share one client and recognize their responses by request id. */
#pragma once

#include "cli/client/local.h"
#include "cli/job/follow/exec_output.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/proto/messages/output_protocol.h"

struct exec_task {
	struct exec_result *result; /* borrowed */
	struct id node;
	/* Borrowed template; the task adds its key and the node constraint. */
	const struct submit_request *submission;
	bool captures_output; /* collect up to EXEC_LINE_MAX in `output` instead of printing */
	char key[JOB_KEY_MAX + 1];
	struct id job; /* id_none until the director accepts it */
	struct id worker;
	uint64_t reader;        /* see output_hold.h */
	uint32_t attempt;       /* 0 until it starts */
	uint64_t status_cursor; /* of the last status received */
	bool maybe_accepted;    /* a submission may have reached the director */
	bool wait_reported;     /* for the caller: the wait reason was printed */
	bool cancel_requested;
	bool job_ended;
	bool has_gap;        /* some output was cut or is unavailable */
	bool done;           /* the job ended and all available output has arrived */
	bool result_printed; /* for the caller */
	/* Outstanding requests; 0 if there is none. The first is a submit or a status poll. */
	uint64_t job_request_id, output_request_id, cancel_request_id;
	struct output_request output_request; /* the one under output_request_id */
	int64_t retry_at_ms;                  /* send nothing before this time */
	int64_t unreachable_since_ms;         /* when output requests began to fail, or 0 */
	uint64_t offsets[STREAM_COUNT];       /* bytes received */
	struct buffer output[STREAM_COUNT];
};

void exec_task_init(struct exec_task *task, struct exec_result *result, struct id node,
		    const struct submit_request *submission, bool captures_output);
void exec_task_fini(struct exec_task *task);
/* Send whichever requests are due and not yet outstanding. */
void exec_task_send(struct exec_task *task, struct client *c);
/* Returns false if the response is not for this task. */
bool exec_task_handle_response(struct exec_task *task, uint64_t request_id,
			       const struct rpc_response *response);
/* Forget the outstanding requests after the connection to the local node was lost. */
void exec_task_reset_requests(struct exec_task *task);
/* Cancel the job at the next exec_task_send(), and record `reason` in the result. */
void exec_task_cancel(struct exec_task *task, const char *reason);
/* Finish the task at once as failed, without contacting the director. */
void exec_task_fail(struct exec_task *task, const char *reason);
