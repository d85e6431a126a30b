/* A batch reads its elements' statuses, prefetches their output, and then runs follow_job() for each. */
#include "cli/job/follow/array_output.h"

#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/follow/early_output.h"
#include "cli/job/follow/output_prefetch.h"
#include "cli/job/follow/started_elements.h"
#include "core/base/bytes_ops.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

struct batch_element {
	uint32_t position;
	struct buffer status_body; /* empty if it has left the history */
	struct job_status status;
	struct output_prefetch prefetch;
	bool is_refused; /* there is no room for its output */
};

struct batch {
	struct array_output *a;
	struct batch_element *elements;
	uint32_t count;
	struct prefetch *prefetch;
	int code;
};

struct array_output array_output_of(struct element_rounds *rounds,
				    const struct follow_options *options,
				    struct ordered_output *ordered)
{
	return (struct array_output){.rounds = rounds,
				     .silent_workers = BUFFER_INIT(FRAME_MAX),
				     .options = options,
				     .ordered = ordered,
				     .followed_position = NO_POSITION};
}

void array_output_fini(struct array_output *a)
{
	free(a->failed_attempts);
	buffer_fini(&a->silent_workers);
}

static uint32_t index_at(const struct array_output *a, uint32_t position)
{
	uint32_t index;
	const bool exists = job_array_at(&a->rounds->job.range, position, &index);

	must(exists);
	return index;
}

static bool is_taken(const struct array_output *a, uint32_t position)
{
	return a->ordered && ordered_output_has(a->ordered, position);
}

/* --- One element --- */

static void add_result(struct array_output *a, const struct follow_result *result)
{
	a->incomplete_count += result->output_has_gone || result->output_cut;
	a->unreachable_count +=
		result->output_lost && !result->output_has_gone && !result->output_cut;
	a->has_gone = a->has_gone || result->output_has_gone;
	a->is_lost = a->is_lost || result->output_lost;
	a->rounds->has_missed_output |=
		result->worker_is_silent || (result->output_lost && !result->output_has_gone);
	a->is_cut = a->is_cut || result->output_cut;
	if (result->worker_is_silent && (!a->options->until_end || a->rounds->counts.has_ended))
		(void)!buffer_append(&a->silent_workers,
				     bytes_of(&result->worker, sizeof(result->worker)));
}

static void note_refusal(struct array_output *a, uint32_t position)
{
	a->refused_end = (uint32_t)max_u64(a->refused_end, position + 1);
}

static bool has_succeeded(const struct follow_result *result)
{
	return result->state == JOB_DONE || result->state == JOB_EXECUTED;
}

static int follow_labelled(struct array_output *a, struct client *c, struct follow_options *options,
			   uint32_t position)
{
	struct follow_result result;
	char label[16];

	snprintf(label, sizeof(label), "%u: ", index_at(a, position));
	options->label = label;
	const int code = follow_job(c, options, &result);

	options->label = NULL;
	a->is_closed = result.stdout_closed;
	if (code != EXIT_OK)
		return code;
	add_result(a, &result);
	a->succeeded_count += has_succeeded(&result);
	return EXIT_OK;
}

static void note_attempt(struct array_output *a, uint32_t position,
			 const struct follow_result *result)
{
	const uint32_t old_capacity = a->failed_capacity;

	if (has_succeeded(result) && position >= old_capacity)
		return;
	GROW(a->failed_attempts, a->failed_capacity, position + 1, 64);
	memset(a->failed_attempts + old_capacity, 0,
	       (a->failed_capacity - old_capacity) * sizeof(*a->failed_attempts));
	a->failed_attempts[position] = has_succeeded(result) ? 0 : result->attempt + 1;
}

