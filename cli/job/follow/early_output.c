/* A visit finds the running attempts and probes each stream. A probe renews the hold, and asks for one byte
 * far beyond the copy, which tells whether there is enough to copy. */
#include "cli/job/follow/early_output.h"

#include <sodium.h>
#include <stdlib.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/follow/open_holds.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/api/job_steps.h"

/* An attempt is held from its first visit on, which has to precede OUTPUT_FIRST_READER_US. */
#define VISIT_PAUSE_MIN_MS 4000
#define VISIT_PAUSE_MAX_MS 10000
#define VISIT_SPACING      10 /* times the duration of the last visit */
#define VISIT_OVERDUE_MS   4000
#define ATTEMPTS_MAX       8192u
#define COPIES_MAX         256u
/* A job waits only when it is further ahead of its reader: see OUTPUT_WINDOW_MIN. */
#define PROBE_DISTANCE (1u << 20)
#define COPY_TURN_MS   500 /* in one round, for one attempt */
#define READS_MAX      (MERGE_WINDOW + 1)
#define READ_WAIT_MS   5000
/* After this, the reader that has taken over an attempt has a hold of its own. */
#define HAND_OVER_MS 1000

enum attempt_phase {
	PHASE_HELD,
	PHASE_COPYING,
	PHASE_NO_ROOM, /* its hold is not renewed, so that the job does not wait forever */
	PHASE_HANDED_OVER,
	PHASE_RELEASED,
};

struct held_attempt_output {
	struct id worker;
	uint64_t reader;
	struct output_merge merge; /* has the attempt */
	struct output_copy copy;
	enum attempt_phase phase;
	int64_t release_ms; /* PHASE_HANDED_OVER */
	bool is_dropped;    /* it is removed once it is released */
};

static int tick(void *context)
{
	struct early_output *e = context;

	early_output_visit_if_overdue(e);
	if (e->next_poller == NULL)
		return VISIT_OVERDUE_MS;
	const int next_ms = e->next_poller->tick(e->next_poller->context);

	return next_ms < VISIT_OVERDUE_MS ? next_ms : VISIT_OVERDUE_MS;
}

static bool take_response(void *context, uint64_t request_id, const struct rpc_response *response)
{
	const struct early_output *e = context;

	return e->next_poller != NULL &&
	       e->next_poller->take(e->next_poller->context, request_id, response);
}

void early_output_init(struct early_output *e, struct element_rounds *rounds,
		       const uint32_t *followed_position)
{
	*e = (struct early_output){.rounds = rounds,
				   .followed_position = followed_position,
				   .next_visit_ms = monotonic_ms() + VISIT_PAUSE_MIN_MS,
				   .poller = {e, tick, take_response},
				   .next_poller = rounds->c->poller,
				   .spare_client = client_unconnected_twin(rounds->c)};
	rounds->c->poller = &e->poller;
}

/* --- The table --- */

static uint32_t find_first(const struct early_output *e, struct id job)
{
	uint32_t i;

	LOWER_BOUND(i, 0, e->count, id_compare(&e->attempts[i]->merge.attempt.job, &job) < 0);
	return i;
}

static bool is_of_job(const struct early_output *e, uint32_t i, struct id job)
{
	return i < e->count && id_equal(e->attempts[i]->merge.attempt.job, job);
}

static struct held_attempt_output *find_attempt(const struct early_output *e,
						struct attempt attempt)
{
	for (uint32_t i = find_first(e, attempt.job); is_of_job(e, i, attempt.job); i++)
		if (attempt_equal(e->attempts[i]->merge.attempt, attempt))
			return e->attempts[i];
	return NULL;
}

static void add_attempt(struct early_output *e, struct attempt attempt, struct id worker)
{
	if (e->count == ATTEMPTS_MAX || find_attempt(e, attempt) != NULL)
		return;
	struct held_attempt_output *a = must_malloc(sizeof(*a));
	const uint32_t place = find_first(e, attempt.job);

	*a = (struct held_attempt_output){.worker = worker, .copy = OUTPUT_COPY_INIT};
	randombytes_buf(&a->reader, sizeof(a->reader));
	a->reader |= 1;
	merge_init(&a->merge, attempt, &(struct merge_start){.tail_bytes = UINT64_MAX}, true, true);
	GROW(e->attempts, e->capacity, e->count + 1, 16);
	INSERT_AT(e->attempts, e->count, place, a);
}

