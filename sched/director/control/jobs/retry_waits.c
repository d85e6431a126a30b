/* The timers of queued retries. */
#include "sched/director/control/jobs/retry_waits.h"

#include "sched/director/control/context.h"

#define RETRY_WAIT_US UINT64_C(60000000)
#define DOUBLINGS_MAX 6u

void retry_waits_observe_end(struct job_entry *entry, bool lacked_room)
{
	if (!lacked_room)
		entry->wait_doublings = 0;
	else if (job_class_was_refused_by(entry->flow->job_class, entry->worker_id) &&
		 entry->wait_doublings < DOUBLINGS_MAX)
		entry->wait_doublings++;
}

void retry_waits_turn(struct director *d)
{
	struct timer_heap *timers = &d->jobs.retry_timers;
	struct timer_node *timer;

	while ((timer = timer_heap_first(timers)) && timer->due_us <= d->now_us) {
		struct job_entry *entry = job_entry_from_timer(timer);

		if (timer->due_us == RETRY_TIMER_UNSET) {
			timer_heap_remove(timers, timer);
			timer_heap_add(timers, timer,
				       d->now_us + (RETRY_WAIT_US << entry->wait_doublings));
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
