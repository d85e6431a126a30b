/* A command at one node, for who runs it on many: a job that only that node takes, handed in, and followed to its end with
 * its output. Several share a client; each knows its own answers by their request numbers. */
#ifndef CLI_JOB_EXEC_TASK_H
#define CLI_JOB_EXEC_TASK_H

#include <stdbool.h>

#include "cli/client/local.h"
#include "cli/job/exec_output.h"
#include "sched/job/codec.h"
#include "sched/proto/output_protocol.h"

struct exec_task {
	struct exec_result *result; /* its node's name, and what came of it */
	struct id node;
	const struct submit_request *submission; /* without key and node */
	bool captures_output; /* its output: in `text`, as far as there is room; else it is printed */
	char key[JOB_KEY_MAX + 1];
	struct id job; /* none: nobody has accepted it yet */
	struct id worker;
	uint32_t attempt; /* of the attempt; 0: it has not begun */
	uint64_t status_version;
	bool maybe_accepted;   /* once at least: it may have been accepted */
	bool wait_reported;    /* why it waits */
	bool cancel_requested; /* to be cancelled */
	bool job_ended;        /* the job */
	bool done;             /* and its output is here, as far as it can be had */
	bool result_printed;   /* what came of it, by who asked */
	uint64_t job_request_id, output_request_id,
		cancel_request_id;            /* request numbers; 0: none under way */
	struct output_request output_request; /* by `output` */
	int64_t retry_at_ms;                  /* not before */
	int64_t unreachable_since_ms; /* since when its worker does not answer for the output; 0: it does */
	uint64_t offsets[STREAM_COUNT]; /* bytes that came */
	struct buffer output[STREAM_COUNT];
};

void exec_task_init(struct exec_task *task, struct exec_result *result, struct id node,
		    const struct submit_request *submission, bool captures_output);
void exec_task_fini(struct exec_task *task);
/* Asks for what comes next, if that is not under way. */
void exec_task_send(struct exec_task *task, struct client *c);
/* False: the answer is not to one of its questions. */
bool exec_task_handle_response(struct exec_task *task, uint64_t request_id,
			       const struct rpc_response *response);
/* The local node went away, and with it what was asked. */
void exec_task_reset_requests(struct exec_task *task);
/* It is given up, and `why` is what to say of it. */
void exec_task_cancel(struct exec_task *task, const char *reason);
/* It never was handed in. */
void exec_task_fail(struct exec_task *task, const char *reason);

#endif
