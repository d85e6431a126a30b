#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "sched/director/model/waiter.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/records/codec.h"

static struct waiter waiter(uint8_t job, uint64_t seen, uint64_t until_us)
{
	return (struct waiter){.job = {{job}}, .cursor = seen, .deadline_us = until_us};
}

static void one_job_has_no_more_than_its_share_and_all_no_more_than_theirs(void **state)
{
	struct waiters w;
	struct waiter one = waiter(1, 0, 5);

	(void)state;
	waiters_init(&w);
	for (uint32_t i = 0; i < WAITERS_PER_JOB_MAX; i++)
		assert_int_equal(waiters_add(&w, &one), OK);
	assert_int_equal(waiters_add(&w, &one), ERR_FULL);
	for (uint32_t i = w.table.count; i < WAITERS_MAX; i++) {
		put_u32(one.job.b, i);
		one.job.b[7] = 1;
		assert_int_equal(waiters_add(&w, &one), OK);
	}
	put_u32(one.job.b, 77777777);
	assert_int_equal(waiters_add(&w, &one), ERR_FULL);
	waiters_fini(&w);
}

static void only_who_saw_something_else_hears_the_news(void **state)
{
	uint64_t now =
		job_cursor(&(struct job){.state = JOB_EXECUTING, .attempt = 1}, false, false);
	struct waiter knows = waiter(1, now, 5), knew = waiter(1, JOB_QUEUED, 5),
		      other = waiter(2, JOB_QUEUED, 5), *got;
	struct waiters w;

	(void)state;
	waiters_init(&w);
	assert_int_equal(waiters_add(&w, &knows), OK);
	assert_int_equal(waiters_add(&w, &knew), OK);
	assert_int_equal(waiters_add(&w, &other), OK);
	got = waiters_take_changed(&w, knew.job, now);
	assert_non_null(got);
	assert_int_equal(got->cursor, JOB_QUEUED);
	free(got);
	assert_null(waiters_take_changed(&w, knew.job, now));
	assert_true(waiters_has(&w, knew.job));
	assert_int_equal(w.table.count, 2);
	waiters_fini(&w);
}

static void whose_time_is_over_is_taken_and_the_next_time_is_known(void **state)
{
	struct waiter a = waiter(1, 0, 10), b = waiter(2, 0, 20), *got;
	struct waiters w;

	(void)state;
	waiters_init(&w);
	assert_true(w.next_deadline_us == UINT64_MAX);
	assert_int_equal(waiters_add(&w, &b), OK);
	assert_int_equal(waiters_add(&w, &a), OK);
	assert_int_equal(w.next_deadline_us, 10);
	assert_null(waiters_take_expired(&w, 9));
	got = waiters_take_expired(&w, 10);
	assert_true(id_equal(got->job, a.job));
	free(got);
	assert_null(waiters_take_expired(&w, 10));
	assert_int_equal(w.next_deadline_us, 20);
	waiters_fini(&w);
}

static void a_stream_that_is_gone_takes_its_waiters_along(void **state)
{
	struct waiter a = waiter(1, 0, 10), b = waiter(1, 0, 20);
	struct waiters w;

	(void)state;
	a.reply.peer.link = 7;
	b.reply.peer.link = 8;
	waiters_init(&w);
	assert_int_equal(waiters_add(&w, &a), OK);
	assert_int_equal(waiters_add(&w, &b), OK);
	waiters_remove_link(&w, 0);
	assert_int_equal(w.table.count, 2);
	waiters_remove_link(&w, 7);
	assert_int_equal(w.table.count, 1);
	waiters_remove_link(&w, 8);
	assert_int_equal(w.table.count, 0);
	waiters_fini(&w);
}

static void changed_waiters_expire_in_batches(void **state)
{
	const uint64_t cursor =
		job_cursor(&(struct job){.state = JOB_EXECUTING, .attempt = 1}, false, false);
	struct waiter stale = waiter(1, JOB_QUEUED, 9000000), current = waiter(1, cursor, 9000000),
		      *taken;
	struct waiters w;

	(void)state;
	waiters_init(&w);
	assert_int_equal(waiters_add(&w, &current), OK);
	for (uint32_t i = 0; i < 3 * WAITER_BATCH; i++)
		assert_int_equal(waiters_add(&w, &stale), OK);
	waiters_expire_changed(&w, stale.job, cursor, 0);
	for (uint32_t batch = 1; batch <= 3; batch++) {
		while ((taken = waiters_take_expired(&w, batch * WAITER_BATCH_US)))
			free(taken);
		assert_int_equal(w.table.count, 1 + (3 - batch) * WAITER_BATCH);
	}
	assert_int_equal(w.next_deadline_us, current.deadline_us);
	waiters_fini(&w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(changed_waiters_expire_in_batches),
		cmocka_unit_test(one_job_has_no_more_than_its_share_and_all_no_more_than_theirs),
		cmocka_unit_test(only_who_saw_something_else_hears_the_news),
		cmocka_unit_test(whose_time_is_over_is_taken_and_the_next_time_is_known),
		cmocka_unit_test(a_stream_that_is_gone_takes_its_waiters_along),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
