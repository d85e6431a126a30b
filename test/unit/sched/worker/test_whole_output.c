/* A reader gets every byte, or fails; and it fails only for a cause that the manual names.
 *
 * Each seed runs the keeper's limits, the worker's output server and eviction, and the clients' reader,
 * with a spool_max below the output's size. Only the disk, the network and the keeper's process are
 * modelled. Readers stall, connections break, the agent restarts, and an unread job prints without end.
 * WHOLE_OUTPUT_SEEDS sets the number of seeds. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "core/base/rng.h"
#include "sched/shared/api/job_output.h"
#include "sched/worker/keeper/output_limit.h"
#include "sched/worker/output_server.h"

#define MIB           (UINT64_C(1) << 20)
#define DEFAULT_SEEDS 60u
#define STEPS_LIMIT   200000u
#define SPOOL_MAX     (2 * MIB)
#define WRITE_MAX     MIB    /* between two of the keeper's checks */
#define PATTERN_SIZE  65521u /* a prime, so that a shift by whole blocks shows */
#define READERS       2u
#define SLOTS         (MERGE_WINDOW + 1)
#define READS_MAX     (OUTPUT_READS_MAX * READ_COUNT)

/* What may cost a reader some output. */
enum fault { FAULT_NONE, FAULT_MAX_OUTPUT, FAULT_FULL_DISK, FAULT_SILENCE, FAULT_LOST_WORKER };

struct slot {
	uint64_t id; /* 0: free */
	struct job_output_request request;
	struct buffer response; /* empty until it is answered */
};

struct reader {
	struct output_selection selection;
	struct job_status status;
	struct job_output output;
	struct slot slots[SLOTS];
	uint64_t received[STREAM_COUNT]; /* the next offset */
	uint64_t stalled_until_us, last_request_us;
	bool has_failed, has_ended;
};

struct disk_read {
	char file[FILE_NAME_MAX + 1];
	uint64_t token, offset;
	uint32_t len;
};

struct world {
	struct rng rng;
	uint64_t now_us, last_id;
	enum fault fault;
	/* The job, and its keeper */
	uint64_t total[STREAM_COUNT], written[STREAM_COUNT];
	struct output_limit limit, endless;
	struct output_index_writer index_writer;
	uint64_t ended_us; /* 0 while it runs */
	/* The disk */
	struct buffer index, holds_file, status_file;
	struct disk_read reads[READS_MAX];
	uint32_t read_count;
	bool is_evicted, is_lost;
	/* The agent */
	struct spool spool;
	struct output_server server;
	struct outbox *outbox;
	struct reader readers[READERS];
};

static const struct attempt attempt = {.job = {{1}}, .number = 1};
static const struct id worker = {{2}};
static const uint8_t machine_boot[16];
static uint8_t pattern[PATTERN_SIZE + OUTPUT_CHUNK_MAX + 1];
static uint32_t seed;

