/* The timers of queued retries. */
#include "sched/director/control/jobs/retry_waits.h"

#include "sched/director/control/context.h"

#define RETRY_WAIT_US UINT64_C(60000000)

static bool worker_is_suspected(const struct job_flow *flow)
{
	return failure_streaks_state(&flow->submitter->owner->streaks,
				     flow->job_class->failed_worker) != STREAK_COUNTING;
}

static bool is_last_try(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	if (txn_read_job(d, entry, &job) != OK)
		return true;
	return job.failed_tries >= job_spec_step(&job.spec, job.step).retries;
}

void retry_waits_turn(struct director *d)
{
	struct timer_heap *timers = &d->jobs.retry_timers;
	struct timer_node *timer;

	while ((timer = timer_heap_first(timers)) && timer->due_us <= d->now_us) {
		struct job_entry *entry = job_entry_from_timer(timer);
		const bool is_new = timer->due_us == RETRY_TIMER_UNSET;

		if (is_new || (worker_is_suspected(entry->flow) && is_last_try(d, entry))) {
			timer_heap_remove(timers, timer);
			timer_heap_add(timers, timer, d->now_us + RETRY_WAIT_US);
		} else {
			job_index_end_retry_wait(&d->jobs, entry);
		}
	}
}

uint64_t retry_waits_deadline_us(const struct director *d)
{
	const struct timer_node *timer = timer_heap_first(&d->jobs.retry_timers);

	return timer ? timer->due_us : UINT64_MAX;
}
