/* The reader of a job's output, against random job histories, workers and networks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <sys/param.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/base/rng.h"
#include "sched/shared/api/job_output.h"
#include "sched/shared/api/workers.h"

enum { SEEDS = 3000, RUNS_MAX = 12, WORKERS = 3, SIZE_LIMIT = 300, TAIL_LEN = 40, WINDOW_MAX = 6 };

/* One step in one attempt. */
struct run {
	uint32_t step;
	uint32_t attempt;
	uint32_t worker;
	bool fails;
	uint64_t size[STREAM_COUNT];
	/* What the reader made of it. */
	bool was_opened;
	bool has_loss;
	bool has_unknown_loss;
	uint64_t covered[STREAM_COUNT]; /* delivered, or reported as lost */
};

struct world {
	struct rng rng;
	uint64_t now_us;
	struct run runs[RUNS_MAX];
	uint32_t run_count;
	uint32_t step_count;
	uint32_t ended_runs; /* the next one is running */
	bool is_gone[WORKERS];
	bool gone_are_removed;
	bool is_flaky; /* requests fail at random */

	struct job_status status;
	struct buffer step_results;
	uint8_t tails[STREAM_COUNT][TAIL_LEN];

	struct output_selection selection;
	struct job_output reader;
	struct run *current;
	uint32_t window;
	struct job_output_request in_flight[WINDOW_MAX];
	uint32_t in_flight_count;
};

static uint32_t pick(struct world *w, uint32_t limit)
{
	return (uint32_t)rng_below(&w->rng, limit);
}

static struct id worker_id(uint32_t worker)
{
	return (struct id){{(uint8_t)(worker + 1)}};
}

static uint8_t byte_at(const struct run *run, uint32_t stream, uint64_t offset)
{
	return (uint8_t)(offset * 7 + stream * 31 + run->step * 61 + run->attempt * 101);
}

static struct run *find_run(struct world *w, uint32_t step, uint32_t attempt)
{
	for (struct run *run = w->runs; run < w->runs + w->run_count; run++)
		if (run->step == step && run->attempt == attempt)
			return run;
	return NULL;
}

/* --- the cluster --- */

/* A step that succeeds may pass its attempt on to the next. */
static void make_history(struct world *w)
{
	struct run next = {.attempt = 1, .worker = pick(w, WORKERS)};

	w->step_count = 1 + pick(w, 4);
	while (next.step < w->step_count) {
		next.fails = w->run_count < RUNS_MAX - w->step_count && pick(w, 3) == 0;
		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
			next.size[stream] =
				pick(w, 3) ? pick(w, pick(w, 2) ? SIZE_LIMIT : TAIL_LEN) : 0;
		w->runs[w->run_count++] = next;
		next.step += !next.fails;
		if (next.fails || pick(w, 2)) {
			next.attempt++;
			next.worker = pick(w, WORKERS);
		}
	}
}

static struct bytes make_tail(struct world *w, const struct run *run, uint32_t stream)
{
	const uint64_t len = MIN(run->size[stream], TAIL_LEN);

	for (uint64_t i = 0; i < len; i++)
		w->tails[stream][i] = byte_at(run, stream, run->size[stream] - len + i);
	return bytes_of(w->tails[stream], len);
}

static void refresh_status(struct world *w)
{
	const bool has_ended = w->ended_runs == w->run_count;
	const struct run *latest = &w->runs[has_ended ? w->run_count - 1 : w->ended_runs];
	struct job_status *status = &w->status;

	*status = (struct job_status){.job = {{9}},
				      .state = has_ended ? JOB_DONE : JOB_EXECUTING,
				      .worker = worker_id(latest->worker),
				      .worker_is_removed =
					      w->is_gone[latest->worker] && w->gone_are_removed,
				      .step = latest->step,
				      .attempt = latest->attempt,
				      .step_count = w->step_count};
	for (const struct run *run = w->runs; run < w->runs + w->ended_runs; run++) {
		const struct step_result result = {.state = run->fails ? STEP_FAILED
								       : STEP_SUCCEEDED,
						   .worker = worker_id(run->worker),
						   .attempt = run->attempt,
						   .out_size = run->size[STREAM_OUT],
						   .err_size = run->size[STREAM_ERR]};

		if (w->step_count > 1)
			status->step_results = step_results_set(status->step_results, run->step,
								&result, &w->step_results);
	}
	if (has_ended) {
		status->out_size = latest->size[STREAM_OUT];
		status->err_size = latest->size[STREAM_ERR];
		status->out_tail = make_tail(w, latest, STREAM_OUT);
		status->err_tail = make_tail(w, latest, STREAM_ERR);
	}
}