#define CHECK(condition)                                                                           \
	do {                                                                                       \
		if (!(condition))                                                                  \
			fail_msg("seed %u: %s", seed, #condition);                                 \
	} while (0)

static struct bytes content(uint32_t stream, uint64_t offset, size_t len)
{
	return bytes_of(pattern + offset % PATTERN_SIZE + stream, len);
}

static bool one_in(struct world *w, uint64_t n)
{
	return rng_below(&w->rng, n) == 0;
}

/* --- The disk --- */

static void write_index(struct world *w, uint64_t offset, const uint8_t *data, size_t len)
{
	if (w->index.len < offset + len) {
		must(buffer_reserve(&w->index, offset + len - w->index.len) != NULL);
		w->index.len = offset + len;
	}
	memcpy(w->index.data + offset, data, len);
}

static void read_stream(const struct world *w, uint32_t stream, const struct disk_read *read,
			struct buffer *out)
{
	const struct limited_stream *file = &w->limit.streams[stream];
	const uint64_t start = min_u64(read->offset, file->size);
	const uint64_t end = min_u64(read->offset + read->len, file->size);
	const uint64_t hole_start = max_u64(start, file->gap.from);
	const uint64_t hole_end = min_u64(end, file->gap.to);

	buffer_must_append(out, content(stream, start, end - start));
	if (hole_start < hole_end)
		memset(out->data + (hole_start - start), 0, hole_end - hole_start);
}

static void read_file(const struct world *w, const struct disk_read *read, struct buffer *out)
{
	const char *name = strrchr(read->file, '/');

	if (strcmp(name, "/out.index") != 0)
		read_stream(w, strcmp(name, "/out") == 0 ? STREAM_OUT : STREAM_ERR, read, out);
	else if (read->offset < w->index.len)
		buffer_must_append(out, bytes_of(w->index.data + read->offset,
						 min_u64(read->len, w->index.len - read->offset)));
}

static enum err load_file(void *context, const char *file, struct buffer *out)
{
	const struct world *w = context;

	if (strcmp(file, OUTPUT_HOLDS_FILE) == 0)
		return buffer_append(out, buffer_bytes(&w->holds_file));
	if (strcmp(file, spool_path(attempt, "status").s) == 0)
		return buffer_append(out, buffer_bytes(&w->status_file));
	return ERR_NOT_FOUND;
}

static enum err list_spool(void *context, const char *directory,
			   void (*visit)(void *context, const char *name), void *loader)
{
	const struct world *w = context;

	if (w->ended_us > 0 && !w->is_evicted)
		visit(loader, spool_path(attempt, "").s + strlen(directory) + 1);
	return OK;
}

/* --- The agent --- */

static struct slot *find_slot(struct world *w, uint64_t id)
{
	for (uint32_t i = 0; i < READERS * SLOTS; i++)
		if (w->readers[i / SLOTS].slots[i % SLOTS].id == id)
			return &w->readers[i / SLOTS].slots[i % SLOTS];
	return NULL;
}

static void apply_effect(struct world *w, const struct effect *effect)
{
	static struct keeper_message message;

	if (effect->kind == EFFECT_READ) {
		must(w->read_count < READS_MAX);
		struct disk_read *read = &w->reads[w->read_count++];

		*read = (struct disk_read){"", effect->disk.token, effect->disk.offset,
					   effect->disk.len};
		strcpy(read->file, effect->disk.file);
	} else if (effect->kind == EFFECT_PUT) {
		buffer_clear(&w->holds_file);
		buffer_must_append(&w->holds_file, effect->disk.body);
	} else if (effect->kind == EFFECT_KEEPER) {
		must_ok(keeper_message_decode(effect->send.body, &message));
		if (message.type == KEEPER_HOLD)
			output_limit_hold(&w->limit, &message.hold, w->now_us);
	} else if (effect->kind == EFFECT_FRAME && find_slot(w, effect->frame.request_id)) {
		buffer_must_append(&find_slot(w, effect->frame.request_id)->response,
				   effect->frame.body);
	}
}

static void agent_turn(struct world *w)
{
	struct attempt evicted;

	while (spool_evict_next(&w->spool, 0, SPOOL_MAX, UINT64_MAX, &evicted))
		w->is_evicted = true;
	output_server_turn(&w->server, w->now_us, &w->spool, w->outbox);
	for (size_t i = 0; i < outbox_count(w->outbox); i++)
		apply_effect(w, outbox_at(w->outbox, i));
	outbox_clear(w->outbox);
}

static void complete_read(struct world *w)
{
	const struct disk_read read = w->reads[0];
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	memmove(w->reads, w->reads + 1, --w->read_count * sizeof(read));
	if (!w->is_evicted)
		read_file(w, &read, &body);
	const struct event event = {.kind = EVENT_READ,
				    .now_us = w->now_us,
				    .read = {.token = read.token,
					     .err = w->is_evicted ? ERR_NOT_FOUND : OK,
					     .body = buffer_bytes(&body)}};

	(void)output_server_handle_read(&w->server, &event, w->outbox);
	agent_turn(w);
}

static void start_agent(struct world *w)
{
	const struct disk_reader disk = {.self = w, .read = load_file, .list = list_spool};
	char error[200];

	spool_init(&w->spool);
	must_ok(spool_load(&w->spool, &disk, machine_boot, error));
	if (w->ended_us == 0)
		spool_add(&w->spool, attempt)->state = SPOOL_RUNNING;
	output_server_init(&w->server, &w->last_id);
	w->server.keeper_notifies = w->server.keeper_takes_holds = true;
	agent_turn(w);
}

static void stop_agent(struct world *w)
{
	output_server_fini(&w->server);
	spool_fini(&w->spool);
	w->read_count = 0;
}

/* --- The job and its keeper --- */

static void make_gaps(struct world *w, bool has_ended)
{
	struct output_limit *const running[] = {&w->limit, &w->endless};
	struct output_index_header header;
	uint8_t encoded[OUTPUT_INDEX_HEADER_SIZE];

	output_limits_share(running, 2, SPOOL_MAX, UINT64_MAX, w->now_us);
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		w->endless.streams[i].gap = output_limit_next_gap(&w->endless, i, false, w->now_us);
		header.gaps[i] = output_limit_next_gap(&w->limit, i, has_ended, w->now_us);
		w->limit.streams[i].gap = header.gaps[i];
	}
	output_index_header_encode(&header, encoded);
	write_index(w, 0, encoded, sizeof(encoded));
}

