/* Drives a reader of output, one request at a time. */
#include "cli/job/follow/output_prefetch.h"

#include "cli/client/arguments.h"
#include "cli/job/follow/open_holds.h"
#include "core/base/minmax.h"

/* For each job. follow_job() has its own window for the rest of a long output. */
#define REQUESTS_MAX      8u
#define RECEIVED_SIZE_MAX OUTPUT_CHUNK_MAX

struct bytes output_prefetch_status_arguments(struct id job)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};

	id_format(job, request.prefix);
	return ARGUMENTS(job_wait_request_encode, &request);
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

/* The reader needs the time only after a failure, and gets none. */
static void add_next_request(struct output_prefetch *p, struct prefetch *prefetch)
{
	enum job_output_action action;

	if (p->request_count++ == REQUESTS_MAX || p->received_size >= RECEIVED_SIZE_MAX)
		return;
	do
		action = job_output_next(&p->reader, 0, FOLLOW_POLL_MS, &p->request);
	while (action == OUTPUT_ATTEMPT_BEGAN || action == OUTPUT_ATTEMPT_ENDED);
	if (action != OUTPUT_SEND)
		return;
	open_holds_note_request(prefetch_client(prefetch), p->request.node, &p->request.read);
	prefetch_add(prefetch,
		     (struct prefetch_request){
			     .method = p->request.method,
			     .node = p->request.node,
			     .arguments = ARGUMENTS(job_output_encode, &p->reader, &p->request),
			     .data_size_max = data_size_max(p),
			     .handle = handle_response,
			     .context = p});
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
	job_output_fini(&p->reader);
}