static void remove_dropped(struct early_output *e)
{
	uint32_t kept = 0;

	for (uint32_t i = 0; i < e->count; i++) {
		struct held_attempt_output *a = e->attempts[i];

		if (!a->is_dropped || a->phase != PHASE_RELEASED) {
			e->attempts[kept++] = a;
			continue;
		}
		merge_fini(&a->merge);
		output_copy_fini(&a->copy);
		free(a);
	}
	e->count = kept;
}

/* --- Holds --- */

static struct output_request hold_request(const struct held_attempt_output *a)
{
	return (struct output_request){
		.attempt = a->merge.attempt,
		.hold = {.reader = a->reader,
			 .duration_s = OUTPUT_HOLD_MAX_S,
			 .position = {a->copy.offset[STREAM_OUT], a->copy.offset[STREAM_ERR]}}};
}

static void add_request(struct prefetch *prefetch, struct held_attempt_output *a,
			const struct output_request *request, prefetch_handler *handle)
{
	open_holds_note_request(prefetch_client(prefetch), a->worker, request);
	prefetch_add(prefetch, (struct prefetch_request){
				       .method = RPC_OUTPUT,
				       .node = a->worker,
				       .arguments = ARGUMENTS(output_request_encode, request),
				       .handle = handle,
				       .context = a});
}

static void release_due(struct early_output *e)
{
	struct prefetch *prefetch = prefetch_open(e->rounds->c);
	const int64_t now_ms = monotonic_ms();

	for (uint32_t i = 0; i < e->count; i++) {
		struct held_attempt_output *a = e->attempts[i];

		if (a->phase != PHASE_HANDED_OVER || now_ms < a->release_ms)
			continue;
		struct output_request request = hold_request(a);

		request.hold.duration_s = 0;
		add_request(prefetch, a, &request, NULL);
		a->phase = PHASE_RELEASED;
	}
	prefetch_run(prefetch);
	prefetch_close(prefetch);
	remove_dropped(e);
}

static void hand_over(struct held_attempt_output *a, int64_t release_ms)
{
	if (a->phase == PHASE_RELEASED)
		return;
	a->phase = PHASE_HANDED_OVER;
	a->release_ms = release_ms;
}

static void drop(struct held_attempt_output *a)
{
	hand_over(a, 0);
	output_copy_fini(&a->copy);
	a->is_dropped = true;
}

const struct output_copy *early_output_hand_over(struct early_output *e, struct attempt attempt)
{
	struct held_attempt_output *a = find_attempt(e, attempt);

	if (a == NULL)
		return NULL;
	hand_over(a, monotonic_ms() + HAND_OVER_MS);
	return a->copy.file_size > 0 ? &a->copy : NULL;
}

void early_output_drop(struct early_output *e, struct id element)
{
	for (uint32_t i = find_first(e, element); is_of_job(e, i, element); i++)
		drop(e->attempts[i]);
}

void early_output_fini(struct early_output *e)
{
	struct client *c = e->rounds->c;
	volatile sig_atomic_t *const interrupted = c->interrupted;
	char error[sizeof(c->error)];

	c->poller = e->next_poller;
	client_close(&e->spare_client);
	for (uint32_t i = 0; i < e->count; i++)
		drop(e->attempts[i]);
	memcpy(error, c->error, sizeof(error));
	c->interrupted = NULL;
	release_due(e);
	c->interrupted = interrupted;
	memcpy(c->error, error, sizeof(error));
	free(e->attempts);
}

/* --- Visits --- */