/* An element for which there was no room is read again when its turn comes. */
static int follow_in_turn(struct array_output *a, struct client *c, struct follow_options *options,
			  uint32_t position)
{
	struct element_writer writer;
	struct follow_result result;

	element_writer_open(&writer, a->ordered, position);
	memcpy(options->files, writer.files, sizeof(options->files));
	options->notices = writer.files[STREAM_ERR];
	const int code = follow_job(c, options, &result);

	element_writer_close(&writer, code == EXIT_OK);
	a->is_closed = a->ordered->printer.closed;
	if (writer.has_failed)
		note_refusal(a, position);
	if (code != EXIT_OK || writer.has_failed)
		return code;
	add_result(a, &result);
	note_attempt(a, position, &result);
	if (options->early_output)
		early_output_drop(options->early_output, options->job);
	return EXIT_OK;
}

int array_output_follow(struct array_output *a, struct client *c, struct follow_options *options,
			uint32_t position)
{
	options->job = job_array_element_id(a->options->job, index_at(a, position));
	options->report_progress = options->report_waiting = false;
	options->silent_workers = buffer_bytes(&a->silent_workers);
	return a->ordered ? follow_in_turn(a, c, options, position)
			  : follow_labelled(a, c, options, position);
}

static void count_forgotten(struct array_output *a, uint32_t position)
{
	struct element_writer writer = {0};

	if (a->ordered) {
		element_writer_open(&writer, a->ordered, position);
		element_writer_close(&writer, true);
	}
	if (!writer.has_failed)
		add_result(a,
			   &(struct follow_result){.output_lost = true, .output_has_gone = true});
}

/* --- Batches --- */

static bool is_forgotten(const struct batch_element *element)
{
	return element->status_body.len == 0;
}

static bool has_ended(const struct batch_element *element)
{
	return is_forgotten(element) || job_state_is_ended(element->status.state);
}

/* With this cursor, the director also shows an element that its ended array holds back. */
static enum err encode_status_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct batch *batch = context;
	const struct array_output *a = batch->a;
	struct job_wait_request request = {.cursor = JOB_CURSOR_UNTIL_ENDED};
	const uint32_t index = index_at(a, batch->elements[item].position);

	snprintf(request.prefix, sizeof(request.prefix), "%.*s", (int)JOB_REF_LEN,
		 job_elements_reference(&a->rounds->job, index).s);
	return job_wait_request_encode(&request, arguments);
}

