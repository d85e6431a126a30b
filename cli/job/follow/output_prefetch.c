/* Drives a reader of output, one request at a time, but does not wait for the output of steps. */
#include "cli/job/follow/output_prefetch.h"

#include <stdlib.h>

#include "cli/client/arguments.h"
#include "cli/job/follow/follow_selection.h"
#include "cli/job/follow/open_holds.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

/* For each job. follow_job() has its own window for the rest of a long output. */
#define REQUESTS_MAX      8u
#define RECEIVED_SIZE_MAX OUTPUT_CHUNK_MAX
/* What the first read of a step returns of each stream. */
#define STEP_SIZE_MAX (OUTPUT_CHUNK_MAX / 2)
/* Nothing is printed until this has arrived. */
#define STEPS_SIZE_MAX (4u << 20)

struct prefetched_step {
	struct prefetched_step *previous;
	struct job_output_request request; /* as follow_job() will make it */
};

struct bytes output_prefetch_status_arguments(struct id job)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};

	id_format(job, request.prefix);
	return ARGUMENTS(job_wait_request_encode, &request);
}

bool output_prefetch_has_steps(const struct output_selection *selection,
			       const struct job_status *status)
{
	return status->step_count > 1 && !status->is_gang && !selection->step[0] &&
	       !selection->tail;
}

static void ignore_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	(void)context, (void)stream, (void)wall_us, (void)data;
}

static void ignore_gap(void *context, uint32_t stream, uint64_t bytes)
{
	(void)context, (void)stream, (void)bytes;
}

static void ignore_loss(void *context, const struct output_loss *loss)
{
	(void)context, (void)loss;
}

/* The status has the sizes of an ended job's last attempt only. */
static size_t data_size_max(const struct output_prefetch *p)
{
	const struct job_status *status = p->reader.attempts.status;
	const struct output_request *read = &p->request.read;
	const size_t requested = (size_t)read->len[STREAM_OUT] + read->len[STREAM_ERR];
	const uint64_t recorded = status->out_size + status->err_size;
	const bool is_recorded = recorded > 0 && job_state_is_ended(status->state) &&
				 read->attempt.step == status->step &&
				 read->attempt.number == status->attempt;

	return is_recorded ? (size_t)min_u64(requested, recorded) : requested;
}

static prefetch_handler handle_response;

/* Returns false if the reader has none. It needs the time only after a failure, and gets none. */
static bool take_next_request(struct output_prefetch *p)
{
	enum job_output_action action;

	do
		action = job_output_next(&p->reader, 0, FOLLOW_POLL_MS, &p->request);
	while (action == OUTPUT_ATTEMPT_BEGAN || action == OUTPUT_ATTEMPT_ENDED);
	return action == OUTPUT_SEND;
}

static void add_request(struct output_prefetch *p, struct prefetch *prefetch, size_t data_size,
			prefetch_handler *handle, void *context)
{
	open_holds_note_request(prefetch_client(prefetch), p->request.node, &p->request.read);
	prefetch_add(prefetch,
		     (struct prefetch_request){
			     .method = p->request.method,
			     .node = p->request.node,
			     .arguments = ARGUMENTS(job_output_encode, &p->reader, &p->request),
			     .data_size_max = data_size,
			     .handle = handle,
			     .context = context});
}

/* The response also answers the same read with a hold. */
static void handle_step(struct prefetch *prefetch, void *context,
			const struct rpc_response *response)
{
	const struct prefetched_step *step = context;
	const struct rpc_request request = {
		.method = RPC_OUTPUT,
		.node = step->request.node,
		.arguments = ARGUMENTS(output_request_encode, &step->request.read)};

	prefetched_add(&prefetch_client(prefetch)->prefetched, &request, response);
}

static bool has_hold(const struct output_prefetch *p, struct id worker)
{
	for (uint32_t i = 0; i < p->worker_count; i++)
		if (id_equal(p->workers[i], worker))
			return true;
	return false;
}

/* Leaves a long step to follow_job(). */
static void add_step(struct output_prefetch *p, struct prefetch *prefetch)
{
	const struct step_result result =
		job_status_last_attempt(p->reader.attempts.status, p->request.read.attempt.step);
	const uint64_t size = result.out_size + result.err_size;

	if (size > STEP_SIZE_MAX || p->steps_size + size > STEPS_SIZE_MAX)
		return;
	p->steps_size += size;
	/* The recorded size may be unknown, or that of another attempt. */
	const size_t data_size = size > 0 && result.attempt == p->request.read.attempt.number
					 ? (size_t)size
					 : OUTPUT_CHUNK_MAX;

	if (has_hold(p, p->request.node)) {
		struct prefetched_step *step = must_calloc(1, sizeof(*step));

		*step = (struct prefetched_step){.previous = p->steps, .request = p->request};
		p->steps = step;
		p->request.read.hold = (struct output_hold){0};
		add_request(p, prefetch, data_size, handle_step, step);
	} else if (p->worker_count < OUTPUT_PREFETCH_WORKERS_MAX) {
		p->workers[p->worker_count++] = p->request.node;
		add_request(p, prefetch, data_size, NULL, NULL);
	}
}

/* Up to the first step that runs, or whose worker has to be searched for. */
static void add_steps(struct output_prefetch *p, struct prefetch *prefetch)
{
	while (p->reader.state == OUTPUT_READING && !output_attempts_is_live(&p->reader.attempts)) {
		add_step(p, prefetch);
		job_output_pass_attempt(&p->reader);
		if (!take_next_request(p))
			return;
	}
}

static void add_next_request(struct output_prefetch *p, struct prefetch *prefetch)
{
	if (p->request_count++ == REQUESTS_MAX || p->received_size >= RECEIVED_SIZE_MAX ||
	    !take_next_request(p))
		return;
	if (output_prefetch_has_steps(&p->selection, p->reader.attempts.status) &&
	    p->reader.state != OUTPUT_AWAITS_HISTORY)
		add_steps(p, prefetch);
	else
		add_request(p, prefetch, data_size_max(p), handle_response, p);
}

static void handle_response(struct prefetch *prefetch, void *context,
			    const struct rpc_response *response)
{
	struct output_prefetch *p = context;
	const bool should_pause = job_output_handle_response(&p->reader, 0, &p->request, response);

	p->received_size += response->body.len;
	if (!should_pause)
		add_next_request(p, prefetch);
}

void output_prefetch_start(struct output_prefetch *p, struct prefetch *prefetch,
			   const struct follow_options *options, const struct job_status *status)
{
	const struct output_sink sink = {{NULL, ignore_data, ignore_gap}, ignore_loss};

	if (status->is_gang || status->is_array) /* those have other readers */
		return;
	p->selection = follow_selection(options);
	if (job_output_init(&p->reader, &p->selection, status, sink) == OUTPUT_ACCEPTED)
		add_next_request(p, prefetch);
}

void output_prefetch_fini(struct output_prefetch *p)
{
	while (p->steps) {
		struct prefetched_step *step = p->steps;

		p->steps = step->previous;
		free(step);
	}
	job_output_fini(&p->reader);
}