static void handle_status(struct prefetch *prefetch, void *context,
			  const struct rpc_response *response)
{
	struct job_status status;

	(void)prefetch;
	if (job_status_decode(response->body, &status) != OK || job_state_is_ended(status.state))
		return;
	for (uint32_t step = 0; step < status.step_count; step++) {
		const struct step_result last = job_status_last_attempt(&status, step);

		if (last.attempt > 0 && last.state == STEP_PENDING && !id_is_none(last.worker))
			add_attempt(context,
				    (struct attempt){.job = status.job,
						     .step = step,
						     .number = last.attempt},
				    last.worker);
	}
}

static bool is_followed(const struct early_output *e, uint32_t position)
{
	return e->followed_position != NULL && *e->followed_position == position;
}

static void find_running(struct early_output *e, struct client *c, uint32_t started_count)
{
	const struct element_rounds *rounds = e->rounds;
	struct prefetch *prefetch = prefetch_open(c);
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};
	uint32_t count = 0, index;

	for (uint32_t position = rounds->first_open;
	     position < started_count && count < ATTEMPTS_MAX; position++) {
		if (is_followed(e, position) || element_rounds_has_ended(rounds, position) ||
		    !job_array_at(&rounds->job.range, position, &index))
			continue;
		id_format(job_array_element_id(rounds->job.job, index), request.prefix);
		prefetch_add(prefetch,
			     (struct prefetch_request){
				     .method = RPC_JOB_WAIT,
				     .arguments = ARGUMENTS(job_wait_request_encode, &request),
				     .handle = handle_status,
				     .context = e});
		count++;
	}
	prefetch_run(prefetch);
	prefetch_close(prefetch);
}

static void handle_probe(struct prefetch *prefetch, void *context,
			 const struct rpc_response *response)
{
	struct held_attempt_output *a = context;
	const struct output_request any = {.len = {1, 1}};
	struct output_chunk chunk;

	(void)prefetch;
	if (output_chunk_decode(response->body, &any, &chunk) == OK &&
	    chunk.body[STREAM_OUT].len + chunk.body[STREAM_ERR].len > 0)
		a->phase = PHASE_COPYING;
}

/* A request for both streams could end the hold, as the last one of a reader does. */
static void probe_all(struct early_output *e, struct client *c)
{
	struct prefetch *prefetch = prefetch_open(c);

	for (uint32_t i = 0; i < e->count; i++) {
		struct held_attempt_output *a = e->attempts[i];

		for (uint32_t stream = 0; stream < STREAM_COUNT && a->phase == PHASE_HELD;
		     stream++) {
			struct output_request request = hold_request(a);

			request.offset[stream] = a->copy.offset[stream] + PROBE_DISTANCE;
			request.len[stream] = 1;
			add_request(prefetch, a, &request, handle_probe);
		}
		if (a->phase == PHASE_NO_ROOM)
			a->phase = PHASE_COPYING;
	}
	prefetch_run(prefetch);
	prefetch_close(prefetch);
}

static void visit(struct early_output *e, struct client *c, uint32_t started_count)
{
	const int64_t started_ms = monotonic_ms();

	find_running(e, c, started_count);
	probe_all(e, c);
	const uint64_t spacing_ms = VISIT_SPACING * (uint64_t)(monotonic_ms() - started_ms);

	e->next_visit_ms = started_ms + (int64_t)max_u64(VISIT_PAUSE_MIN_MS,
							 min_u64(spacing_ms, VISIT_PAUSE_MAX_MS));
}

static void visit_with_spare_client(struct early_output *e)
{
	struct client *c = &e->spare_client;
	struct element_rounds now;

	if (c->fd < 0 && !client_reconnect(c, 0))
		return;
	element_rounds_init(&now, c, e->rounds->job.job);
	now.outage_ms = READ_WAIT_MS;
	if (element_rounds_begin(&now) == EXIT_OK && !now.counts.has_ended)
		visit(e, c, now.counts.started);
	element_rounds_fini(&now);
}

void early_output_visit_if_overdue(struct early_output *e)
{
	if (e == NULL || e->is_visiting || !e->rounds->takes_output ||
	    e->rounds->counts.has_ended || monotonic_ms() < e->next_visit_ms + VISIT_OVERDUE_MS)
		return;
	const struct buffer callers_arguments = arguments_set_aside();

	visit_with_spare_client(e);
	arguments_put_back(callers_arguments);
	e->next_visit_ms = (int64_t)max_u64((uint64_t)e->next_visit_ms, (uint64_t)monotonic_ms());
}