/* Returns the bytes that the pump lets through. */
static uint64_t pump(struct output_limit *limit, uint32_t stream, uint64_t wanted)
{
	struct limited_stream *file = &limit->streams[stream];
	const uint64_t allowed = output_limit_allowed_size(limit, stream);
	const uint64_t len = min_u64(wanted, allowed - min_u64(allowed, file->size));

	file->size += len;
	CHECK(file->size - (file->gap.to - file->gap.from) <= OUTPUT_WINDOW_MIN + 4 * WRITE_MAX);
	return len;
}

static void end_job(struct world *w)
{
	struct spool_entry *entry = spool_find(&w->spool, attempt);

	make_gaps(w, true);
	w->ended_us = w->now_us;
	entry->state = SPOOL_ACKED;
	entry->ended_wall_us = w->now_us;
	entry->out_size = w->total[STREAM_OUT];
	entry->err_size = w->total[STREAM_ERR];
	entry->disk_bytes = 2 * SPOOL_MAX; /* evicted as soon as nobody holds it */
	must_ok(spool_status_encode(entry, &w->status_file));
	output_server_notify(&w->server, attempt);
}

static void job_writes(struct world *w)
{
	const uint32_t stream = (uint32_t)rng_below(&w->rng, STREAM_COUNT);
	const uint64_t wanted = rng_below(&w->rng, one_in(w, 2) ? WRITE_MAX : 3000);
	const uint64_t len =
		pump(&w->limit, stream, min_u64(wanted, w->total[stream] - w->written[stream]));
	uint8_t entry[OUTPUT_INDEX_ENTRY_SIZE];

	(void)pump(&w->endless, STREAM_OUT, WRITE_MAX);
	w->written[stream] += len;
	if (len > 0) {
		const uint64_t offset =
			output_index_record(&w->index_writer, w->now_us, w->written);

		output_index_entry_encode(&w->index_writer.last, entry);
		write_index(w, offset, entry, sizeof(entry));
		output_server_notify(&w->server, attempt);
	}
	make_gaps(w, false);
	if (memcmp(w->written, w->total, sizeof(w->total)) == 0 ||
	    (w->fault == FAULT_FULL_DISK && one_in(w, 20)))
		end_job(w);
}

/* --- The readers --- */

static void on_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct reader *r = context;

	(void)wall_us;
	CHECK(bytes_equal(data, content(stream, r->received[stream], data.len)));
	r->received[stream] += data.len;
}

static void on_gap(void *context, uint32_t stream, uint64_t bytes)
{
	struct reader *r = context;

	r->has_failed = true;
	r->received[stream] += bytes;
}

static void on_loss(void *context, const struct output_loss *loss)
{
	struct reader *r = context;

	r->has_failed = true;
	if (loss->stream < STREAM_COUNT)
		r->received[loss->stream] += loss->bytes;
}

static struct bytes recorded_tail(const struct world *w, uint32_t stream)
{
	const uint64_t len = min_u64(w->total[stream], OUTPUT_TAIL_MAX);

	return content(stream, w->total[stream] - len,
		       w->written[stream] == w->total[stream] ? len : 0);
}

static void refresh_status(const struct world *w, struct reader *r)
{
	if (w->ended_us == 0)
		return;
	r->status.state = JOB_DONE;
	r->status.out_size = w->total[STREAM_OUT];
	r->status.err_size = w->total[STREAM_ERR];
	r->status.out_tail = recorded_tail(w, STREAM_OUT);
	r->status.err_tail = recorded_tail(w, STREAM_ERR);
}

