/* Reads a job's output, for every client: chooses each attempt (output_attempts.h), finds its worker
 * (output_search.h), reads from it (output_merge.h), and decides when to give up.
 *
 * The rule: every selected byte of an attempt is delivered once and in order, or reported as
 * missing. While a followed attempt runs, its worker is waited for. Otherwise an unreachable worker
 * gets OUTPUT_PATIENCE_MS, unless it was removed, the job has lost it and runs again, or the job's
 * record has the rest of the output.
 *
 * The module does no I/O. Its driver keeps the job's status up to date, calls job_output_next()
 * until it has to wait, and passes the responses back. It may have any number of requests in flight.
 * Without following, one status is enough: the reader asks for a newer one if it needs that. */
#pragma once

#include "sched/shared/api/output_attempts.h"
#include "sched/shared/api/output_merge.h"
#include "sched/shared/api/output_search.h"

/* Enough for a worker's agent to restart. The output survives that. */
#define OUTPUT_PATIENCE_MS 15000u

/* Output that no worker can deliver. */
struct output_loss {
	uint32_t stream; /* STREAM_COUNT for an unknown amount of both */
	uint64_t bytes;
	struct bytes reason;
	bool is_temporary;   /* the worker may return */
	bool is_job_failure; /* `reason` is that of the job's failure */
};

struct output_sink {
	struct merge_sink merge;
	void (*on_loss)(void *context, const struct output_loss *loss); /* with merge.context */
};

struct job_output_request {
	enum rpc_method method;
	struct id node;
	struct output_request read; /* for RPC_OUTPUT */
	uint32_t generation;
};

enum job_output_state {
	OUTPUT_BETWEEN_ATTEMPTS,
	OUTPUT_AWAITS_HISTORY, /* see output_attempts_needs_history() */
	OUTPUT_SEARCHING,
	OUTPUT_READING,
	OUTPUT_DOUBTS_STATUS, /* which calls an attempt live that its worker does not know */
	OUTPUT_AWAITS_STATUS,
	OUTPUT_DRAINED, /* the driver has yet to learn that the attempt has ended */
};

/* What the status said while the current attempt was being followed. */
enum attempt_sighting {
	SIGHTING_NONE,
	SIGHTING_LIVE,
	SIGHTING_UNREACHABLE, /* it was live, but the director had lost its worker */
	SIGHTING_ABANDONED,   /* and then the job moved on from it */
};

struct job_output {
	struct output_attempts attempts;
	struct output_sink sink;
	enum job_output_state state;
	uint32_t generation;   /* rises when the requests in flight become irrelevant */
	uint32_t tail_attempt; /* the one that the selection's tail applies to */
	enum attempt_sighting sighting;
	struct id worker;
	struct output_search search;
	struct output_merge merge;
	bool has_held_more;            /* a request's hold has covered later attempts */
	uint64_t failing_since_us;     /* of a series of temporary failures; 0 after a success */
	uint64_t failed_while_live_us; /* the latest such failure, which used up no patience */
	struct job_status own_status;  /* replaces the driver's after OUTPUT_AWAITS_STATUS */
	struct buffer own_status_body;
};

enum job_output_action {
	OUTPUT_SEND,          /* send the request */
	OUTPUT_WAIT,          /* for a response */
	OUTPUT_PAUSE,         /* for a moment, and continue */
	OUTPUT_WAIT_FOR_JOB,  /* until its status changes */
	OUTPUT_ATTEMPT_BEGAN, /* the one at attempts.at; not reported for a resumed one */
	OUTPUT_ATTEMPT_ENDED,
	OUTPUT_END,
};

/* Borrows `selection` and `status`. After a refusal, only job_output_fini() may be called. */
enum output_refusal job_output_init(struct job_output *r, const struct output_selection *selection,
				    const struct job_status *status, struct output_sink sink);
/* Also accepts a zeroed reader. */
void job_output_fini(struct job_output *r);

/* May call the sink. `request` is NULL if the driver cannot send one now. A worker may hold a read
 * for `wait_ms` until there is more output. */
enum job_output_action job_output_next(struct job_output *r, uint64_t now_us, uint32_t wait_ms,
				       struct job_output_request *request);
/* Call before the next job_output_next(). */
MUST_USE enum err job_output_encode(const struct job_output *r,
				    const struct job_output_request *request, struct buffer *out);
/* May call the sink. Returns true if the driver should pause before its next request. The driver
 * handles a read that is denied itself. */
bool job_output_handle_response(struct job_output *r, uint64_t now_us,
				const struct job_output_request *request,
				const struct rpc_response *response);
/* Whether the response to `request` would be ignored, so that the driver need not wait for it. */
bool job_output_is_obsolete(const struct job_output *r, const struct job_output_request *request);

/* The request that ends the reader's hold before it lapses. Returns false if it has none. */
bool job_output_release(const struct job_output *r, struct job_output_request *request);

/* Forget the requests in flight, after a lost connection. */
void job_output_reset_requests(struct job_output *r);
/* Right after OUTPUT_ATTEMPT_BEGAN: the driver has the attempt's output up to here. */
void job_output_skip(struct job_output *r, const uint64_t offset[STREAM_COUNT]);
/* After a request for an attempt's output: go on to the next attempt without the response. */
void job_output_pass_attempt(struct job_output *r);
/* Right after OUTPUT_ATTEMPT_BEGAN: start `tail_bytes` before the attempt's end. */
void job_output_seek_to_tail(struct job_output *r, uint64_t tail_bytes);
/* Read the selected attempts again, from this step on. */
void job_output_rewind(struct job_output *r, uint32_t step);
