/* Independent accounting of the attempts in each committed batch. */
#include "test/sim/usage.h"

#include <inttypes.h>
#include <sys/param.h>

#include "core/base/must.h"
#include "sched/director/model/usage_record.h"
#include "sched/shared/job/parallel_steps.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/codec.h"
#include "sched/shared/job/records/state_key.h"
#include "sched/shared/state/batch.h"
#include "test/sim/reservations.h"

#define INVARIANT "10: usage is the sum over attempts"

/* Where an attempt has no result, the director cannot always know whether it started, or what it
 * used. Results are exact. */
struct range {
	uint64_t min, max;
};

struct expected {
	struct range attempts, cpu_us, array_cpu_us, jobs;
	uint64_t run_ms, reserved_percent_ms; /* of the attempts in their jobs' histories */
	/* A job that succeeds at its only attempt has none, so such jobs share the rest of the run
	 * time. */
	bool has_unlisted;
	struct range unlisted_cpu_percent;
};

uint64_t usage_cpu_us(const struct attempt *attempt)
{
	return 1000 + attempt->job.b[0] * 1000u + attempt->step * 31u + attempt->number;
}

static void expect(struct range *range, uint64_t amount, bool is_certain)
{
	range->min += is_certain ? amount : 0;
	range->max += amount;
}

/* Returns the number of attempts that hold a slot. */
static uint32_t list_assigned(const struct job *job, struct attempt out[STEPS_MAX])
{
	struct parallel_step steps[STEPS_MAX];
	uint32_t step_count = 1, count = 0;

	if (job->parallel_steps.len > 0)
		step_count = parallel_steps_list(job, steps);
	else
		steps[0] = (struct parallel_step){
			.step = job->step, .state = job->state, .attempt = job->attempt};
	for (uint32_t i = 0; i < step_count; i++)
		if (job_state_is_assigned(steps[i].state))
			out[count++] = (struct attempt){
				.job = job->id, .step = steps[i].step, .number = steps[i].attempt};
	return count;
}

/* The attempt as the record's history shows it. Returns false if it is not there. */
static bool find_past(const struct job *job, const struct attempt *attempt,
		      struct past_attempt *out)
{
	struct past_attempt history[ATTEMPT_HISTORY_MAX];

	for (uint32_t i = attempt_history_list(job->history, history); i-- > 0;) {
		*out = history[i];
		if (out->step == attempt->step && out->number == attempt->number)
			return true;
	}
	return false;
}

/* Returns 0 if the director has no report of the process's exit. */
static uint64_t reported_exit_us(struct sim *s, struct id job, const struct past_attempt *past,
				 usage_process_fn *process_of)
{
	const struct attempt attempt = {job, past->step, past->number};

	return past->exit_code < 0 ? 0 : process_of(s, &attempt).ended_wall_us;
}

/* The history gives the same time to all ends that lie ahead of the director's clock. Then the
 * order of the exits decides, and after that the rank. */
static bool ends_later(struct sim *s, struct id job, const struct past_attempt *a,
		       const struct past_attempt *b, usage_process_fn *process_of)
{
	const uint64_t a_us = reported_exit_us(s, job, a, process_of);
	const uint64_t b_us = reported_exit_us(s, job, b, process_of);

	if (a->ended_us != b->ended_us)
		return a->ended_us > b->ended_us;
	if (a_us != 0 && b_us != 0 && a_us != b_us)
		return a_us > b_us;
	return a->step > b->step;
}

/* Whether another of the job's tasks on that worker runs on, or ends later in the same change. */
static bool is_outlasted(struct sim *s, const struct job *before, const struct job *after,
			 const struct past_attempt *ended, usage_process_fn *process_of)
{
	struct parallel_step tasks[STEPS_MAX], now;
	const uint32_t count =
		before->parallel_steps.len > 0 ? parallel_steps_list(before, tasks) : 0;

	for (const struct parallel_step *task = tasks; task < tasks + count; task++) {
		const struct attempt attempt = {before->id, task->step, task->attempt};
		struct past_attempt other;

		if (task->step == ended->step || !job_state_is_assigned(task->state) ||
		    !id_equal(task->worker, ended->worker))
			continue;
		if (after->parallel_steps.len > 0 &&
		    parallel_steps_find(after->parallel_steps, task->step, &now) &&
		    job_state_is_assigned(now.state) && now.attempt == task->attempt)
			return true;
		if (find_past(after, &attempt, &other) &&
		    ends_later(s, before->id, &other, ended, process_of))
			return true;
	}
	return false;
}

/* A whole worker counts once, for the last of the job's tasks there. */
static void expect_times(struct sim *s, struct expected *expected, const struct job *before,
			 const struct job *after, const struct attempt *attempt,
			 usage_process_fn *process_of)
{
	struct past_attempt past = {.worker = before->worker};
	const bool is_listed = find_past(after, attempt, &past);
	const struct config *whole = reservations_whole_worker(s, before, past.worker);
	const uint64_t cpu_percent =
		whole ? UINT64_C(100) * whole->cpus : job_spec_cpu_percent(&before->spec);

	if (is_listed) {
		const uint64_t run_ms = past.ended_us / 1000 - past.started_us / 1000;

		expected->run_ms += run_ms;
		if (!whole || !is_outlasted(s, before, after, &past, process_of))
			expected->reserved_percent_ms += run_ms * cpu_percent;
	} else if (before->parallel_steps.len == 0 && after->state == JOB_DONE) {
		struct range *range = &expected->unlisted_cpu_percent;

		range->min = expected->has_unlisted ? MIN(range->min, cpu_percent) : cpu_percent;
		range->max = MAX(range->max, cpu_percent);
		expected->has_unlisted = true;
	}
}

