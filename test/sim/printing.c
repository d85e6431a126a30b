#include "test/sim/printing.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/bytes_ops.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define PATTERN_SIZE 65521u /* a prime, so that a shift by whole blocks shows */
#define WRITE_MAX    (UINT64_C(1) << 20)
#define WRITES       8u /* on average, unless WRITE_MAX requires more */
#define PIPE_SIZE    65536u
#define FULL_WAIT_US UINT64_C(60000000) /* as in output_pump.h */

static const char *const stream_files[STREAM_COUNT] = {"out", "err"};

/* --- The content --- */

static uint64_t attempt_hash(struct attempt attempt)
{
	return id_hash(attempt.job) + attempt.step * UINT64_C(7919) + attempt.number * UINT64_C(31);
}

/* No byte is 0, which a hole reads as. */
static struct bytes content(struct attempt attempt, uint32_t stream, uint64_t offset, size_t len)
{
	static uint8_t pattern[PATTERN_SIZE + WRITE_MAX];

	if (pattern[0] == 0) {
		struct rng rng;

		rng_init(&rng, 0);
		for (size_t i = 0; i < sizeof(pattern); i++)
			pattern[i] = i < PATTERN_SIZE ? (uint8_t)rng_between(&rng, 1, UINT8_MAX)
						      : pattern[i - PATTERN_SIZE];
	}
	must(len <= WRITE_MAX);
	return bytes_of(pattern + (attempt_hash(attempt) % PATTERN_SIZE + stream + offset) %
					  PATTERN_SIZE,
			len);
}

bool printing_matches(struct attempt attempt, uint32_t stream, uint64_t offset, struct bytes data)
{
	return bytes_equal(data, content(attempt, stream, offset, data.len));
}

/* Some streams are empty, and some are just within or beyond what a job's record holds. */
static uint64_t choose_size(struct rng *rng, uint64_t size, bool is_likely_large)
{
	if (rng_below(rng, 4) < (is_likely_large ? 3u : 1u))
		return rng_between(rng, size / 4 * 3, size);
	switch (rng_below(rng, 3)) {
	case 0:
		return 0;
	case 1:
		return OUTPUT_TAIL_MAX + rng_below(rng, 2);
	default:
		return rng_below(rng, OUTPUT_TAIL_MAX);
	}
}

/* --- The record --- */

struct printer *printing_next(const struct sim *s, struct id job, const struct printer *previous)
{
	struct printer *p = previous ? previous->next : s->printers;

	while (p && !id_equal(p->attempt.job, job))
		p = p->next;
	return p;
}

struct printer *printing_find(const struct sim *s, struct attempt attempt)
{
	struct printer *p = s->printers;

	while (p && !attempt_equal(p->attempt, attempt))
		p = p->next;
	return p;
}

void printing_close(struct sim *s)
{
	while (s->printers) {
		struct printer *p = s->printers;

		s->printers = p->next;
		free(p);
	}
}

/* --- The files --- */

static void write_file(struct sim *s, struct printer *p, const char *name, uint64_t offset,
		       struct bytes data)
{
	files_write_unsynced(p->host->files, spool_path(p->attempt, name).s, offset, data,
			     s->now_us);
	p->active_us = s->now_us;
}

static void write_header(struct sim *s, struct printer *p)
{
	const struct output_index_header header = {
		{p->limit.streams[STREAM_OUT].gap, p->limit.streams[STREAM_ERR].gap}};
	uint8_t encoded[OUTPUT_INDEX_HEADER_SIZE];

	output_index_header_encode(&header, encoded);
	write_file(s, p, "out.index", 0, bytes_of(encoded, sizeof(encoded)));
}

static void write_index_entry(struct sim *s, struct printer *p)
{
	const uint64_t offset =
		output_index_record(&p->index, host_wall_us(s, p->host), p->printed);
	uint8_t encoded[OUTPUT_INDEX_ENTRY_SIZE];

	write_header(s, p);
	output_index_entry_encode(&p->index.last, encoded);
	write_file(s, p, "out.index", offset, bytes_of(encoded, sizeof(encoded)));
}

static void punch_hole(struct sim *s, struct printer *p, uint32_t stream, uint64_t from,
		       uint64_t to)
{
	static const uint8_t zeros[PIPE_SIZE];

	for (uint64_t offset = from; offset < to; offset += sizeof(zeros))
		write_file(s, p, stream_files[stream], offset,
			   bytes_of(zeros, min_u64(sizeof(zeros), to - offset)));
}

static void extend_gaps(struct sim *s, struct printer *p)
{
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		const struct output_gap old = p->limit.streams[i].gap;
		const struct output_gap gap = output_limit_next_gap(&p->limit, i, !p->is_running,
								    host_now_us(s, p->host));

		if (gap.to <= old.to)
			continue;
		p->limit.streams[i].gap = gap;
		write_header(s, p);

		files_sync(p->host->files, spool_path(p->attempt, "out.index").s);
		punch_hole(s, p, i, max_u64(old.to, gap.from), gap.to);
		if (p->cut_us == 0)
			p->cut_us = s->now_us;
	}
}

static void share_spool(struct sim *s, const struct printer *p)
{
	struct output_limit *running[64];
	uint32_t count = 0;

	for (struct printer *other = s->printers; other; other = other->next) {
		if (!other->is_running || other->host != p->host)
			continue;
		must(count < sizeof(running) / sizeof(running[0]));
		running[count++] = &other->limit;
	}
	output_limits_share(running, count, p->spool_max, UINT64_MAX, host_now_us(s, p->host));
}

