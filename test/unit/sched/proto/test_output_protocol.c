/* Question and answer of who reads output. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/base/pack.h"
#include "sched/proto/output_protocol.h"

static const struct output_ask question = {.attempt = {.job = {{7}}, .step = 1, .number = 2},
					   .from = {100, 200},
					   .len = {PIECE_MAX / 2, 10},
					   .index_at = INDEX_HEAD,
					   .wait_ms = 5};

static void every_prefix_of_a_question_is_refused(void **state)
{
	struct output_ask got;
	struct buffer b;

	(void)state;
	buffer_init(&b, 256);
	assert_int_equal(output_ask_put(&question, &b), OK);
	for (size_t len = 0; len < b.len; len++)
		assert_int_not_equal(output_ask_get(bytes_of(b.at, len), &got), OK);
	assert_int_equal(output_ask_get(buffer_bytes(&b), &got), OK);
	assert_int_equal(got.from[STREAM_ERR], 200);
	assert_int_equal(got.len[STREAM_ERR], 10);
	assert_int_equal(got.index_at, INDEX_HEAD);
	assert_false(got.old);
	buffer_fini(&b);
}

static void a_question_for_more_than_a_piece_is_refused(void **state)
{
	struct output_ask got;
	struct buffer b;
	struct pack p;

	(void)state;
	buffer_init(&b, 256);
	pack_init(&p, &b);
	pack_array(&p, 9);
	pack_id(&p, question.attempt.job);
	for (uint32_t i = 0; i < 6; i++)
		pack_u64(&p, i == 5 ? INDEX_HEAD : 1);
	pack_u64(&p, PIECE_MAX);
	pack_u64(&p, 1);
	assert_int_equal(output_ask_get(buffer_bytes(&b), &got), ERR_TOO_BIG);
	buffer_fini(&b);
}

static void an_earlier_version_asks_for_both_streams(void **state)
{
	struct output_ask got;
	struct buffer b;
	struct pack p;

	(void)state;
	buffer_init(&b, 256);
	pack_init(&p, &b);
	pack_array(&p, 6);
	pack_id(&p, question.attempt.job);
	for (uint32_t i = 1; i < 6; i++)
		pack_u64(&p, i);
	assert_int_equal(output_ask_get(buffer_bytes(&b), &got), OK);
	assert_true(got.old);
	assert_int_equal(got.len[STREAM_OUT], PIECE_OLD_MAX);
	assert_int_equal(got.index_at, 0);
	buffer_fini(&b);
}

static void an_answer_that_begins_before_the_question_is_refused(void **state)
{
	struct output_piece piece = {.at = {99, 200}, .body = {BYTES("abc")}}, got;
	struct buffer b;

	(void)state;
	buffer_init(&b, 4096);
	assert_int_equal(output_piece_put(&piece, &b), OK);
	assert_int_not_equal(output_piece_get(buffer_bytes(&b), &question, &got), OK);
	piece.at[STREAM_OUT] = 5000; /* behind a cut */
	buffer_clear(&b);
	assert_int_equal(output_piece_put(&piece, &b), OK);
	assert_int_equal(output_piece_get(buffer_bytes(&b), &question, &got), OK);
	assert_int_equal(got.at[STREAM_OUT], 5000);
	assert_true(bytes_same(got.body[STREAM_OUT], BYTES("abc")));
	buffer_fini(&b);
}

static void an_earlier_versions_answer_begins_where_it_was_asked_for(void **state)
{
	struct output_piece got;
	struct buffer b;
	struct pack p;

	(void)state;
	buffer_init(&b, 4096);
	pack_init(&p, &b);
	pack_array(&p, 5);
	pack_bool(&p, true);
	pack_u64(&p, 101);
	pack_u64(&p, 200);
	pack_bin(&p, BYTES("a"));
	pack_bin(&p, BYTES(""));
	assert_int_equal(output_piece_get(buffer_bytes(&b), &question, &got), OK);
	assert_true(got.eof);
	assert_int_equal(got.at[STREAM_OUT], 100);
	assert_int_equal(got.index.len, 0);
	buffer_fini(&b);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(every_prefix_of_a_question_is_refused),
		cmocka_unit_test(a_question_for_more_than_a_piece_is_refused),
		cmocka_unit_test(an_earlier_version_asks_for_both_streams),
		cmocka_unit_test(an_answer_that_begins_before_the_question_is_refused),
		cmocka_unit_test(an_earlier_versions_answer_begins_where_it_was_asked_for),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
