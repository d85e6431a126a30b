/* A visit finds the running attempts and probes each stream. A probe renews the hold, and asks for one byte
 * far beyond the copy, which tells whether there is enough to copy. */
#include "cli/job/follow/early_output.h"

#include <sodium.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "cli/base/clock.h"
#include "cli/base/fail.h"
#include "cli/client/arguments.h"
#include "cli/job/follow/open_holds.h"
#include "cli/job/follow/ordered_output.h"
#include "cli/job/follow/unprinted_output.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "sched/shared/api/job_steps.h"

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
	int64_t release_ms;    /* PHASE_HANDED_OVER */
	bool is_dropped;       /* it is removed once it is released */
	uint32_t report_count; /* of the stand-in, when it added this */
};

/* The elements that the command had yet to take at a visit. */
struct visit_report {
	int64_t next_ms; /* when the next visit is due */
	uint32_t end;    /* all positions from here on, and these before it: */
	uint32_t positions[ATTEMPTS_MAX];
	uint32_t count;
};

/* The command may be stopped while it writes a report, so it writes the one that is not the latest. */
struct visit_reports {
	struct visit_report latest[2]; /* by `count` */
	_Atomic uint32_t count;
	_Atomic bool confirms, takes_output; /* as in the command's rounds */
};

void early_output_init(struct early_output *e, struct element_rounds *rounds,
		       const uint32_t *followed_position)
{
	*e = (struct early_output){.rounds = rounds,
				   .followed_position = followed_position,
				   .next_visit_ms = monotonic_ms() + VISIT_PAUSE_MIN_MS};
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

	*a = (struct held_attempt_output){
		.worker = worker, .copy = OUTPUT_COPY_INIT, .report_count = e->report_count};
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

	for (uint32_t i = 0; i < e->count; i++)
		drop(e->attempts[i]);
	memcpy(error, c->error, sizeof(error));
	c->interrupted = NULL;
	release_due(e);
	if (e->reports != NULL) {
		open_holds_end_task(c);
		munmap(e->reports, sizeof(*e->reports));
	}
	c->interrupted = interrupted;
	memcpy(c->error, error, sizeof(error));
	free(e->attempts);
}

/* --- Visits --- */

struct element_visit {
	struct early_output *e;
	uint32_t position;
};

static bool has_output_in_record(const struct job_status *status)
{
	return job_state_is_ended(status->state) && status->step_count == 1 && !status->is_gang &&
	       status->out_size == status->out_tail.len && status->err_size == status->err_tail.len;
}