/* --- Copying --- */

/* Sends one window of reads, and takes their responses. Returns false if any has failed. */
static bool read_window(struct client *c, struct held_attempt_output *a)
{
	const struct merge_sink sink = output_copy_sink(&a->copy);
	struct output_request reads[READS_MAX];
	uint64_t ids[READS_MAX], id;
	uint32_t count = 0;
	struct rpc_response response;
	struct output_chunk chunk;

	for (; count < READS_MAX && merge_next_request(&a->merge, 0, &reads[count]); count++) {
		reads[count].hold = hold_request(a).hold;
		ids[count] = client_send(c, RPC_OUTPUT, a->worker,
					 ARGUMENTS(output_request_encode, &reads[count]));
		if (ids[count] == 0)
			return false;
	}
	while (a->merge.in_flight > 0) {
		uint32_t i = 0;

		if (!client_receive(c, READ_WAIT_MS, &id, &response))
			return false;
		while (i < count && ids[i] != id)
			i++;
		if (i == count)
			continue;
		if (response.code != EXIT_OK ||
		    output_chunk_decode(response.body, &reads[i], &chunk) != OK)
			return false;
		merge_handle_response(&a->merge, &reads[i], &chunk, &sink);
	}
	return true;
}

/* Why the attempt's copy cannot grow, or NULL. The copies together take at most half of the room that there
 * would be without them. */
static const char *find_obstacle(const struct early_output *e, struct held_attempt_output *a)
{
	uint64_t total = 0;
	uint32_t others = 0;

	for (uint32_t i = 0; i < e->count; i++) {
		total += e->attempts[i]->copy.file_size;
		others += e->attempts[i] != a && e->attempts[i]->copy.fd >= 0;
	}
	if (others >= COPIES_MAX)
		return "too many other elements with large output are being copied";
	if (!output_copy_has_room(&a->copy, 2 * READS_MAX * OUTPUT_CHUNK_MAX, total))
		return "there is no room in $TMPDIR or /var/tmp";
	return NULL;
}

static void stop_copying(struct early_output *e, struct held_attempt_output *a, const char *reason)
{
	a->phase = PHASE_NO_ROOM;
	if (!e->has_warned)
		fail(EXIT_OK,
		     "warning: cannot copy the output of running job %.8s: %s; that job may wait "
		     "for up to an hour",
		     id_text(a->merge.attempt.job).s, reason);
	e->has_warned = true;
}

static void copy_some(struct early_output *e, struct held_attempt_output *a)
{
	const int64_t deadline_ms = monotonic_ms() + COPY_TURN_MS;
	const uint64_t initial_size = a->copy.file_size;
	struct client *c = e->rounds->c;

	while (monotonic_ms() < deadline_ms && !client_is_interrupted(c)) {
		const uint64_t size = a->copy.file_size;
		const char *obstacle = find_obstacle(e, a);

		if (obstacle != NULL) {
			stop_copying(e, a, obstacle);
			return;
		}
		if (!read_window(c, a)) {
			merge_reset_requests(&a->merge);
			a->phase = PHASE_HELD;
			return;
		}
		if (a->copy.file_size == size && !a->merge.needs_resync)
			break;
	}
	if (a->copy.file_size - initial_size < OUTPUT_CHUNK_MAX && !a->copy.has_failed)
		a->phase = PHASE_HELD;
}

void early_output_run(struct early_output *e)
{
	e->is_visiting = true;
	if (e->count > 0)
		release_due(e);
	if (monotonic_ms() >= e->next_visit_ms)
		visit(e, e->rounds->c, e->rounds->counts.started);
	e->is_visiting = false;
	/* A visit during these copies can add attempts, so that some get a second turn. */
	for (uint32_t i = 0; i < e->count; i++)
		if (e->attempts[i]->phase == PHASE_COPYING)
			copy_some(e, e->attempts[i]);
}
