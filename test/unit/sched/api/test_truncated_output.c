/* A power failure leaves one of an attempt's streams shorter than its index says. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "core/base/minmax.h"
#include "sched/shared/api/output_merge.h"

#define REQUESTS_MAX 100u

/* By the index, the attempt wrote `indexed[STREAM_OUT]` bytes, and then `indexed[STREAM_ERR]`. */
struct world {
	uint64_t indexed[STREAM_COUNT], stored[STREAM_COUNT];
	uint64_t delivered[STREAM_COUNT], missing[STREAM_COUNT];
};

static void on_data(void *context, uint32_t stream, uint64_t wall_us, struct bytes data)
{
	struct world *w = context;

	(void)wall_us;
	w->delivered[stream] += data.len;
}

static void on_gap(void *context, uint32_t stream, uint64_t bytes)
{
	struct world *w = context;

	w->missing[stream] += bytes;
}

/* As a worker does for a lost attempt, whose sizes it does not know. */
static void respond(struct world *w, struct output_merge *m, const struct output_request *request)
{
	static const uint8_t data[OUTPUT_CHUNK_MAX];
	const struct output_index_entry entries[] = {
		{1, {w->indexed[STREAM_OUT], 0}},
		{2, {w->indexed[STREAM_OUT], w->indexed[STREAM_ERR]}}};
	uint8_t index[2 * OUTPUT_INDEX_ENTRY_SIZE];
	struct output_chunk chunk = {.eof = true};

	output_index_entry_encode(&entries[0], index);
	output_index_entry_encode(&entries[1], index + OUTPUT_INDEX_ENTRY_SIZE);
	if (request->index_offset > 0) {
		const size_t skipped = request->index_offset - OUTPUT_INDEX_HEADER_SIZE;

		chunk.index = bytes_of(index + skipped, sizeof(index) - skipped);
	}
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		const uint64_t rest = w->stored[i] - min_u64(w->stored[i], request->offset[i]);

		chunk.offset[i] = request->offset[i];
		chunk.body[i] = bytes_of(data, min_u64(rest, request->len[i]));
		chunk.eof &= request->len[i] == 0 || rest < request->len[i];
	}
	merge_handle_response(m, request, &chunk, &(struct merge_sink){w, on_data, on_gap});
}

static void expect_stored_bytes_and_gaps(struct world w)
{
	struct output_request request;
	struct output_merge m;

	merge_init(&m, (struct attempt){.number = 1},
		   &(struct merge_start){.tail_bytes = UINT64_MAX}, true, true);
	for (uint32_t i = 0; i < REQUESTS_MAX && merge_next_request(&m, 0, &request); i++)
		respond(&w, &m, &request);
	assert_true(m.eof);
	for (uint32_t i = 0; i < STREAM_COUNT; i++) {
		assert_int_equal(w.delivered[i], w.stored[i]);
		assert_int_equal(w.missing[i], w.indexed[i] - min_u64(w.indexed[i], w.stored[i]));
	}
	merge_fini(&m);
}

static void stderr_does_not_wait_for_missing_stdout(void **state)
{
	(void)state;
	expect_stored_bytes_and_gaps((struct world){.indexed = {20000, 3000}, .stored = {0, 3000}});
	expect_stored_bytes_and_gaps((struct world){.indexed = {20000, 3 * OUTPUT_CHUNK_MAX},
						    .stored = {1000, 3 * OUTPUT_CHUNK_MAX}});
	expect_stored_bytes_and_gaps(
		(struct world){.indexed = {3 * OUTPUT_CHUNK_MAX, 3 * OUTPUT_CHUNK_MAX},
			       .stored = {OUTPUT_CHUNK_MAX + 1, 3 * OUTPUT_CHUNK_MAX}});
}

static void a_missing_end_is_a_gap(void **state)
{
	(void)state;
	expect_stored_bytes_and_gaps((struct world){.indexed = {20000, 0}, .stored = {1000, 0}});
}

static void stdout_beyond_the_index_does_not_wait_for_missing_stderr(void **state)
{
	(void)state;
	expect_stored_bytes_and_gaps((struct world){.indexed = {200, 900}, .stored = {4000, 0}});
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(stderr_does_not_wait_for_missing_stdout),
		cmocka_unit_test(stdout_beyond_the_index_does_not_wait_for_missing_stderr),
		cmocka_unit_test(a_missing_end_is_a_gap)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