static void list_attempts(const struct world *w, struct buffer *body)
{
	struct listing_builder listing;

	listing_init(&listing, (const char *const[]){"ATTEMPT", "STEP", NULL}, FRAME_MAX);
	for (uint32_t i = 0; i < w->run_count && i <= w->ended_runs; i++) {
		listing_u64(&listing, w->runs[i].attempt);
		listing_u64(&listing, w->runs[i].step + 1);
	}
	must_ok(listing_encode(&listing, body));
	listing_fini(&listing);
}

static void list_workers(const struct world *w, struct buffer *body)
{
	struct listing_builder listing;

	listing_init(&listing, (const char *const[]){"ID", "STATUS", NULL}, FRAME_MAX);
	for (uint32_t worker = 0; worker < WORKERS; worker++) {
		listing_text(&listing, id_text(worker_id(worker)).s);
		listing_text(&listing,
			     worker_status_name(w->is_gone[worker] ? WORKER_STATUS_DISCONNECTED
								   : WORKER_STATUS_CONNECTED));
	}
	must_ok(listing_encode(&listing, body));
	listing_fini(&listing);
}

/* A running attempt has written half of its output. Returns the response's code. */
static uint8_t serve_read(struct world *w, struct id node, const struct output_request *read,
			  struct buffer *body)
{
	const uint32_t worker = node.b[0] - 1u;
	const struct run *run = find_run(w, read->attempt.step, read->attempt.number);
	uint8_t data[STREAM_COUNT][SIZE_LIMIT], index[OUTPUT_INDEX_ENTRY_SIZE];
	struct output_index_entry entry = {.wall_us = 1};

	if (w->is_gone[worker])
		return EXIT_UNAVAILABLE;
	if (run == NULL || run->worker != worker)
		return EXIT_ERROR;
	const bool has_ended = run < w->runs + w->ended_runs;
	struct output_chunk chunk = {.eof = has_ended};

	for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
		const uint64_t size = has_ended ? run->size[stream] : run->size[stream] / 2;
		const uint64_t offset = read->offset[stream];
		const uint64_t len = MIN(read->len[stream], size - MIN(size, offset));

		for (uint64_t i = 0; i < len; i++)
			data[stream][i] = byte_at(run, stream, offset + i);
		chunk.body[stream] = bytes_of(data[stream], len);
		chunk.offset[stream] = offset;
		chunk.total[stream] = entry.size[stream] = size;
		chunk.eof &= read->len[stream] == 0 || offset + len >= size;
	}
	output_index_entry_encode(&entry, index);
	if (read->index_offset > 0)
		chunk.index = bytes_of(index, sizeof(index));
	must_ok(output_chunk_encode(&chunk, body));
	return EXIT_OK;
}

static void respond_to_any_request(struct world *w)
{
	const uint32_t chosen = pick(w, w->in_flight_count);
	const struct job_output_request request = w->in_flight[chosen];
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);
	struct rpc_response response = {0};

	w->in_flight[chosen] = w->in_flight[--w->in_flight_count];
	if (w->is_flaky && pick(w, 5) == 0)
		response.code = EXIT_TIMEOUT;
	else if (request.method == RPC_JOB_ATTEMPTS)
		list_attempts(w, &body);
	else if (request.method == RPC_WORKERS)
		list_workers(w, &body);
	else
		response.code = serve_read(w, request.node, &request.read, &body);
	response.body = buffer_bytes(&body);
	if (job_output_handle_response(&w->reader, w->now_us, &request, &response))
		w->now_us += 200000;
}

/* --- the driver --- */

static void on_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct run *run = ((struct world *)context)->current;

	(void)wall_us;
	for (size_t i = 0; i < data.len; i++)
		assert_int_equal(data.data[i], byte_at(run, stream, run->covered[stream]++));
}

static void on_gap(void *context, uint32_t stream, uint64_t bytes)
{
	(void)context;
	fail_msg("%llu bytes of stream %u were not cut", (unsigned long long)bytes, stream);
}

