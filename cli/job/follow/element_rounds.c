/* Counts an array's elements, and remembers which have ended. */
#include "cli/job/follow/element_rounds.h"

#include <stdio.h>
#include <stdlib.h>

#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/client/failover.h"
#include "core/base/backoff.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "sched/shared/api/files.h"
#include "sched/shared/api/jobs.h"

#define REQUEST_TIMEOUT_MS 10000
#define LEAVE_TIMEOUT_MS   1000
#define PAUSE_MIN_MS       25u
/* While elements keep ending. The counts cost the director a forecast. */
#define BUSY_PAUSE_MAX_MS 200u
/* A round that had to visit many running elements is followed by a longer pause. */
#define VAIN_VISITS_PER_MS 2u
#define VAIN_PAUSE_MAX_MS  5000u
#define PAUSE_MAX_MS       400u

void element_rounds_init(struct element_rounds *r, struct client *c, struct id job)
{
	*r = (struct element_rounds){.c = c, .job.job = job};
}

void element_rounds_fini(struct element_rounds *r)
{
	job_detail_fini(&r->detail);
	buffer_fini(&r->job.range_storage);
	free(r->ended_bits);
}

int element_rounds_run_pipeline(const struct element_rounds *r, struct pipeline pipeline)
{
	pipeline.outage_ms = r->outage_ms;
	const int code = pipeline_run(&pipeline, r->c);

	failover_end(r->c);
	return code;
}

/* --- Telling the director --- */

static struct bytes encode_announcement(const struct element_rounds *r)
{
	const uint32_t awaited_end = r->confirms ? r->handled_count + 1 : AWAITED_END_NONE;
	struct results_request request = {
		.confirms = true,
		.awaited_end = awaited_end,
		.awaited_output = r->takes_output ? r->taken_count + 1 : 0,
		.has_missed_output = r->has_missed_output || r->has_unfound_ends};

	id_format(r->job.job, request.prefix);
	return ARGUMENTS(results_request_encode, &request);
}

/* Nothing waits for the response, because the next round or batch repeats it. */
static void announce(const struct element_rounds *r)
{
	(void)client_send(r->c, RPC_JOB_RESULTS, id_none, encode_announcement(r));
}

/* An announcement expires, and a new director does not know it. */
static void repeat_announcement(const struct element_rounds *r)
{
	if (r->confirms || r->takes_output)
		announce(r);
}

void element_rounds_start_confirming(struct element_rounds *r)
{
	r->confirms = true;
	announce(r);
}

void element_rounds_mark_handled(struct element_rounds *r)
{
	r->handled_count = r->counts.ended;
}

void element_rounds_stop_confirming(struct element_rounds *r)
{
	r->confirms = false;
	announce(r);
}

void element_rounds_start_taking_output(struct element_rounds *r)
{
	r->takes_output = true;
	announce(r);
}

/* The counts alone do not tell whether it has found all. The found ends can include later ones, and the
 * counted ones can include elements that were cancelled before their turn, and so have no output. */
void element_rounds_mark_output_taken(struct element_rounds *r)
{
	const bool has_found_started =
		r->next_position >= r->counts.started || r->ended_before_round >= r->counts.ended;

	r->taken_count = r->counts.ended;
	r->has_unfound_ends = !has_found_started || element_rounds_lacks_out_of_turn(r);
}

/* The command may be about to exit, so this waits for the response if the array could wait for it. */
void element_rounds_leave(struct element_rounds *r, bool was_interrupted)
{
	struct client *c = r->c;
	volatile sig_atomic_t *const interrupted = c->interrupted;
	char error[sizeof(c->error)];

	if (!r->confirms && !r->takes_output)
		return;
	r->confirms = r->confirms && was_interrupted;
	r->takes_output = false;
	memcpy(error, c->error, sizeof(error));
	c->interrupted = NULL;
	if (r->counts.has_ended)
		announce(r);
	else
		(void)!client_try(c, RPC_JOB_RESULTS, id_none, encode_announcement(r),
				  LEAVE_TIMEOUT_MS, NULL);
	c->interrupted = interrupted;
	memcpy(c->error, error, sizeof(error));
	r->confirms = false;
}