static void expect_job(struct sim *s, struct expected *expected, const struct job *before,
		       const struct job *after, usage_process_fn *process_of)
{
	struct attempt old[STEPS_MAX], current[STEPS_MAX];
	const uint32_t old_count = list_assigned(before, old);
	const uint32_t count = list_assigned(after, current);
	const bool has_result = after->usage.cpu_us != before->usage.cpu_us;
	uint32_t ended_count = 0;

	for (uint32_t i = 0; i < old_count; i++) {
		uint32_t j = 0;

		while (j < count && !attempt_equal(old[i], current[j]))
			j++;
		if (j < count || after->attempt < before->attempt)
			continue; /* it goes on, or was withdrawn */
		const bool started = process_of(s, &old[i]).has_started;
		const uint64_t cpu_us = started ? usage_cpu_us(&old[i]) : 0;

		/* One change can also end the tasks that were aborted before their start. */
		expect(&expected->attempts, 1, has_result && started);
		expect(&expected->cpu_us, cpu_us, has_result);
		expect(&expected->array_cpu_us, job_is_element(before) ? cpu_us : 0, has_result);
		/* A job with an earlier result must not count again. One with a lost task may have
		 * counted already. */
		if (before->usage.cpu_us == 0 && ended_count++ == 0)
			expect(&expected->jobs, 1,
			       has_result && before->attempt == 1 && before->step == 0 &&
				       old_count >= job_spec_task_count(&before->spec));
		expect_times(s, expected, before, after, &old[i], process_of);
	}
}

struct stored {
	struct usage_totals totals;
	uint64_t journal_array_cpu_us;
};

static void add_stored(struct stored *sum, struct bytes name, struct bytes value)
{
	struct usage_row row;

	while (name.data[0] != USAGE_COUNTS && usage_row_take(&value, &row))
		if (row.tier != USAGE_ARRAY)
			usage_totals_add(&sum->totals, &row.totals);
		else if (name.data[0] == USAGE_JOURNAL)
			sum->journal_array_cpu_us += row.totals.cpu_used_us;
}

static void check(struct sim *s, const char *what, uint64_t actual, uint64_t min, uint64_t max)
{
	if (actual < min || actual > max)
		sim_break(s, INVARIANT,
			  "a batch adds %" PRId64 " to %s, not %" PRIu64 " to %" PRIu64,
			  (int64_t)actual, what, min, max);
}

static void compare(struct sim *s, const struct expected *expected, const struct stored *removed,
		    const struct stored *added)
{
	const struct usage_totals *old = &removed->totals, *new = &added->totals;
	const uint64_t run_ms = new->run_ms - old->run_ms;
	const uint64_t time_max = expected->attempts.max > 0 ? INT64_MAX : 0;
	const uint64_t unlisted_ms = run_ms - expected->run_ms;

	check(s, "attempts", new->attempts - old->attempts, expected->attempts.min,
	      expected->attempts.max);
	check(s, "jobs", new->jobs - old->jobs, expected->jobs.min, expected->jobs.max);
	check(s, "used CPU", new->cpu_used_us - old->cpu_used_us, expected->cpu_us.min,
	      expected->cpu_us.max);
	check(s, "the CPU of arrays", added->journal_array_cpu_us, expected->array_cpu_us.min,
	      expected->array_cpu_us.max);
	check(s, "run time", run_ms, expected->run_ms,
	      expected->has_unlisted ? time_max : expected->run_ms);
	check(s, "waiting time", new->wait_ms - old->wait_ms, 0, time_max);
	check(s, "reserved CPU", new->cpu_reserved_percent_ms - old->cpu_reserved_percent_ms,
	      expected->reserved_percent_ms + unlisted_ms * expected->unlisted_cpu_percent.min,
	      expected->reserved_percent_ms + unlisted_ms * expected->unlisted_cpu_percent.max);
	check(s, "used memory", new->memory_used_mib_ms - old->memory_used_mib_ms,
	      expected->attempts.min == expected->attempts.max ? run_ms * USAGE_PEAK_MIB : 0,
	      run_ms * USAGE_PEAK_MIB);
}

void usage_check_batch(struct sim *s, const struct kv *map, struct bytes batch,
		       usage_process_fn *process_of)
{
	struct expected expected = {0};
	struct stored removed = {0}, added = {0};
	struct bytes key, value, name, old;
	struct batch_reader reader;
	struct job before, after;
	bool is_delete;
	const enum err err = batch_reader_init(batch, &reader);

	must(err == OK);
	while (batch_reader_next(&reader, &key, &value, &is_delete) == OK) {
		const enum state_kind kind = state_key_kind(key, &name);

		if (kv_get(map, key, &old) != OK)
			old = (struct bytes){0};
		if (kind == STATE_USAGE) {
			add_stored(&removed, name, old);
			add_stored(&added, name, value);
		} else if (kind == STATE_JOB && job_decode(old, &before) == OK &&
			   job_decode(value, &after) == OK) {
			expect_job(s, &expected, &before, &after, process_of);
		}
	}
	compare(s, &expected, &removed, &added);
}