static void on_loss(void *context, const struct output_loss *loss)
{
	struct run *run = ((struct world *)context)->current;

	run->has_loss = true;
	if (loss->stream == STREAM_COUNT)
		run->has_unknown_loss = true;
	else
		run->covered[loss->stream] += loss->bytes;
}

static void open_run(struct world *w)
{
	struct run *run = find_run(w, w->reader.attempts.at.step, w->reader.attempts.at.attempt);

	assert_non_null(run);
	assert_true(w->current == NULL || run > w->current);
	run->was_opened = true;
	w->current = run;
}

/* Returns false at the end. Like the API, a driver with a window of one reads little at a time. */
static bool take_action(struct world *w)
{
	struct job_output_request *slot =
		w->in_flight_count < w->window ? &w->in_flight[w->in_flight_count] : NULL;

	if (w->in_flight_count == 0 && w->window == 1)
		job_output_reset_requests(&w->reader);
	switch (job_output_next(&w->reader, w->now_us, 1000, slot)) {
	case OUTPUT_SEND:
		must(slot != NULL);
		for (uint32_t stream = 0; stream < STREAM_COUNT && w->window == 1; stream++)
			slot->read.len[stream] = MIN(slot->read.len[stream], 50);
		w->in_flight_count++;
		break;
	case OUTPUT_WAIT:
		assert_true(w->in_flight_count > 0);
		respond_to_any_request(w);
		break;
	case OUTPUT_PAUSE:
		w->now_us += 200000;
		break;
	case OUTPUT_WAIT_FOR_JOB:
		assert_int_not_equal(w->status.state, JOB_DONE);
		break;
	case OUTPUT_ATTEMPT_BEGAN:
		open_run(w);
		break;
	case OUTPUT_ATTEMPT_ENDED:
		break;
	case OUTPUT_END:
		return false;
	}
	return true;
}

static void read_to_end(struct world *w)
{
	const struct output_sink sink = {{w, on_data, on_gap}, on_loss};

	refresh_status(w);
	assert_int_equal(job_output_init(&w->reader, &w->selection, &w->status, sink),
			 OUTPUT_ACCEPTED);
	for (uint32_t actions = 0; take_action(w); actions++) {
		assert_true(actions < 100000);
		if (w->selection.follow && w->ended_runs < w->run_count && pick(w, 10) == 0)
			w->ended_runs++;
		if (w->selection.follow && pick(w, 3) == 0)
			refresh_status(w);
		if (w->is_flaky && pick(w, 50) == 0) { /* the connection is lost */
			w->in_flight_count = 0;
			job_output_reset_requests(&w->reader);
		}
	}
	job_output_fini(&w->reader);
	buffer_fini(&w->step_results);
}

static void world_init(struct world *w, uint64_t seed)
{
	*w = (struct world){.now_us = 1, .step_results = BUFFER_INIT(FRAME_MAX)};
	rng_init(&w->rng, seed);
	make_history(w);
	w->ended_runs = w->run_count;
	w->window = pick(w, 2) ? 1 : 1 + pick(w, WINDOW_MAX);
	w->selection = (struct output_selection){.step = "", .needs_times = pick(w, 2)};
	if (pick(w, 3) == 0)
		w->selection.skip_stream[pick(w, STREAM_COUNT)] = true;
}

/* --- properties --- */

static bool is_selected(const struct world *w, const struct run *run)
{
	const char *step = w->selection.step;

	if (step[0] && run->step != (uint32_t)(step[0] - '1'))
		return false;
	return w->selection.attempt > 0 ? run->attempt == w->selection.attempt : !run->fails;
}

static void select_at_random(struct world *w)
{
	static const char *const step_numbers[] = {"1", "2", "3", "4"};
	const struct run *run = &w->runs[pick(w, MIN(w->ended_runs + 1, w->run_count))];

	if (pick(w, 2))
		w->selection.attempt = run->attempt;
	if (pick(w, 3) == 0)
		w->selection.step = step_numbers[run->step];
}

static void assert_accounted_for(const struct world *w, const struct run *run)
{
	assert_true(!run->has_loss || w->is_gone[run->worker]);
	for (uint32_t stream = 0; stream < STREAM_COUNT && !run->has_unknown_loss; stream++)
		assert_int_equal(run->covered[stream],
				 w->selection.skip_stream[stream] ? 0 : run->size[stream]);
}

