#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/limits.h"
#include "sched/director/model/pending_batch.h"

static void a_token_nobody_sent_is_unknown(void **state)
{
	struct pending_batches f;
	struct pending_batch *flight;

	(void)state;
	pending_batches_init(&f);
	assert_null(pending_batches_take(&f, 1));
	assert_null(pending_batches_next_unsent(&f));
	flight = pending_batches_current(&f);
	assert_null(pending_batches_take(&f, flight->token)); /* open, not yet sent */
	pending_batches_fini(&f);
}

static void no_more_than_the_window_is_in_flight(void **state)
{
	uint64_t token[PENDING_BATCHES_MAX + 1];
	struct pending_batches f;

	(void)state;
	pending_batches_init(&f);
	for (uint32_t i = 0; i <= PENDING_BATCHES_MAX; i++) {
		struct pending_batch *flight = pending_batches_current(&f);

		pending_batch_put(&f, flight, BYTES("k"), BYTES("v"));
		token[i] = flight->token;
		if (i == PENDING_BATCHES_MAX) {
			assert_null(pending_batches_next_unsent(&f));
			break;
		}
		assert_ptr_equal(pending_batches_next_unsent(&f), flight);
		pending_batches_mark_sent(&f, flight);
		assert_int_equal(f.unsent_bytes, 0);
	}
	pending_batch_free(
		pending_batches_take(&f, token[2])); /* in whatever order the answers come */
	assert_int_equal(pending_batches_next_unsent(&f)->token, token[PENDING_BATCHES_MAX]);
	pending_batches_fini(&f);
	assert_int_equal(f.unsent_bytes, 0);
	assert_int_equal(f.in_flight, 0);
}

static void a_batch_that_is_large_enough_is_closed_and_the_largest_record_fits(void **state)
{
	static uint8_t record[JOB_RECORD_MAX];
	struct pending_batches f;
	struct pending_batch *first;

	(void)state;
	pending_batches_init(&f);
	first = pending_batches_current(&f);
	while (pending_batches_current(&f) == first)
		pending_batch_put(&f, first, BYTES("job/0123456789abcdef"),
				  bytes_of(record, sizeof(record)));
	assert_true(first->batch.ops.len <= BATCH_MAX);
	assert_ptr_equal(pending_batches_next_unsent(&f), first); /* they leave in order */
	pending_batches_fini(&f);
}

static void it_keeps_what_was_promised_and_changed(void **state)
{
	struct pending_batches f;
	struct pending_batch *flight;

	(void)state;
	pending_batches_init(&f);
	flight = pending_batches_current(&f);
	for (uint32_t i = 0; i < 100; i++) {
		pending_batch_on_commit(flight, &(struct commit_action){.attempt.number = i});
		pending_batch_add_job(flight, (struct id){{(uint8_t)i}});
	}
	for (uint32_t i = 0; i < 100; i++) {
		assert_int_equal(flight->actions[i].attempt.number, i);
		assert_int_equal(flight->jobs[i].b[0], i);
	}
	pending_batches_fini(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_token_nobody_sent_is_unknown),
		cmocka_unit_test(no_more_than_the_window_is_in_flight),
		cmocka_unit_test(
			a_batch_that_is_large_enough_is_closed_and_the_largest_record_fits),
		cmocka_unit_test(it_keeps_what_was_promised_and_changed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
