/* Question and answer of who reads output. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/shared/proto/messages/output_protocol.h"

static const struct output_request question = {.attempt = {.job = {{7}}, .step = 1, .number = 2},
					       .offset = {100, 200},
					       .len = {OUTPUT_CHUNK_MAX / 2, 10},
					       .index_offset = OUTPUT_INDEX_HEADER_SIZE,
					       .wait_ms = 5};

static void every_prefix_of_a_question_is_refused(void **state)
{
	struct output_request got;
	struct buffer b;

	(void)state;
	buffer_init(&b, 256);
	assert_int_equal(output_request_encode(&question, &b), OK);
	for (size_t len = 0; len < b.len; len++)
		assert_int_not_equal(output_request_decode(bytes_of(b.data, len), &got), OK);
	assert_int_equal(output_request_decode(buffer_bytes(&b), &got), OK);
	assert_int_equal(got.offset[STREAM_ERR], 200);
	assert_int_equal(got.len[STREAM_ERR], 10);
	assert_int_equal(got.index_offset, OUTPUT_INDEX_HEADER_SIZE);
	buffer_fini(&b);
}

static void a_question_for_more_than_a_piece_is_refused(void **state)
{
	struct output_request got;
	struct buffer b;
	struct pack p;

	(void)state;
	buffer_init(&b, 256);
	pack_init(&p, &b);
	pack_array(&p, 9);
	pack_id(&p, question.attempt.job);
	for (uint32_t i = 0; i < 6; i++)
		pack_u64(&p, i == 5 ? OUTPUT_INDEX_HEADER_SIZE : 1);
	pack_u64(&p, OUTPUT_CHUNK_MAX);
	pack_u64(&p, 1);
	assert_int_equal(output_request_decode(buffer_bytes(&b), &got), ERR_TOO_BIG);
	buffer_fini(&b);
}

static void an_answer_that_begins_before_the_question_is_refused(void **state)
{
	struct output_chunk piece = {.offset = {99, 200}, .body = {BYTES("abc")}}, got;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(output_chunk_encode(&piece, &b), OK);
	assert_int_not_equal(output_chunk_decode(buffer_bytes(&b), &question, &got), OK);
	piece.offset[STREAM_OUT] = 5000; /* behind a cut */
	buffer_clear(&b);
	assert_int_equal(output_chunk_encode(&piece, &b), OK);
	assert_int_equal(output_chunk_decode(buffer_bytes(&b), &question, &got), OK);
	assert_int_equal(got.offset[STREAM_OUT], 5000);
	assert_true(bytes_equal(got.body[STREAM_OUT], BYTES("abc")));
	buffer_fini(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_prefix_of_a_question_is_refused),
		cmocka_unit_test(a_question_for_more_than_a_piece_is_refused),
		cmocka_unit_test(an_answer_that_begins_before_the_question_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
