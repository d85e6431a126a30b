/* Follows steps of the director's wall clock, and brings timestamps back after it was ahead. */
#include "sched/director/control/role/wall_clock.h"

#include "core/base/minmax.h"
#include "core/base/text.h"
#include "sched/director/control/context.h"
#include "sched/director/control/workers/worker_registry.h"

#define RETRY_US UINT64_C(1000000)
/* Earlier than every assignment; 0 means that the worker is not registered. */
#define REGISTERED_FIRST_US 1u

/* The earliest registration that keeps the worker's stale attempts stale. */
static uint64_t earliest_registration_us(const struct director *d,
					 const struct worker_entry *worker)
{
	uint64_t earliest_us = REGISTERED_FIRST_US;
	struct job job;

	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry)) {
		if (!entry->stale)
			continue;
		if (txn_read_job(d, entry, &job) != OK)
			return UINT64_MAX;
		earliest_us = max_u64(earliest_us, job.assigned_us + 1);
	}
	return earliest_us;
}

static bool waits_for_commit(const struct director *d, const struct worker_entry *worker)
{
	return worker->pending_writes > 0 &&
	       (worker->registered_us > d->wall_us ||
		worker->registered_us == earliest_registration_us(d, worker));
}

/* An attempt that was assigned before its worker registered is stale, so a registration in the
 * future has to move first. Returns true once the committed registration is in the past. */
static bool rewind_registration(struct director *d, struct worker_entry *worker)
{
	if (waits_for_commit(d, worker))
		return false;
	if (worker->registered_us <= d->wall_us)
		return true;
	if (!txn_has_capacity(d))
		return false;
	if (!worker->registered) {
		worker->registered_us = 0;
		return true;
	}
	const uint64_t registered_us = earliest_registration_us(d, worker);

	if (registered_us > d->wall_us) {
		d->wall_clock.retry_us = d->now_us + RETRY_US;
		return false;
	}
	worker->registered_us = registered_us;
	worker_registry_update(d, worker, ON_COMMIT_WORKER_UPDATED);
	return false;
}

static bool stamps_are_ahead(const struct director *d)
{
	return d->serving && txn_stamps_are_ahead(d);
}

bool wall_clock_is_rewinding(const struct director *d)
{
	return stamps_are_ahead(d) && d->now_us >= d->wall_clock.retry_us;
}

static void rewind_stamps(struct director *d)
{
	bool ready = true;

	for (uint32_t i = 0; i < d->workers.count; i++)
		if (!rewind_registration(d, d->workers.entries[i]))
			ready = false;
	/* A batch must not hold stamps from both sides of the rewind. */
	if (!ready || d->batches.unsent_bytes > 0)
		return;
	outbox_log(d->outbox, LOG_LEVEL_WARN,
		   "recorded times are ahead of this clock, continuing from the clock: latest=%s",
		   text_time(d->txn.stamp_us).s);
	txn_rewind_stamp(d, d->wall_us);
}

/* A clock that has passed the time it went back from was right for too long to be the wrong one. */
static bool undoes_step_back(const struct director *d, const struct clock_step *previous)
{
	struct clock_step before_back = d->wall_clock.before_back;

	return previous->wall_us < before_back.wall_us &&
	       clock_step_update(&before_back, d->now_us, d->wall_us) == 0;
}

/* An old batch that is replayed at the start can also agree, with a clock that is behind. Its
 * correction is then suspect, which only delays the calendar and expiry. */
void wall_clock_compare(struct director *d, uint64_t stamp_us)
{
	if (stamp_us < d->wall_us + CLOCK_STEP_MIN_US && d->wall_us < stamp_us + CLOCK_STEP_MIN_US)
		d->wall_clock.is_confirmed = true;
}

/* A clock that was behind the recorded times from its first reading, and has now reached them. */
static bool corrects_start(const struct director *d, const struct clock_step *previous)
{
	const uint64_t recorded_us = d->txn.highest_stamp_us;

	return d->wall_clock.backward_steps == 0 && !d->wall_clock.is_confirmed &&
	       previous->wall_us + CLOCK_STEP_MIN_US < recorded_us && recorded_us <= d->wall_us;
}

bool wall_clock_is_suspect(const struct director *d)
{
	return d->wall_clock.step.ahead_us >= d->wall_clock.returned_us + CLOCK_STEP_MIN_US;
}

uint64_t wall_clock_without_step_back_us(const struct director *d)
{
	const struct clock_step *before = &d->wall_clock.before_back;

	return d->wall_us < before->wall_us ? before->wall_us + (d->now_us - before->now_us) : 0;
}

uint64_t wall_clock_undone_step_back_us(const struct director *d)
{
	const uint64_t from_us = d->wall_clock.before_back.wall_us;
	/* returned_us may be left from an earlier step back that was larger than the last one. */
	const bool is_behind = d->wall_us + CLOCK_STEP_MIN_US < from_us;

	return d->wall_clock.returned_us && !is_behind ? from_us : 0;
}

void wall_clock_update(struct director *d)
{
	struct wall_clock_state *state = &d->wall_clock;
	const struct clock_step previous = state->step, no_reading = {0};
	const bool was_suspect = wall_clock_is_suspect(d);
	const int64_t step_us = clock_step_update(&state->step, d->now_us, d->wall_us);

	if (step_us != 0)
		outbox_log(d->outbox, LOG_LEVEL_WARN,
			   "wall clock stepped: by_s=%lld catch_up_and_expiry_suspended_s=%d",
			   (long long)(step_us / 1000000),
			   state->step.ahead_us ? CLOCK_STEP_SUSPENSION_S : 0);
	state->backward_steps += step_us < 0;
	if (step_us < 0) /* a clock that was seen to step ahead is not one to return to */
		state->before_back = was_suspect ? no_reading : previous;
	if (state->returned_us > state->step.ahead_us ||
	    (step_us > 0 && (undoes_step_back(d, &previous) || corrects_start(d, &previous))))
		state->returned_us = state->step.ahead_us;
	if (wall_clock_is_rewinding(d))
		rewind_stamps(d);
}

uint64_t wall_clock_deadline_us(const struct director *d)
{
	if (!stamps_are_ahead(d))
		return UINT64_MAX;
	if (d->now_us < d->wall_clock.retry_us)
		return d->wall_clock.retry_us;
	for (uint32_t i = 0; i < d->workers.count; i++)
		if (waits_for_commit(d, d->workers.entries[i]))
			return UINT64_MAX;
	return d->batches.unsent_bytes > 0 ? UINT64_MAX : d->now_us;
}