struct confirmations {
	const struct job_elements *job;
	const struct element_receipt *receipts;
};

static enum err encode_confirmation(void *context, uint32_t item, struct buffer *arguments)
{
	const struct confirmations *list = context;
	struct results_release_request request = {.receipt = list->receipts[item].receipt};

	snprintf(request.prefix, sizeof(request.prefix), "%.*s", (int)JOB_REF_LEN,
		 job_elements_reference(list->job, list->receipts[item].index).s);
	return results_release_request_encode(&request, arguments);
}

/* An element that has run again or left the history needs no confirmation. */
static bool ignore_response(void *context, uint32_t item, const struct rpc_response *response)
{
	(void)context, (void)item, (void)response;
	return true;
}

int element_rounds_confirm(const struct element_rounds *r, const struct element_receipt *receipts,
			   uint32_t count)
{
	struct confirmations list = {.job = &r->job, .receipts = receipts};

	return element_rounds_run_pipeline(r, (struct pipeline){.method = RPC_RESULTS_CONFIRM,
								.item_count = count,
								.context = &list,
								.encode = encode_confirmation,
								.handle = ignore_response});
}

/* --- The counts --- */

struct detail_request {
	struct element_rounds *rounds;
	int code;
};

static enum err encode_detail_request(void *context, uint32_t item, struct buffer *arguments)
{
	const struct detail_request *request = context;

	(void)item;
	return job_request_encode(id_text(request->rounds->job.job).s, arguments);
}

static bool handle_detail(void *context, uint32_t item, const struct rpc_response *response)
{
	struct detail_request *request = context;
	struct element_rounds *r = request->rounds;
	const bool is_first = r->detail.body.len == 0;

	(void)item;
	if (response->kind == RPC_ERROR_NOT_FOUND) {
		snprintf(r->c->error, sizeof(r->c->error), "job %.8s has left the job history",
			 id_text(r->job.job).s);
		request->code = EXIT_ERROR;
		return true;
	}
	if (response->code != EXIT_OK) {
		request->code = client_fail_response(r->c, response);
		return true;
	}
	job_detail_fini(&r->detail);
	r->detail = (struct job_detail){0};
	if (job_detail_decode(response->body, &r->detail) != OK ||
	    (is_first && !job_elements_decode(&r->detail, &r->job)))
		request->code = client_fail(r->c, EXIT_ERROR, BAD_RESPONSE_MESSAGE);
	return true;
}

static uint32_t number_of(const struct element_rounds *r, enum job_column column)
{
	return (uint32_t)job_detail_cell(&r->detail, column).number;
}

static struct element_counts decode_counts(const struct element_rounds *r)
{
	const struct job_array *range = &r->job.range;
	const uint32_t next = number_of(r, JOB_COLUMN_ARRAY_NEXT);
	struct element_counts counts = {.has_ended = job_detail_has_ended(&r->detail)};

	if (!r->job.is_array)
		return counts;
	counts.started = next <= range->last
				 ? job_array_position(range, next)
				 : job_array_count(range) - number_of(r, JOB_COLUMN_ARRAY_WAITING);
	counts.running = number_of(r, JOB_COLUMN_ARRAY_RUNNING);
	counts.ended =
		number_of(r, JOB_COLUMN_ARRAY_SUCCEEDED) + number_of(r, JOB_COLUMN_ARRAY_FAILED);
	counts.out_of_turn = number_of(r, JOB_COLUMN_ARRAY_OUT_OF_TURN);
	return counts;
}

/* --- Rounds --- */

bool element_rounds_has_ended(const struct element_rounds *r, uint32_t position)
{
	return position / 8 < r->ended_bits_size &&
	       (r->ended_bits[position / 8] & 1u << position % 8);
}