static void send_request(struct world *w, struct reader *r, struct slot *slot)
{
	AUTO_BUFFER arguments = BUFFER_INIT(FRAME_MAX);
	AUTO_BUFFER body = BUFFER_INIT(FRAME_MAX);

	slot->id = ++w->last_id;
	buffer_clear(&slot->response);
	r->last_request_us = w->now_us;
	if (w->is_lost) {
		must_ok(rpc_response_encode(&(struct rpc_response){.code = EXIT_UNAVAILABLE},
					    &slot->response));
		return;
	}
	must_ok(job_output_encode(&r->output, &slot->request, &arguments));
	const struct rpc_request request = {
		.method = RPC_OUTPUT, .node = worker, .arguments = buffer_bytes(&arguments)};

	must_ok(rpc_request_encode(&request, &body));
	const struct event event = {.kind = EVENT_FRAME,
				    .now_us = w->now_us,
				    .frame = {.request_id = slot->id, .body = buffer_bytes(&body)}};

	output_server_handle_request(&w->server, &event, w->outbox);
	agent_turn(w);
}

/* One slot's turn: take its response, and send the next request. */
static void reader_turn(struct world *w, struct reader *r)
{
	struct slot *slot = &r->slots[rng_below(&w->rng, SLOTS)];
	struct rpc_response response;

	if (r->has_ended || w->now_us < r->stalled_until_us)
		return;
	if (one_in(w, 10))
		refresh_status(w, r);
	if (slot->id != 0 && slot->response.len > 0) {
		must_ok(rpc_response_decode(buffer_bytes(&slot->response), &response));
		(void)job_output_handle_response(&r->output, w->now_us, &slot->request, &response);
		slot->id = 0;
	}
	if (slot->id != 0)
		return;
	const enum job_output_action action =
		job_output_next(&r->output, w->now_us, 20000, &slot->request);

	if (action == OUTPUT_SEND)
		send_request(w, r, slot);
	r->has_ended = action == OUTPUT_END;
}

static void break_connection(struct reader *r)
{
	for (uint32_t i = 0; i < SLOTS; i++)
		r->slots[i].id = 0;
	job_output_reset_requests(&r->output);
}

/* The worker keeps the hold only briefly once it has sent the end. Until then, any stall below the
 * hold's duration is harmless. */
static void stall(struct world *w, struct reader *r)
{
	const uint64_t left = w->total[STREAM_OUT] + w->total[STREAM_ERR] -
			      r->received[STREAM_OUT] - r->received[STREAM_ERR];
	uint64_t longest_s = left > (SLOTS + 1) * OUTPUT_CHUNK_MAX ? OUTPUT_HOLD_MAX_S / 2 : 10;

	if (w->fault == FAULT_SILENCE)
		longest_s = 3 * OUTPUT_HOLD_MAX_S;
	r->stalled_until_us = r->last_request_us + rng_below(&w->rng, longest_s) * SECOND_US;
}

static void start_reader(struct world *w, struct reader *r)
{
	const struct output_sink sink = {{r, on_data, on_gap}, on_loss};

	r->selection = (struct output_selection){
		.step = "", .follow = true, .reader = ++w->last_id, .hold_s = OUTPUT_HOLD_MAX_S};
	r->status = (struct job_status){.job = attempt.job,
					.state = JOB_EXECUTING,
					.worker = worker,
					.attempt = 1,
					.step_count = 1};
	for (uint32_t i = 0; i < SLOTS; i++)
		buffer_init(&r->slots[i].response, FRAME_MAX);
	must(job_output_init(&r->output, &r->selection, &r->status, sink) == OUTPUT_ACCEPTED);
}

/* --- A run --- */

static bool is_waiting_for_reader(const struct world *w, const struct reader *r)
{
	return !r->has_ended && w->now_us < r->stalled_until_us;
}

