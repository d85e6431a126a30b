/* Orders that wait for a slot, behind jobs that are over at once. */
#include "test/unit/sched/director_talk.h"

enum { SLOTS = 2, JOBS = 8 };

static uint32_t running(const struct fake *f)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < f->count; i++)
		count += f->held[i].state != HELD_ENDED;
	return count;
}

/* Clients see a pre-assigned job as queued, so read its record. */
static enum job_state stored_state(const struct world *w, struct id id)
{
	const struct state_key key = state_key_job(id);
	struct bytes value;
	struct job job;

	assert_int_equal(kv_get(w->kv, state_key_bytes(&key), &value), OK);
	assert_int_equal(job_decode(value, &job), OK);
	return job.state;
}

/* The one that has run longest ends. */
static void end_first(struct world *w, int i)
{
	struct fake *f = &w->worker[i];

	for (uint32_t k = 0; k < f->count; k++) {
		if (f->held[k].state == HELD_ENDED)
			continue;
		f->held[k].state = HELD_ENDED;
		fake_report(w, f, f->held[k].attempt, REPORT_ENDED, 0);
		return;
	}
	fail_msg("nothing runs");
}

/* One worker whose last jobs were over at once, and more jobs than it has slots. */
static struct world *busy(enum on_lost on_lost, struct id job[JOBS])
{
	struct world *w = world_open(100);

	world_connect(w, 0);
	w->brief = true;
	for (int i = 0; i < SLOTS; i++) {
		submit_good(w, on_lost);
		end_first(w, 0);
		world_pump(w);
	}
	for (int i = 0; i < JOBS; i++)
		job[i] = submit_good(w, on_lost);
	return w;
}

static void a_person_sees_that_it_waits(void **state)
{
	struct id job[JOBS];
	struct world *w = busy(ON_LOST_RESTART, job);
	const struct heard_answer *a;

	(void)state;
	assert_int_equal(stored_state(w, job[SLOTS]),
			 JOB_EXECUTING); /* given to the worker, not begun */
	assert_int_equal(look(w, job[SLOTS]).state, JOB_QUEUED);
	a = answer_of(w, by_prefix(w, RPC_JOB, id_text(job[SLOTS]).s));
	assert_non_null(memmem(a->body, a->len, "queued", 6));
	assert_null(memmem(a->body, a->len, "executing", 9));
	world_close(w);
}

static void the_next_one_begins_without_a_commit(void **state)
{
	struct id job[JOBS];
	struct world *w = busy(ON_LOST_RESTART, job);
	uint32_t orders = w->orders;

	(void)state;
	assert_int_equal(running(&w->worker[0]), SLOTS);
	w->store = STORE_SLOW;
	for (uint32_t i = 0; i < SLOTS; i++) {
		end_first(w, 0);
		while (w->first < w->last) /* no turn of the director's, and no commit */
			world_deliver(w, &w->note[w->first++ % NOTES]);
		assert_int_equal(w->orders, orders + i + 1);
		assert_true(id_equal(w->worker[0].ordered.job, job[SLOTS + i]));
	}
	assert_int_equal(running(&w->worker[0]), SLOTS);
	world_close(w);
}

static void who_may_not_begin_again_waits_in_the_queue(void **state)
{
	struct id job[JOBS];
	struct world *w = busy(ON_LOST_FAIL, job);

	(void)state;
	for (int i = 0; i < JOBS; i++)
		assert_int_equal(stored_state(w, job[i]), i < SLOTS ? JOB_EXECUTING : JOB_QUEUED);
	world_close(w);
}

static void behind_one_that_takes_its_time_nobody_waits(void **state)
{
	struct id job[JOBS];
	struct world *w = busy(ON_LOST_RESTART, job);

	(void)state;
	assert_int_equal(stored_state(w, job[SLOTS]), JOB_EXECUTING);
	world_pass(w, SECOND / 5);
	for (int i = SLOTS; i < JOBS; i++)
		assert_int_equal(stored_state(w, job[i]), JOB_QUEUED);
	world_connect(w, 1);
	for (int i = SLOTS; i < 2 * SLOTS; i++)
		assert_int_equal(stored_state(w, job[i]), JOB_EXECUTING);
	assert_int_equal(running(&w->worker[1]), SLOTS);
	world_close(w);
}

static void a_free_slot_elsewhere_comes_before_a_place_behind(void **state)
{
	struct world *w = world_open(100);

	(void)state;
	world_connect(w, 0);
	w->brief = true;
	for (int i = 0; i < SLOTS; i++) {
		submit_good(w, ON_LOST_RESTART);
		end_first(w, 0);
		world_pump(w);
	}
	world_connect(w, 1);
	for (int i = 0; i < 2 * SLOTS; i++)
		submit_good(w, ON_LOST_RESTART);
	assert_int_equal(running(&w->worker[0]), SLOTS);
	assert_int_equal(running(&w->worker[1]), SLOTS);
	world_close(w);
}

static void one_that_is_cancelled_never_begins(void **state)
{
	struct id job[JOBS];
	struct world *w = busy(ON_LOST_RESTART, job);

	(void)state;
	cancel(w, job[SLOTS]);
	world_pass(w, SECOND);
	assert_int_equal(stored_state(w, job[SLOTS]), JOB_CANCELLED);
	for (int i = 0; i < JOBS - 1; i++) {
		end_first(w, 0);
		world_pump(w);
		assert_false(id_equal(w->worker[0].ordered.job, job[SLOTS]));
	}
	world_close(w);
}

static void the_next_director_orders_what_never_was(void **state)
{
	struct id job[JOBS];
	struct world *w = busy(ON_LOST_RESTART, job);

	(void)state;
	world_fail_over(w);
	world_connect(w, 0);
	assert_int_equal(running(&w->worker[0]), SLOTS);
	for (int i = 0; i < JOBS; i++) {
		end_first(w, 0);
		world_pump(w);
	}
	assert_int_equal(running(&w->worker[0]), 0);
	for (int i = 0; i < JOBS; i++)
		assert_int_equal(stored_state(w, job[i]), JOB_DONE);
	world_close(w);
}

/* Whom a director had stand behind others another one let begin. */
static void who_directs_again_takes_nobody_for_waiting_who_runs(void **state)
{
	struct id job[JOBS];
	struct world *w = busy(ON_LOST_RESTART, job);

	(void)state;
	world_lead(w, 1);
	world_connect(w, 0);
	for (int i = 0; i < SLOTS; i++)
		end_job(w, 0, job[i], 0);
	assert_int_equal(stored_state(w, job[SLOTS]), JOB_EXECUTING);
	world_lead(w, 0);
	world_connect(w, 1); /* it comes first, and has free slots */
	world_connect(w, 0);
	world_pass(w, SECOND / 5);
	assert_int_equal(stored_state(w, job[SLOTS]), JOB_EXECUTING);
	assert_int_equal(look(w, job[SLOTS]).attempt, 1);
	world_close(w);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_person_sees_that_it_waits),
		cmocka_unit_test(the_next_one_begins_without_a_commit),
		cmocka_unit_test(who_may_not_begin_again_waits_in_the_queue),
		cmocka_unit_test(behind_one_that_takes_its_time_nobody_waits),
		cmocka_unit_test(a_free_slot_elsewhere_comes_before_a_place_behind),
		cmocka_unit_test(one_that_is_cancelled_never_begins),
		cmocka_unit_test(the_next_director_orders_what_never_was),
		cmocka_unit_test(who_directs_again_takes_nobody_for_waiting_who_runs),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