static bool handle_status(void *context, uint32_t item, const struct rpc_response *response)
{
	struct batch *batch = context;
	struct batch_element *element = &batch->elements[item];
	struct client *c = batch->a->rounds->c;

	if (batch->code != EXIT_OK || response->kind == RPC_ERROR_NOT_FOUND)
		return true;
	if (response->code != EXIT_OK) {
		batch->code = client_fail_response(c, response);
		return true;
	}
	buffer_must_append(&element->status_body, response->body);
	if (job_status_decode(buffer_bytes(&element->status_body), &element->status) != OK)
		batch->code = client_fail(c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return true;
}

/* Reads the statuses. Close the batch in either case. */
static int batch_open(struct batch *batch, struct array_output *a, const uint32_t *positions,
		      uint32_t count)
{
	*batch = (struct batch){
		.a = a, .count = count, .elements = must_calloc(count, sizeof(*batch->elements))};
	for (uint32_t i = 0; i < count; i++) {
		batch->elements[i].position = positions[i];
		buffer_init(&batch->elements[i].status_body, FRAME_MAX);
	}
	const int code = element_rounds_run_pipeline(
		a->rounds, (struct pipeline){.method = RPC_JOB_WAIT,
					     .item_count = count,
					     .context = batch,
					     .encode = encode_status_request,
					     .handle = handle_status});

	return code == EXIT_OK ? batch->code : code;
}

static void batch_close(struct batch *batch)
{
	if (batch->prefetch)
		prefetch_close(batch->prefetch);
	for (uint32_t i = 0; i < batch->count; i++) {
		output_prefetch_fini(&batch->elements[i].prefetch);
		buffer_fini(&batch->elements[i].status_body);
	}
	free(batch->elements);
}

#define AUTO_BATCH __attribute__((cleanup(batch_close))) struct batch

/* Whether follow_job() will not wait for it. */
static bool is_ready(const struct array_output *a, const struct batch_element *element)
{
	return has_ended(element) || (!a->options->until_end && !a->rounds->counts.has_ended);
}

static bool is_wanted(const struct array_output *a, const struct batch_element *element)
{
	return element->position != a->followed_position && !is_taken(a, element->position) &&
	       !element->is_refused;
}

/* For the first `count` elements. follow_job() gets the status that the batch has read. */
static void prefetch_output(struct batch *batch, uint32_t count)
{
	const struct array_output *a = batch->a;
	struct client *c = a->rounds->c;

	batch->prefetch = prefetch_open(c);
	for (struct batch_element *e = batch->elements; e < batch->elements + count; e++) {
		if (is_forgotten(e) || !is_ready(a, e) || !is_wanted(a, e))
			continue;
		const struct rpc_request request = {
			.method = RPC_JOB_WAIT,
			.arguments = output_prefetch_status_arguments(e->status.job)};

		prefetched_add(&c->prefetched, &request,
			       &(struct rpc_response){.body = buffer_bytes(&e->status_body)});
		output_prefetch_start(&e->prefetch, batch->prefetch, a->options, &e->status);
	}
	prefetch_run(batch->prefetch);
}

/* After follow_job() has not found it. */
static int count_if_forgotten(struct array_output *a, uint32_t position)
{
	AUTO_BATCH batch;
	const int code = batch_open(&batch, a, &position, 1);

	if (code == EXIT_OK && has_ended(&batch.elements[0]))
		count_forgotten(a, position);
	return code;
}

static int take_element(struct array_output *a, const struct batch_element *element)
{
	struct follow_options options = *a->options;

	if (client_is_interrupted(a->rounds->c))
		return EXIT_INTERRUPTED;
	if (is_forgotten(element)) {
		count_forgotten(a, element->position);
		return EXIT_OK;
	}
	if (a->rounds->counts.has_ended && !has_ended(element) && element->status.attempt == 0)
		return EXIT_OK; /* the array has ended without starting it */
	const int code = array_output_follow(a, a->rounds->c, &options, element->position);

	if (a->ordered && !job_status_succeeded(&element->status))
		ordered_output_mark_provisional(a->ordered, element->position,
						element->status.attempt);
	return code == EXIT_ERROR ? count_if_forgotten(a, element->position) : code;
}

/* Output that will not fit is better left unread. That of the head, and of those that follow it without a
 * break, needs no room. */
static void refuse_what_does_not_fit(struct batch *batch)
{
	struct array_output *a = batch->a;
	uint32_t head = a->ordered->head;
	uint64_t total = 0;

	for (struct batch_element *e = batch->elements; e < batch->elements + batch->count; e++) {
		if (!has_ended(e) || !is_wanted(a, e))
			continue;
		const uint64_t size = e->status.out_size + e->status.err_size;

		if (e->position == head) {
			head++;
		} else if (size == 0 || ordered_output_has_room(a->ordered, total + size)) {
			total += size;
		} else {
			e->is_refused = true;
			note_refusal(a, e->position);
		}
	}
}

int array_output_take_ended(struct array_output *a, const uint32_t *positions, uint32_t count)
{
	AUTO_BATCH batch;
	int code = batch_open(&batch, a, positions, count);

	if (code == EXIT_OK && a->ordered) {
		refuse_what_does_not_fit(&batch);
		prefetch_output(&batch, count);
	}
	for (uint32_t i = 0; i < count && code == EXIT_OK && !a->is_closed; i++) {
		const struct batch_element *element = &batch.elements[i];

		if (!has_ended(element))
			continue;
		element_rounds_mark_ended(a->rounds, element->position);
		if (a->ordered && is_wanted(a, element))
			code = take_element(a, element);
	}
	return code;
}

static uint32_t ended_attempt(const struct batch_element *element)
{
	if (is_forgotten(element))
		return ATTEMPT_UNKNOWN;
	return has_ended(element) ? element->status.attempt : ATTEMPT_NOT_ENDED;
}

int array_output_check_retries(struct array_output *a)
{
	const bool only_due = !a->rounds->counts.has_ended;
	uint32_t positions[PREFETCH_BATCH_MAX], count;

	while ((count = ordered_output_list_provisional(a->ordered, only_due, positions,
							PREFETCH_BATCH_MAX)) > 0) {
		AUTO_BATCH batch;
		const int code = batch_open(&batch, a, positions, count);

		if (code != EXIT_OK)
			return code;
		for (uint32_t i = 0; i < count; i++) {
			/* Those behind one that runs again can still be retried too. */
			if (only_due && positions[i] != a->ordered->head)
				break;
			ordered_output_settle(a->ordered, positions[i],
					      ended_attempt(&batch.elements[i]));
		}
	}
	return EXIT_OK;
}

static int print_again(struct array_output *a, const struct batch_element *element)
{
	struct follow_options options = *a->options;
	struct follow_result result;

	print_notice("element %u was retried; its new output follows",
		     index_at(a, element->position));
	options.job = element->status.job;
	options.report_progress = options.report_waiting = false;
	const int code = follow_job(a->rounds->c, &options, &result);

	a->is_closed = result.stdout_closed;
	if (code == EXIT_OK)
		add_result(a, &result);
	return code;
}

static int print_retried_batch(struct array_output *a, const uint32_t *positions, uint32_t count)
{
	AUTO_BATCH batch;
	int code = batch_open(&batch, a, positions, count);

	for (uint32_t i = 0; i < count && code == EXIT_OK && !a->is_closed; i++) {
		const struct batch_element *element = &batch.elements[i];

		if (!is_forgotten(element) && has_ended(element) &&
		    element->status.attempt >= a->failed_attempts[positions[i]])
			code = print_again(a, element);
	}
	return code;
}

int array_output_print_retried(struct array_output *a)
{
	uint32_t positions[PREFETCH_BATCH_MAX];
	int code = EXIT_OK;

	for (uint32_t next = 0; next < a->failed_capacity && code == EXIT_OK && !a->is_closed;) {
		uint32_t count = 0;

		for (; next < a->failed_capacity && count < PREFETCH_BATCH_MAX; next++)
			if (a->failed_attempts[next] > 0)
				positions[count++] = next;
		if (count > 0)
			code = print_retried_batch(a, positions, count);
	}
	return code;
}

/* --- In index order --- */

/* The statuses behind an element that has to be waited for will be out of date, unless they are final. */
static uint32_t count_usable(const struct batch *batch)
{
	uint32_t running = 0;

	for (uint32_t i = 0; i < batch->count; i++) {
		running += !is_ready(batch->a, &batch->elements[i]);
		if (running == 2 && !batch->a->rounds->counts.has_ended)
			return i;
	}
	return batch->count;
}

/* Takes at least the first, and stores their number in `taken_count`. */
static int take_batch_in_order(struct array_output *a, const uint32_t *positions, uint32_t count,
			       uint32_t *taken_count)
{
	AUTO_BATCH batch;
	int code = batch_open(&batch, a, positions, count);

	if (code != EXIT_OK)
		return code;
	*taken_count = count_usable(&batch);
	prefetch_output(&batch, *taken_count);
	for (uint32_t i = 0; i < *taken_count && code == EXIT_OK && !a->is_closed; i++) {
		if (a->ordered)
			ordered_output_skip_to(a->ordered, positions[i]);
		code = take_element(a, &batch.elements[i]);
	}
	return code;
}

/* The positions that are still to be taken, in ascending order. */
struct queue {
	uint32_t positions[PREFETCH_BATCH_MAX];
	uint32_t count;
};

/* Takes batches until at most `count` positions are left. */
static int shorten_queue(struct array_output *a, struct queue *queue, uint32_t count)
{
	uint32_t size = PREFETCH_BATCH_MAX;

	while (queue->count > count && !a->is_closed) {
		uint32_t taken = 0;
		const int code = take_batch_in_order(a, queue->positions,
						     (uint32_t)min_u64(queue->count, size), &taken);

		if (code != EXIT_OK)
			return code;
		queue->count -= taken;
		memmove(queue->positions, queue->positions + taken,
			queue->count * sizeof(*queue->positions));
		size = (uint32_t)max_u64(CLIENT_WINDOW, 2 * (uint64_t)taken);
	}
	return EXIT_OK;
}

static int enqueue(struct array_output *a, struct queue *queue, uint32_t position)
{
	if (is_taken(a, position))
		return EXIT_OK;
	queue->positions[queue->count++] = position;
	return queue->count == PREFETCH_BATCH_MAX ? shorten_queue(a, queue, 0) : EXIT_OK;
}

/* Of the elements from this index on, only those out of turn have started. */
static int enqueue_out_of_turn(struct array_output *a, struct queue *queue,
			       const struct job_array *selected, uint32_t first_index)
{
	const struct job_array *range = &a->rounds->job.range;
	struct started_elements started;
	int code = started_elements_fetch(a->rounds->c, a->options->job, first_index, &started);

	for (uint32_t i = 0; code == EXIT_OK && i < started.count && !a->is_closed; i++) {
		const uint32_t index = started.indexes[i];

		if (job_array_contains(selected, index) && job_array_contains(range, index))
			code = enqueue(a, queue, job_array_position(range, index));
	}
	free(started.indexes);
	return code;
}

static int check_start(struct array_output *a, uint32_t position, bool *has_started)
{
	AUTO_BATCH batch;
	const int code = batch_open(&batch, a, &position, 1);

	*has_started = code == EXIT_OK && batch.elements[0].status.attempt > 0;
	return code;
}

/* For an element that the counts have not reached. It can also start out of turn. */
static int await_start(struct array_output *a, uint32_t position, bool *has_started)
{
	struct element_rounds *rounds = a->rounds;
	int code = element_rounds_begin(rounds);

	rounds->pause_ms = 0;
	while (code == EXIT_OK) {
		*has_started = position < rounds->counts.started;
		if (!*has_started && !rounds->counts.has_ended)
			code = check_start(a, position, has_started);
		if (code != EXIT_OK || *has_started || rounds->counts.has_ended)
			return code;
		element_rounds_wait(rounds, element_rounds_next_pause_ms(rounds));
		code = element_rounds_begin(rounds);
	}
	return code;
}

int array_output_take_in_order(struct array_output *a, const struct job_array *selected,
			       uint32_t count_max, uint32_t *next_index)
{
	const struct job_array *range = &a->rounds->job.range;
	const struct element_counts *counts = &a->rounds->counts;
	struct queue queue = {0};
	int code = EXIT_OK;

	for (uint32_t index = selected->first, visited = 0;
	     index <= selected->last && code == EXIT_OK && !a->is_closed;
	     index = job_array_next(selected, index)) {
		if (visited++ == count_max) {
			*next_index = index;
			break;
		}
		if (!job_array_contains(range, index))
			continue;
		const uint32_t position = job_array_position(range, index);
		bool has_started = position < counts->started;

		if (!has_started && a->options->until_end && !counts->has_ended) {
			code = shorten_queue(a, &queue, 0);
			if (code == EXIT_OK && !a->is_closed)
				code = await_start(a, position, &has_started);
		}
		if (code != EXIT_OK || a->is_closed)
			return code;
		if (!has_started) {
			code = enqueue_out_of_turn(a, &queue, selected, index);
			break;
		}
		code = enqueue(a, &queue, position);
	}
	return code == EXIT_OK ? shorten_queue(a, &queue, 0) : code;
}