static void selected_output_is_delivered_or_reported_lost(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		world_init(&w, seed);
		w.is_flaky = pick(&w, 2);
		w.is_gone[pick(&w, WORKERS)] = pick(&w, 2);
		select_at_random(&w);
		read_to_end(&w);
		for (const struct run *run = w.runs; run < w.runs + w.run_count; run++) {
			assert_int_equal(run->was_opened, is_selected(&w, run));
			if (run->was_opened)
				assert_accounted_for(&w, run);
		}
	}
}

/* A follower may also see attempts that fail later, and then reads them to their end. */
static void follower_misses_nothing_that_is_selected(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		world_init(&w, seed);
		w.selection.follow = true;
		w.is_flaky = pick(&w, 2);
		w.ended_runs = pick(&w, w.run_count);
		if (pick(&w, 3) == 0)
			w.selection.attempt = w.runs[pick(&w, w.ended_runs + 1)].attempt;
		read_to_end(&w);
		for (const struct run *run = w.runs; run < w.runs + w.run_count; run++) {
			assert_true(run->was_opened || !is_selected(&w, run));
			if (run->was_opened)
				assert_accounted_for(&w, run);
		}
	}
}

static void reader_that_does_not_follow_gets_the_output_so_far(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		world_init(&w, seed);
		w.is_flaky = pick(&w, 2);
		w.ended_runs = pick(&w, w.run_count);
		read_to_end(&w);
		assert_ptr_equal(w.current, &w.runs[w.ended_runs]);
		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
			if (!w.selection.skip_stream[stream])
				assert_int_equal(w.current->covered[stream],
						 w.current->size[stream] / 2);
	}
}

static void resumed_reader_continues_at_the_next_byte(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		world_init(&w, seed);
		w.is_gone[pick(&w, WORKERS)] = pick(&w, 2);
		struct run *resumed = w.current = &w.runs[pick(&w, w.run_count)];

		w.selection.resume = (struct output_position){resumed->step, resumed->attempt, {0}};
		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++) {
			if (!w.selection.skip_stream[stream])
				resumed->covered[stream] =
					rng_below(&w.rng, resumed->size[stream] + 1);
			w.selection.resume.offset[stream] = resumed->covered[stream];
		}
		read_to_end(&w);
		assert_accounted_for(&w, resumed);
		for (const struct run *run = resumed + 1; run < w.runs + w.run_count; run++)
			assert_int_equal(run->was_opened, is_selected(&w, run));
	}
}

static void worker_is_waited_for_only_if_that_can_help(void **state)
{
	struct world w;

	(void)state;
	for (uint64_t seed = 1; seed <= SEEDS; seed++) {
		world_init(&w, seed);
		const struct run *last = &w.runs[w.run_count - 1];
		bool fits_in_record = true;

		for (uint32_t stream = 0; stream < STREAM_COUNT; stream++)
			fits_in_record &=
				w.selection.skip_stream[stream] || last->size[stream] <= TAIL_LEN;
		w.is_gone[last->worker] = true;
		w.gone_are_removed = pick(&w, 2);
		w.selection.tail = true; /* only the last step */
		w.selection.tail_bytes = 2 * SIZE_LIMIT;
		read_to_end(&w);
		assert_accounted_for(&w, last);
		assert_int_equal(last->has_loss, !fits_in_record);
		if (w.gone_are_removed || fits_in_record)
			assert_int_equal(w.now_us, 1);
		else
			assert_in_range(w.now_us / 1000, OUTPUT_PATIENCE_MS,
					OUTPUT_PATIENCE_MS + 2000);
	}
}

/* Follow a job whose first attempt fails, until a read is in flight and the second has started. */
static void follow_first_attempt(struct world *w, bool is_gone)
{
	const struct output_sink sink = {{w, on_data, on_gap}, on_loss};

	*w = (struct world){
		.now_us = 1,
		.runs = {{.attempt = 1, .fails = true, .size = {10}}, {.attempt = 2, .worker = 1}},
		.run_count = 2,
		.step_count = 1,
		.is_gone = {is_gone},
		.window = 2,
		.selection = {.step = "", .follow = true}};
	rng_init(&w->rng, 1);
	refresh_status(w);
	w->status.unknown = is_gone;
	assert_int_equal(job_output_init(&w->reader, &w->selection, &w->status, sink),
			 OUTPUT_ACCEPTED);
	while (w->in_flight_count == 0)
		assert_true(take_action(w));
	w->ended_runs = 1;
	refresh_status(w);
}

