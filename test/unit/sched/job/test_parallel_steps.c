/* What a block comes to, whatever happens to its steps in whichever order; and its record. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "core/base/must.h"
#include "core/base/rng.h"
#include "sched/shared/job/parallel_block.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/codec.h"

enum { STEPS = 5, WORKERS = 3 }; /* the first, three beside each other, the last */

struct fixture {
	struct buffer command, steps, stepped, strands;
	struct buffer record[2]; /* the job borrows from one */
	uint32_t commits;
	struct job job;
};

static void begin(struct fixture *f, enum on_lost on_lost)
{
	const char *argv[] = {"true"};
	struct job_step step[STEPS] = {
		{.name = "a"},
		{.name = "b", .retries = 1},
		{.name = "c", .with_previous = true},
		{.name = "d", .with_previous = true, .retries = 2, .backoff_ms = 10},
		{.name = "e"}};

	buffer_init(&f->command, JOB_TEXT_MAX);
	buffer_init(&f->steps, JOB_TEXT_MAX);
	buffer_init(&f->stepped, STEP_RESULTS_SIZE_MAX);
	buffer_init(&f->strands, PARALLEL_STEPS_SIZE_MAX);
	buffer_init(&f->record[0], JOB_RECORD_MAX);
	buffer_init(&f->record[1], JOB_RECORD_MAX);
	f->commits = 0;
	assert_int_equal(string_array_encode(argv, 1, &f->command), OK);
	for (int i = 0; i < STEPS; i++)
		step[i].command = buffer_bytes(&f->command);
	assert_int_equal(job_steps_encode(step, STEPS, &f->steps), OK);
	f->job = (struct job){.id = {{1}},
			      .spec = {.steps = buffer_bytes(&f->steps), .on_lost = on_lost}};
	job_submit(&f->job);
}

static void end(struct fixture *f)
{
	buffer_fini(&f->command);
	buffer_fini(&f->steps);
	buffer_fini(&f->stepped);
	buffer_fini(&f->strands);
	buffer_fini(&f->record[0]);
	buffer_fini(&f->record[1]);
}

/* Through its record, as the director sees it each time. */
static void commit(struct fixture *f, struct job *job)
{
	struct buffer *record = &f->record[f->commits++ % 2];

	buffer_clear(record);
	assert_int_equal(job_encode(job, record), OK);
	assert_int_equal(job_decode(buffer_bytes(record), &f->job), OK);
}

static struct parallel_buffers room(struct fixture *f)
{
	return (struct parallel_buffers){&f->stepped, &f->strands};
}

static void commit_step(struct fixture *f, const struct job *one)
{
	struct job all = f->job;

	if (one->is_step_view)
		parallel_merge_step(&all, one, 7, room(f));
	else
		all = *one;
	commit(f, &all);
}

static void ends(struct fixture *f, struct job *one, int32_t code)
{
	struct attempt_report r = {.attempt = job_attempt(one), .kind = REPORT_ENDED, .code = code};

	(void)job_finish_attempt(one, &r, 7, &f->stepped);
	if (one->state == JOB_SCHEDULED)
		one->due_us = 9;
}

static struct id worker(uint32_t n)
{
	return (struct id){{(uint8_t)(2 + n)}};
}

static void happens(struct fixture *f, struct rng *dice, struct job *one)
{
	bool runs = one->state == JOB_EXECUTING || one->state == JOB_STOPPING;

	if (one->state == JOB_QUEUED)
		job_assign(one, worker((uint32_t)rng_below(dice, WORKERS)), 5, 7);
	else if (one->state == JOB_SCHEDULED)
		job_mark_due(one);
	else if (!runs)
		ends(f, one, 143);
	else if (rng_below(dice, 8) == 0)
		job_mark_lost(one, rng_below(dice, 2) ? JOB_LOSS_WORKER : JOB_LOSS_ATTEMPT, "lost",
			      7, &f->stepped);
	else if (rng_below(dice, 8) == 0)
		job_requeue(one, "refused");
	else
		ends(f, one, rng_below(dice, 3) == 0);
}