static void take_step(struct world *w)
{
	struct reader *r = &w->readers[rng_below(&w->rng, READERS)];
	const bool are_stalled = is_waiting_for_reader(w, &w->readers[0]) ||
				 is_waiting_for_reader(w, &w->readers[1]);

	w->now_us += rng_below(&w->rng, are_stalled ? 2 * SECOND_US : 2000);
	agent_turn(w);
	while (w->read_count > 0 && !one_in(w, 8))
		complete_read(w);
	if (w->ended_us == 0 && one_in(w, 4))
		job_writes(w);
	reader_turn(w, r);
	if (one_in(w, 400) && r->received[STREAM_OUT] > OUTPUT_TAIL_MAX)
		stall(w, r);
	if (one_in(w, 300))
		break_connection(r);
	const bool loses_worker = w->fault == FAULT_LOST_WORKER && w->ended_us > 0;
	const bool are_holds_saved = w->readers[0].received[STREAM_OUT] > OUTPUT_TAIL_MAX &&
				     w->readers[1].received[STREAM_OUT] > OUTPUT_TAIL_MAX;

	if (w->is_lost || !(loses_worker || (are_holds_saved && one_in(w, 200))))
		return;
	w->is_lost = loses_worker;
	stop_agent(w);
	start_agent(w);
	for (uint32_t i = 0; i < READERS; i++)
		break_connection(&w->readers[i]);
}

static struct world *world_open(void)
{
	struct world *w = must_calloc(1, sizeof(*w));

	rng_init(&w->rng, seed);
	w->now_us = SECOND_US;
	w->fault =
		one_in(w, 2) ? FAULT_NONE : 1 + (enum fault)rng_below(&w->rng, FAULT_LOST_WORKER);
	w->total[STREAM_OUT] = MIB + rng_below(&w->rng, 12 * MIB);
	w->total[STREAM_ERR] = rng_below(&w->rng, one_in(w, 3) ? 8 * MIB : 5000);
	output_limit_init(&w->limit, w->fault == FAULT_MAX_OUTPUT ? 1 + rng_below(&w->rng, MIB) : 0,
			  w->now_us);
	output_limit_init(&w->endless, 0, w->now_us);
	buffer_init(&w->index, FRAME_MAX);
	buffer_init(&w->holds_file, FRAME_MAX);
	buffer_init(&w->status_file, FRAME_MAX);
	w->outbox = outbox_open();
	start_agent(w);
	return w;
}

static void world_close(struct world *w)
{
	for (struct reader *r = w->readers; r < w->readers + READERS; r++) {
		job_output_fini(&r->output);
		for (uint32_t i = 0; i < SLOTS; i++)
			buffer_fini(&r->slots[i].response);
	}
	stop_agent(w);
	outbox_close(w->outbox);
	buffer_fini(&w->index);
	buffer_fini(&w->holds_file);
	buffer_fini(&w->status_file);
	free(w);
}

static void attach_readers(struct world *w)
{
	for (struct reader *r = w->readers; r < w->readers + READERS; r++) {
		start_reader(w, r);
		while (r->last_request_us == 0)
			reader_turn(w, r);
	}
	while (w->read_count > 0)
		complete_read(w);
}

/* Returns whether a reader has failed. */
static bool run_seed(void)
{
	struct world *w = world_open();
	bool has_failed = false;

	attach_readers(w);
	for (uint32_t step = 0; !w->readers[0].has_ended || !w->readers[1].has_ended; step++) {
		CHECK(step < STEPS_LIMIT);
		take_step(w);
	}
	for (const struct reader *r = w->readers; r < w->readers + READERS; r++) {
		CHECK(r->has_failed || memcmp(r->received, w->total, sizeof(w->total)) == 0);
		CHECK(!r->has_failed || w->fault != FAULT_NONE);
		has_failed |= r->has_failed;
	}
	stop_agent(w);
	start_agent(w);
	w->now_us += OUTPUT_HOLD_MAX_S * SECOND_US;
	agent_turn(w);
	agent_turn(w);
	CHECK(w->is_evicted && w->holds_file.len == 0);
	world_close(w);
	return has_failed;
}

static void a_reader_gets_every_byte_or_fails(void **state)
{
	const char *wanted = getenv("WHOLE_OUTPUT_SEEDS");
	const uint32_t seeds = wanted ? (uint32_t)strtoul(wanted, NULL, 10) : DEFAULT_SEEDS;
	uint32_t failures = 0;
	struct rng rng;

	(void)state;
	rng_init(&rng, 0);
	for (size_t i = 0; i < sizeof(pattern); i++)
		pattern[i] = i < PATTERN_SIZE ? (uint8_t)(1 + rng_below(&rng, 255))
					      : pattern[i - PATTERN_SIZE];
	for (seed = 1; seed <= seeds; seed++)
		failures += run_seed();
	assert_true(failures > 0); /* the faults have an effect */
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(a_reader_gets_every_byte_or_fails)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