/* The command takes an element that has ended in its next round, and so holds only running attempts. */
static void handle_status(struct prefetch *prefetch, void *context,
			  const struct rpc_response *response)
{
	const struct element_visit *visit = context;
	struct early_output *e = visit->e;
	struct job_status status;

	(void)prefetch;
	if (job_status_decode(response->body, &status) != OK)
		return;
	const bool has_ended = job_state_is_ended(status.state);

	if (e->is_stand_in && has_ended)
		element_rounds_mark_ended(e->rounds, visit->position);
	if (e->is_stand_in ? has_output_in_record(&status) : has_ended)
		return;
	for (uint32_t step = 0; step < status.step_count; step++) {
		const struct step_result last = job_status_last_attempt(&status, step);

		if (last.attempt > 0 && !id_is_none(last.worker) &&
		    (last.state == STEP_PENDING || e->is_stand_in))
			add_attempt(e,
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

static void list_open_elements(const struct element_rounds *rounds, struct visit_report *out)
{
	out->count = 0;
	for (out->end = rounds->first_open;
	     out->end < rounds->counts.started && out->count < ATTEMPTS_MAX; out->end++)
		if (!element_rounds_has_ended(rounds, out->end))
			out->positions[out->count++] = out->end;
}

static void find_attempts(struct early_output *e, const struct visit_report *open)
{
	const struct job_elements *job = &e->rounds->job;
	struct prefetch *prefetch = prefetch_open(e->rounds->c);
	struct element_visit *visits = must_calloc(open->count + 1, sizeof(*visits));
	struct job_wait_request request = {.cursor = JOB_CURSOR_NOW};
	uint32_t index;

	for (uint32_t i = 0; i < open->count; i++) {
		if (is_followed(e, open->positions[i]) ||
		    !job_array_at(&job->range, open->positions[i], &index))
			continue;
		visits[i] = (struct element_visit){e, open->positions[i]};
		id_format(job_array_element_id(job->job, index), request.prefix);
		prefetch_add(prefetch,
			     (struct prefetch_request){
				     .method = RPC_JOB_WAIT,
				     .arguments = ARGUMENTS(job_wait_request_encode, &request),
				     .handle = handle_status,
				     .context = &visits[i]});
	}
	prefetch_run(prefetch);
	prefetch_close(prefetch);
	free(visits);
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
static void probe_all(struct early_output *e)
{
	struct prefetch *prefetch = prefetch_open(e->rounds->c);

	for (uint32_t i = 0; i < e->count; i++) {
		struct held_attempt_output *a = e->attempts[i];

		for (uint32_t stream = 0; stream < STREAM_COUNT && a->phase == PHASE_HELD;
		     stream++) {
			struct output_request request = hold_request(a);

			request.offset[stream] = a->copy.offset[stream] + PROBE_DISTANCE;
			request.len[stream] = 1;
			add_request(prefetch, a, &request, e->is_stand_in ? NULL : handle_probe);
		}
		if (a->phase == PHASE_NO_ROOM)
			a->phase = PHASE_COPYING;
	}
	prefetch_run(prefetch);
	prefetch_close(prefetch);
}

static void visit(struct early_output *e, struct visit_report *report)
{
	const int64_t started_ms = monotonic_ms();

	list_open_elements(e->rounds, report);
	find_attempts(e, report);
	probe_all(e);
	const uint64_t spacing_ms = VISIT_SPACING * (uint64_t)(monotonic_ms() - started_ms);

	e->next_visit_ms = started_ms + (int64_t)max_u64(VISIT_PAUSE_MIN_MS,
							 min_u64(spacing_ms, VISIT_PAUSE_MAX_MS));
	report->next_ms = e->next_visit_ms;
}

static void visit_and_report(struct early_output *e)
{
	struct visit_report report;

	visit(e, &report);
	if (e->reports == NULL)
		return;
	e->reports->latest[(e->reports->count + 1) % 2] = report;
	e->reports->count++;
}

/* --- The stand-in --- */

/* From here on, the stand-in's rounds count as ended what needs no further visit. */
static void take_report(struct early_output *e, const struct visit_report *report)
{
	struct element_rounds *rounds = e->rounds;
	struct client *c = rounds->c;
	const struct id array = rounds->job.job;
	uint32_t i = 0;

	element_rounds_fini(rounds);
	element_rounds_init(rounds, c, array);
	rounds->outage_ms = READ_WAIT_MS;
	rounds->first_open = report->count > 0 ? report->positions[0] : report->end;
	for (uint32_t position = rounds->first_open; position < report->end; position++)
		if (i < report->count && report->positions[i] == position)
			i++;
		else
			element_rounds_mark_ended(rounds, position);
}

/* The visit that the command reports first may be of a round from before it was stopped. By its second, it
 * holds the attempt itself, or has taken its element. */
static void release_reported(struct early_output *e, bool releases_all)
{
	for (uint32_t i = 0; i < e->count; i++)
		if (releases_all || e->report_count - e->attempts[i]->report_count >= 2)
			drop(e->attempts[i]);
	release_due(e);
}

static void stand_in_for(struct early_output *e, const struct visit_report *report)
{
	const int64_t now_ms = monotonic_ms();
	const bool has_lapsed = now_ms - report->next_ms > (int64_t)OUTPUT_HOLD_MAX_S * 1000;
	const bool is_due = !has_lapsed && now_ms >= report->next_ms + VISIT_OVERDUE_MS &&
			    now_ms >= e->next_visit_ms;
	struct element_rounds *rounds = e->rounds;
	struct visit_report own;

	if (!is_due && e->count == 0)
		return;
	if (rounds->c->fd < 0 && !client_reconnect(rounds->c, 0))
		return;
	release_reported(e, has_lapsed);
	if (!is_due || element_rounds_begin(rounds) != EXIT_OK)
		return;
	visit(e, &own);
	if (own.end < rounds->counts.started && rounds->ended_count > rounds->ended_before_round)
		e->next_visit_ms = 0; /* there are more to come */
}

/* `context` is the child's copy of the command's, which it makes its own. */
static void run_stand_in(void *context, struct client *c)
{
	struct early_output *e = context;
	const uint32_t report_count = e->reports->count;
	const struct visit_report *report = &e->reports->latest[report_count % 2];
	static struct element_rounds own_rounds;

	if (!e->is_stand_in) {
		element_rounds_init(&own_rounds, c, e->rounds->job.job);
		e->rounds = &own_rounds;
	}
	if (!e->is_stand_in || e->report_count != report_count) {
		e->is_stand_in = true;
		e->followed_position = NULL;
		e->report_count = report_count;
		take_report(e, report);
	}
	stand_in_for(e, report);
}

static void leave_for_command(const struct early_output *e, struct client *c)
{
	struct element_rounds rounds;

	element_rounds_init(&rounds, c, e->rounds->job.job);
	rounds.confirms = e->reports->confirms;
	rounds.takes_output = e->reports->takes_output;
	if (c->fd >= 0 || client_reconnect(c, 0))
		element_rounds_leave(&rounds, true);
	element_rounds_fini(&rounds);
}

static void finish_for_command(void *context, struct client *c)
{
	const struct early_output *e = context;

	if (e->ordered != NULL) {
		ordered_output_recover(e->ordered);
		unprinted_output_save(e->ordered, e->elements);
	}
	leave_for_command(e, c);
}

static void report_roles(struct early_output *e)
{
	if (e->reports == NULL)
		return;
	e->reports->confirms = e->rounds->confirms;
	e->reports->takes_output = e->rounds->takes_output;
}

void early_output_begin(struct early_output *e, struct ordered_output *ordered)
{
	void *memory = mmap(NULL, sizeof(*e->reports), PROT_READ | PROT_WRITE,
			    MAP_SHARED | MAP_ANONYMOUS, -1, 0);

	must(e->count == 0 && e->reports == NULL);
	element_rounds_start_taking_output(e->rounds);
	if (memory == MAP_FAILED)
		return;
	e->reports = memory;
	e->reports->latest[0].next_ms = e->next_visit_ms;
	e->ordered = ordered;
	e->elements = &e->rounds->job;
	report_roles(e);
	open_holds_start_task(e->rounds->c,
			      &(struct open_holds_task){.run = run_stand_in,
							.finish = finish_for_command,
							.context = e,
							.kept_fd = ordered ? ordered->fd : -1});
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
		print_warning("cannot copy the output of running job %.8s: %s; that job may wait "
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
	report_roles(e);
	if (e->count > 0)
		release_due(e);
	if (monotonic_ms() >= e->next_visit_ms)
		visit_and_report(e);
	for (uint32_t i = 0; i < e->count; i++)
		if (e->attempts[i]->phase == PHASE_COPYING)
			copy_some(e, e->attempts[i]);
}