/* --- The process --- */

void printing_encode_command(uint32_t run_ms, uint32_t good_attempt, uint64_t size,
			     struct buffer *out)
{
	char run_text[16], good_text[16], size_text[24];
	const char *const words[] = {"print", run_text, "1", good_text, size_text};

	snprintf(run_text, sizeof(run_text), "%u", run_ms);
	snprintf(good_text, sizeof(good_text), "%u", good_attempt);
	snprintf(size_text, sizeof(size_text), "%" PRIu64, size);
	must_ok(string_array_encode(words, sizeof(words) / sizeof(words[0]), out));
}

struct print_plan printing_plan(const struct spawn_request *request)
{
	if (strcmp(request->argv[0], "print") != 0)
		return (struct print_plan){0};
	return (struct print_plan){.size = strtoull(request->argv[4], NULL, 10),
				   .max_output = request->max_output,
				   .spool_max = request->spool_max};
}

struct printer *printer_start(struct sim *s, struct host *h, struct attempt attempt,
			      const struct print_plan *plan, uint64_t run_ms)
{
	struct printer *p = must_malloc(sizeof(*p));

	*p = (struct printer){.next = s->printers,
			      .attempt = attempt,
			      .host = h,
			      .node = h->identity.id,
			      .is_running = true,
			      .active_us = s->now_us,
			      .spool_max = plan->spool_max,
			      .interval_us = run_ms * 1000 / WRITES};
	rng_init(&p->rng, attempt_hash(attempt));
	p->total[STREAM_OUT] = choose_size(&p->rng, plan->size, true);
	p->total[STREAM_ERR] = choose_size(&p->rng, plan->size, false);
	output_limit_init(&p->limit, plan->max_output, host_now_us(s, h));
	s->printers = p;
	return p;
}

static uint64_t remaining_bytes(const struct printer *p)
{
	return p->total[STREAM_OUT] - p->printed[STREAM_OUT] + p->total[STREAM_ERR] -
	       p->printed[STREAM_ERR];
}

/* Returns whether the stream has grown. */
static bool write_stream(struct sim *s, struct printer *p, uint32_t stream)
{
	const uint64_t offset = p->printed[stream];
	const uint64_t end =
		min_u64(p->total[stream], output_limit_allowed_size(&p->limit, stream));
	const uint64_t usual = max_u64(p->total[stream] / WRITES, OUTPUT_TAIL_MAX);
	const uint64_t wanted = min_u64(rng_below(&p->rng, 2 * usual), WRITE_MAX);
	const uint64_t len = min_u64(wanted, end - min_u64(end, offset));

	if (len == 0)
		return false;
	write_file(s, p, stream_files[stream], offset, content(p->attempt, stream, offset, len));
	p->printed[stream] += len;
	p->limit.streams[stream].size += len;
	return true;
}

/* The process can exit once the rest fits its pipes, or the pump has begun to discard it. */
static enum print_step wait_for_room(const struct sim *s, struct printer *p)
{
	if (p->full_since_us == 0)
		p->full_since_us = s->now_us;
	if (remaining_bytes(p) > PIPE_SIZE && s->now_us < p->full_since_us + FULL_WAIT_US)
		return PRINT_WAITED;
	p->has_lost_end = remaining_bytes(p) > 0;
	memcpy(p->printed, p->total, sizeof(p->printed));
	return PRINT_FINISHED;
}

enum print_step printer_step(struct sim *s, struct printer *p)
{
	bool has_grown = false;

	if (p->host->full)
		return wait_for_room(s, p);
	p->full_since_us = 0;
	for (uint32_t i = 0; i < STREAM_COUNT; i++)
		has_grown |= write_stream(s, p, i);
	const bool has_finished = remaining_bytes(p) == 0;

	/* Output that first appears at the exit gets no index. */
	if (has_grown && (!has_finished || p->index.count > 0))
		write_index_entry(s, p);
	if (has_finished)
		return PRINT_FINISHED;
	share_spool(s, p);
	extend_gaps(s, p);
	return has_grown ? PRINT_WROTE : PRINT_WAITED;
}

static struct bytes lost_tail(const struct printer *p, uint32_t stream)
{
	const uint64_t lost = p->printed[stream] - p->limit.streams[stream].size;
	const size_t len = min_u64(lost, OUTPUT_TAIL_MAX);

	return content(p->attempt, stream, p->printed[stream] - len, len);
}

void printer_exit(struct sim *s, struct printer *p, struct event *event)
{
	p->is_running = false;
	p->has_exited = true;
	p->active_us = s->now_us;
	extend_gaps(s, p);
	event->exited.out_size = p->printed[STREAM_OUT];
	event->exited.err_size = p->printed[STREAM_ERR];
	event->exited.output_lost = p->has_lost_end;
	event->exited.lost_out_tail = lost_tail(p, STREAM_OUT);
	event->exited.lost_err_tail = lost_tail(p, STREAM_ERR);
	event->exited.clean &= p->printed[STREAM_OUT] + p->printed[STREAM_ERR] == 0;
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		const struct limited_stream *stream = &p->limit.streams[i];

		event->exited.dropped_bytes +=
			p->printed[i] - stream->size + stream->gap.to - stream->gap.from;
	}
}