/* Any one of what can go on. False: nothing can. */
static bool go_on(struct fixture *f, struct rng *dice)
{
	struct parallel_step each[STEPS_MAX] = {{.step = f->job.step, .state = f->job.state}};
	bool wide = job_in_parallel_block(&f->job) &&
		    (f->job.parallel_steps.len || f->job.state == JOB_QUEUED);
	uint32_t n = wide ? parallel_steps_list(&f->job, each) : 1, from;
	struct job one = f->job;

	from = (uint32_t)rng_below(dice, n);
	for (uint32_t i = 0; i < n; i++) {
		const struct parallel_step *s = &each[(from + i) % n];

		if (job_state_is_ended(s->state) || s->state == JOB_STOPPED)
			continue;
		if (wide)
			assert_true(parallel_select_step(&one, s->step));
		happens(f, dice, &one);
		commit_step(f, &one);
		return true;
	}
	return false;
}

static void person(struct fixture *f, enum job_action act)
{
	struct job job = f->job;

	if (job_action_check(act, job.state) || act == JOB_ACTION_ARCHIVE)
		return;
	if (act == JOB_ACTION_SKIP) {
		if (job.parallel_steps.len)
			(void)parallel_skip_step(&job, 2, 7, room(f));
		else
			(void)job_skip(&job, 2, 7, &f->stepped);
	} else if (job.parallel_steps.len) {
		parallel_apply_action(&job, act, 7, room(f));
	} else if (act == JOB_ACTION_STOP) {
		job_stop(&job);
	} else if (act == JOB_ACTION_RESUME) {
		job_resume(&job);
	} else if (act == JOB_ACTION_RETRY) {
		job_retry(&job);
	} else if (act == JOB_ACTION_ABORT) {
		job_abort(&job);
	} else {
		job_cancel(&job, "cancelled", 7);
	}
	commit(f, &job);
}

/* Every record can be read again, which holds its state against its steps'; and there is always a way to the end. */
static void whatever_happens_a_block_comes_to_its_end(void **state)
{
	uint32_t good = 0, failed = 0;

	(void)state;
	for (uint64_t seed = 1; seed <= 3000; seed++) {
		struct fixture f;
		struct rng dice;
		uint32_t number = 0;

		rng_init(&dice, seed);
		begin(&f, (enum on_lost)rng_below(&dice, 2));
		for (int i = 0; i < 60; i++) {
			if (rng_below(&dice, 6) == 0)
				person(&f, (enum job_action)(
						   1 + rng_below(&dice, JOB_ACTION_COUNT - 1)));
			else
				(void)go_on(&f, &dice);
			assert_true(f.job.attempt >= number);
			number = f.job.attempt;
		}
		for (int i = 0; i < 400 && !job_state_is_ended(f.job.state); i++)
			if (!go_on(&f, &dice))
				person(&f, JOB_ACTION_RESUME);
		assert_true(job_state_is_ended(f.job.state));
		good += f.job.state == JOB_DONE;
		failed += f.job.state == JOB_FAILED;
		for (uint32_t i = 0; f.job.state == JOB_DONE && i < STEPS; i++) {
			enum step_state was = step_results_at(f.job.step_results, i).state;

			assert_true(was == STEP_SUCCEEDED || was == STEP_SKIPPED);
		}
		end(&f);
	}
	assert_true(good > 100);
	assert_true(failed > 100);
}

static void a_record_whose_state_is_not_that_of_its_steps_is_refused(void **state)
{
	struct fixture f;
	struct job one, wrong;

	(void)state;
	begin(&f, ON_LOST_RESTART);
	f.job.step = 1;
	one = f.job;
	assert_true(parallel_select_step(&one, 2));
	assert_false(parallel_select_step(&(struct job){.spec = f.job.spec, .step = 1}, 4));
	job_assign(&one, worker(0), 5, 7);
	commit_step(&f, &one);
	assert_int_equal(f.job.state, JOB_EXECUTING);
	for (enum job_state s = JOB_PENDING; s < JOB_STATE_COUNT; s++) {
		struct buffer b;

		if (s == JOB_DONE || s == JOB_CANCELLED)
			continue;
		wrong = f.job;
		wrong.state = s;
		buffer_init(&b, JOB_RECORD_MAX);
		assert_int_equal(job_encode(&wrong, &b), OK);
		assert_int_equal(job_decode(buffer_bytes(&b), &one) == OK, s == JOB_EXECUTING);
		for (size_t len = b.len - 80; len < b.len; len++)
			assert_int_not_equal(job_decode(bytes_of(b.data, len), &one), OK);
		buffer_fini(&b);
	}
	end(&f);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(whatever_happens_a_block_comes_to_its_end),
		cmocka_unit_test(a_record_whose_state_is_not_that_of_its_steps_is_refused),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