void element_rounds_mark_ended(struct element_rounds *r, uint32_t position)
{
	const uint32_t old_size = r->ended_bits_size;

	if (element_rounds_has_ended(r, position))
		return;
	GROW(r->ended_bits, r->ended_bits_size, position / 8 + 1, 64);
	memset(r->ended_bits + old_size, 0, r->ended_bits_size - old_size);
	r->ended_bits[position / 8] |= (uint8_t)(1u << position % 8);
	r->ended_count++;
}

bool element_rounds_lacks_out_of_turn(const struct element_rounds *r)
{
	uint32_t found = 0;

	for (uint32_t position = r->counts.started;
	     found < r->counts.out_of_turn && position / 8 < r->ended_bits_size; position++)
		found += element_rounds_has_ended(r, position);
	return found < r->counts.out_of_turn;
}

/* After a retry, any element that has ended may be running. */
static void forget_ends(struct element_rounds *r)
{
	memset(r->ended_bits, 0, r->ended_bits_size);
	r->ended_count = r->first_open = r->handled_count = r->taken_count = 0;
}

int element_rounds_begin(struct element_rounds *r)
{
	struct detail_request request = {.rounds = r};

	repeat_announcement(r);
	const int code =
		element_rounds_run_pipeline(r, (struct pipeline){.method = RPC_JOB,
								 .item_count = 1,
								 .context = &request,
								 .encode = encode_detail_request,
								 .handle = handle_detail});

	if (code != EXIT_OK)
		return code;
	if (request.code != EXIT_OK)
		return request.code;
	r->counts = decode_counts(r);
	if (r->counts.ended < r->ended_count && !r->counts.has_ended)
		forget_ends(r);
	while (element_rounds_has_ended(r, r->first_open))
		r->first_open++;
	r->next_position = r->first_open;
	r->ended_before_round = r->ended_count;
	r->visit_count = 0;
	return EXIT_OK;
}

/* Having found as many ends as it has counted does not finish a round, because some may be later ones. */
uint32_t element_rounds_next_batch(struct element_rounds *r, uint32_t positions[PREFETCH_BATCH_MAX])
{
	uint32_t count = 0;

	if (r->ended_before_round >= r->counts.ended || r->next_position >= r->counts.started)
		return 0;
	if (r->next_position > r->first_open)
		repeat_announcement(r);
	for (; r->next_position < r->counts.started && count < PREFETCH_BATCH_MAX;
	     r->next_position++)
		if (!element_rounds_has_ended(r, r->next_position))
			positions[count++] = r->next_position;
	r->visit_count += count;
	return count;
}

uint32_t element_rounds_next_pause_ms(struct element_rounds *r)
{
	const bool has_found_end = r->ended_count > r->ended_before_round;

	r->busy_pause_ms = backoff_next(r->busy_pause_ms, PAUSE_MIN_MS, BUSY_PAUSE_MAX_MS);
	r->pause_ms = has_found_end ? r->busy_pause_ms
				    : backoff_next(r->pause_ms, PAUSE_MIN_MS, PAUSE_MAX_MS);
	const uint64_t found = r->ended_count - r->ended_before_round;
	const uint64_t vain_ms =
		(r->visit_count - min_u64(r->visit_count, found)) / VAIN_VISITS_PER_MS;

	r->pause_ms = (uint32_t)max_u64(r->pause_ms, min_u64(vain_ms, VAIN_PAUSE_MAX_MS));
	return r->pause_ms;
}

/* Any failure shows again in the next round. */
void element_rounds_wait(const struct element_rounds *r, uint32_t pause_ms)
{
	struct job_wait_request request = {.cursor = JOB_CURSOR_UNTIL_ENDED, .wait_ms = pause_ms};

	id_format(r->job.job, request.prefix);
	if (client_try(r->c, RPC_JOB_WAIT, id_none, ARGUMENTS(job_wait_request_encode, &request),
		       REQUEST_TIMEOUT_MS, NULL) != EXIT_OK)
		retry_pause(RETRY_REQUEST);
}
