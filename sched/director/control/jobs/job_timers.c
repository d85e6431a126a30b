/* Scheduled jobs: those that wait for their start time or for a retry back-off, by the wall
 * clock. */
#include "sched/director/control/jobs/job_timers.h"

#include "core/base/must.h"
#include "sched/director/control/context.h"
#include "sched/director/control/jobs/admission.h"
#include "sched/director/control/txn.h"

/* Smaller backward jumps of the wall clock are ignored. */
#define CLOCK_SLACK_US UINT64_C(1000000)
/* No event reports a clock change, so poll while jobs are scheduled. */
#define CLOCK_POLL_US UINT64_C(1000000)

struct job_timers_state {
	/* Wall clock minus monotonic clock at the last turn. UINT64_MAX forces a jump check. */
	uint64_t clock_offset_us;
};

/* Call when this node starts serving. Its clock may be behind the one that set the timers. */
static void job_timers_start(struct director *d)
{
	d->job_timers->clock_offset_us = UINT64_MAX;
}

void job_timers_release(struct director *d, struct job_entry *entry)
{
	struct job job;

	must_ok(txn_read_job(d, entry, &job)); /* the entry was built from this record */
	job_mark_due(&job);
	struct pending_batch *batch = txn_stage_job(d, entry, &job);
	if (job_entry_root(entry)->pending_submit)
		admission_accept(d, job_entry_root(entry)->pending_submit, batch);
}

/* Whether the retry is due later than a full back-off from now. */
static bool retry_delay_is_inflated(const struct director *d, const struct job_entry *entry)
{
	struct job job;

	return entry->is_retry && txn_read_job(d, entry, &job) == OK &&
	       job.due_us > d->wall_us + job_start_delay_us(&job) + CLOCK_SLACK_US;
}

void job_timers_job_committed(struct director *d, const struct job_entry *entry)
{
	for (entry = entry->next_step ? entry->next_step : entry; entry; entry = entry->next_step)
		if (entry->state == JOB_SCHEDULED && retry_delay_is_inflated(d, entry))
			d->job_timers->clock_offset_us = UINT64_MAX;
}

/* After a backward jump, release the retries that would wait too long. An early retry is
 * harmless. */
static void check_clock_jump(struct director *d)
{
	uint64_t offset_us = d->wall_us > d->now_us ? d->wall_us - d->now_us : 0;
	bool jumped_back = offset_us + CLOCK_SLACK_US < d->job_timers->clock_offset_us;

	d->job_timers->clock_offset_us = offset_us;
	for (uint32_t i = d->jobs.timers.count; jumped_back && i > 0; i--) {
		struct job_entry *entry = job_entry_from_timer(d->jobs.timers.nodes[i]);

		if (retry_delay_is_inflated(d, entry)) {
			job_timers_release(d, entry);
			i = d->jobs.timers.count + 1; /* the heap changed: start over */
		}
	}
}

/* Queue the jobs whose time has come. */
static void job_timers_turn(struct director *d)
{
	struct timer_node *timer;

	check_clock_jump(d);
	while ((timer = timer_heap_first(&d->jobs.timers)) && timer->due_us <= d->wall_us &&
	       txn_has_capacity(d))
		job_timers_release(d, job_entry_from_timer(timer));
}

static uint64_t job_timers_deadline_us(const struct director *d)
{
	const struct timer_node *timer = timer_heap_first(&d->jobs.timers);

	if (!timer)
		return UINT64_MAX;
	uint64_t delay_us = timer->due_us > d->wall_us ? timer->due_us - d->wall_us : 0;
	return d->now_us + (delay_us < CLOCK_POLL_US ? delay_us : CLOCK_POLL_US);
}

const struct director_module job_timers_module = {
	.state = MODULE_STATE(job_timers),
	.start = job_timers_start,
	.turn = job_timers_turn,
	.deadline_us = job_timers_deadline_us,
};
