/* Takes the output of array elements from the tails in their status. */
#include "cli/job/array_lookahead.h"

#include <stdio.h>

#include "cli/client/pipeline.h"
#include "sched/api/jobs.h"
#include "sched/proto/output_index.h"

#define OUTAGE_MS 1000

static enum err encode_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct array_lookahead *ahead = context;
	struct job_wait_request request = {0};

	snprintf(request.prefix, sizeof(request.prefix), "%s.%u", id_text(ahead->array).s,
		 ahead->elements[item].index % (ARRAY_INDEX_MAX + 1));
	return job_wait_request_encode(&request, arguments);
}

static bool handle_status(void *context, uint32_t item, const struct rpc_response *response)
{
	struct element_output *element = &((struct array_lookahead *)context)->elements[item];
	struct job_status status;

	if (response->code != EXIT_OK || job_status_decode(response->body, &status) != OK ||
	    status.state != JOB_DONE || status.step_count > 1)
		return true;
	const struct bytes tail = status.err_size > 0 ? status.err_tail : status.out_tail;

	/* Only the worker knows how two streams interleave. */
	element->stream = status.err_size > 0 ? STREAM_ERR : STREAM_OUT;
	element->is_complete = status.out_size + status.err_size == tail.len &&
			       buffer_append(&element->text, tail) == OK;
	return true;
}

static void fetch(struct array_lookahead *ahead, struct client *c, uint32_t index)
{
	struct pipeline pipeline = {.method = RPC_JOB_WAIT,
				    .outage_ms = OUTAGE_MS,
				    .context = ahead,
				    .encode = encode_request,
				    .handle = handle_status};

	array_lookahead_fini(ahead);
	for (; ahead->count < LOOKAHEAD_COUNT && index <= ahead->range->last;
	     index = job_array_next(ahead->range, index))
		ahead->elements[ahead->count++] =
			(struct element_output){.index = index, .text.limit = OUTPUT_TAIL_MAX};
	pipeline.item_count = ahead->count;
	/* The first elements of a new array have not ended yet. Following them reports any failure. */
	if (ahead->elements[0].index != ahead->range->first)
		(void)!pipeline_run(&pipeline, c);
}

const struct element_output *array_lookahead_next(struct array_lookahead *ahead, struct client *c,
						  uint32_t index)
{
	if (ahead->next == ahead->count)
		fetch(ahead, c, index);
	const struct element_output *element = &ahead->elements[ahead->next++];

	return element->is_complete ? element : NULL;
}

void array_lookahead_fini(struct array_lookahead *ahead)
{
	while (ahead->count > 0)
		buffer_fini(&ahead->elements[--ahead->count].text);
	ahead->next = 0;
}