static void lost_attempt_does_not_delay_the_next(void **state)
{
	struct world w;

	(void)state;
	follow_first_attempt(&w, true);
	while (!w.runs[1].was_opened)
		assert_true(take_action(&w));
	assert_int_equal(w.in_flight_count, 1); /* a frozen worker would never answer it */
	assert_true(w.runs[0].has_unknown_loss);
	assert_int_equal(w.now_us, 1);
	job_output_fini(&w.reader);
}

static void refused_attempt_has_no_output_to_lose(void **state)
{
	struct world w;

	(void)state;
	follow_first_attempt(&w, false);
	w.runs[0].worker = 2; /* so that the assigned one does not know it */
	while (!w.runs[1].was_opened)
		assert_true(take_action(&w));
	assert_false(w.runs[0].has_loss);
	job_output_fini(&w.reader);
}

/* Its agent restarted, and then reported the failure. */
static void worker_that_returns_delivers_its_failed_attempt(void **state)
{
	struct world w;

	(void)state;
	follow_first_attempt(&w, true);
	w.in_flight_count = 0;
	job_output_reset_requests(&w.reader);
	w.is_gone[0] = false;
	while (!w.runs[1].was_opened)
		assert_true(take_action(&w));
	assert_accounted_for(&w, &w.runs[0]);
	job_output_fini(&w.reader);
}

/* A job with one run, whose output does not fit in the record. */
static void begin_single_run(struct world *w, bool follow)
{
	const struct output_sink sink = {{w, on_data, on_gap}, on_loss};

	*w = (struct world){.now_us = 1,
			    .runs = {{.attempt = 1, .size = {SIZE_LIMIT}}},
			    .run_count = 1,
			    .step_count = 1,
			    .ended_runs = !follow,
			    .window = 1,
			    .selection = {.step = "", .follow = follow}};
	rng_init(&w->rng, 1);
	refresh_status(w);
	assert_int_equal(job_output_init(&w->reader, &w->selection, &w->status, sink),
			 OUTPUT_ACCEPTED);
}

static void pass_time(struct world *w, uint64_t duration_ms)
{
	const uint64_t end_us = w->now_us + duration_ms * 1000;

	while (w->now_us < end_us)
		assert_true(take_action(w));
}

static void finish_single_run(struct world *w)
{
	while (take_action(w))
		continue;
	assert_accounted_for(w, &w->runs[0]);
	job_output_fini(&w->reader);
}

static void patience_begins_when_the_attempt_ends(void **state)
{
	struct world w;

	(void)state;
	begin_single_run(&w, true);
	w.is_gone[0] = true;
	pass_time(&w, 2 * OUTPUT_PATIENCE_MS);
	w.ended_runs = 1;
	refresh_status(&w);
	pass_time(&w, OUTPUT_PATIENCE_MS / 2);
	w.is_gone[0] = false;
	finish_single_run(&w);
}

/* The record then has no sizes, or those of an earlier attempt. */
static void attempt_that_ended_without_a_report_is_read_from_its_worker(void **state)
{
	static const enum job_state endings[] = {JOB_CANCELLED, JOB_ABORTED, JOB_DONE};
	struct world w;

	(void)state;
	for (size_t i = 0; i < 2 * sizeof(endings) / sizeof(*endings); i++) {
		begin_single_run(&w, false);
		w.status.state = endings[i / 2];
		w.status.archived_unsuccessful = w.status.state == JOB_DONE;
		w.status.out_size = i % 2 ? 2 * SIZE_LIMIT : 0;
		finish_single_run(&w);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(selected_output_is_delivered_or_reported_lost),
		cmocka_unit_test(follower_misses_nothing_that_is_selected),
		cmocka_unit_test(reader_that_does_not_follow_gets_the_output_so_far),
		cmocka_unit_test(resumed_reader_continues_at_the_next_byte),
		cmocka_unit_test(worker_is_waited_for_only_if_that_can_help),
		cmocka_unit_test(lost_attempt_does_not_delay_the_next),
		cmocka_unit_test(refused_attempt_has_no_output_to_lose),
		cmocka_unit_test(worker_that_returns_delivers_its_failed_attempt),
		cmocka_unit_test(patience_begins_when_the_attempt_ends),
		cmocka_unit_test(attempt_that_ended_without_a_report_is_read_from_its_worker),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
