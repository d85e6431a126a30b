/* Turns the attempts that a change ends into history entries and usage. */
#include "sched/director/control/jobs/accounting.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "core/base/grow.h"
#include "sched/director/control/context.h"
#include "sched/director/control/queue/given_back.h"
#include "sched/director/control/stamps.h"
#include "sched/director/control/workers/lease_history.h"
#include "sched/shared/job/cause_rules.h"
#include "sched/shared/job/end_cause.h"
#include "sched/shared/job/records/attempt_history.h"
#include "sched/shared/job/records/codec.h"

/* Bounds the rows of one attempt. What it used earlier counts for the first of these days. */
#define SPLIT_DAYS_MAX 366u
/* An end that is recorded sooner than this keeps the time of its record, which saves space. Times are
 * shown in whole seconds. */
#define LATE_END_MIN_US SECOND_US

/* An attempt that has ended, with what it reserved and used per unit of time. */
struct charge {
	/* The owner and worker, and the totals that belong to its first day. */
	struct usage_row row;
	struct id array; /* id_none unless the job is an element */
	uint64_t start_ms, end_ms;
	uint64_t cpu_percent, memory_mib, gpus; /* reserved */
	uint64_t cpu_used_us, peak_mib;
};

struct accounting_state {
	const struct attempt_report *reports; /* being handled */
	uint32_t report_count;
	struct charge *charges; /* of the change being staged */
	uint32_t charge_count, charge_capacity;
	uint64_t last_end_us;  /* the latest of those attempts; 0 if there is none */
	struct buffer history; /* borrowed by the job being staged */
};

static void accounting_init(struct director *d)
{
	buffer_init(&d->accounting->history, ATTEMPT_HISTORY_SIZE_MAX);
}

static void accounting_fini(struct director *d)
{
	buffer_fini(&d->accounting->history);
	free(d->accounting->charges);
}

void accounting_set_reports(struct director *d, const struct attempt_report *reports,
			    uint32_t count)
{
	d->accounting->reports = reports;
	d->accounting->report_count = count;
}

static const struct attempt_report *find_report(const struct director *d,
						const struct job_entry *entry)
{
	const struct attempt attempt = job_entry_attempt(entry);

	for (uint32_t i = 0; i < d->accounting->report_count; i++)
		if (attempt_equal(d->accounting->reports[i].attempt, attempt))
			return &d->accounting->reports[i];
	return NULL;
}

static uint64_t now_us(const struct director *d)
{
	/* Such a timestamp comes from a wrong clock, and is about to be rewound. */
	if (txn_stamps_are_ahead(d))
		return d->wall_us;
	return MAX(d->wall_us, txn_last_stamp(d));
}

/* --- Finding the attempts that end --- */

/* The steps of the record that is being staged, in order. */
struct staged_steps {
	struct parallel_step items[STEPS_MAX];
	uint32_t count;
	const struct parallel_step
		*only_ended; /* if no other step changes; `items` is then empty */
};

static void list_steps(const struct job *job, const struct parallel_step *only_ended,
		       struct staged_steps *out)
{
	out->only_ended = only_ended;
	out->count = 0;
	if (only_ended)
		return;
	if (job->parallel_steps.len > 0) {
		out->count = parallel_steps_list(job, out->items);
		return;
	}
	out->items[0] = (struct parallel_step){.step = job->step,
					       .state = job->state,
					       .attempt = job->attempt,
					       .worker = job->worker};
	out->count = 1;
}

static int compare_to_step(const void *number, const void *step)
{
	return (int)*(const uint32_t *)number - (int)((const struct parallel_step *)step)->step;
}

/* The answer is meaningful only for an entry that is assigned. */
static bool is_still_assigned(const struct job_entry *entry, const struct staged_steps *steps)
{
	if (steps->only_ended)
		return entry->step != steps->only_ended->step;
	const struct parallel_step *step =
		bsearch(&entry->step, steps->items, steps->count, sizeof(*step), compare_to_step);

	return step && job_state_is_assigned(step->state) && step->attempt == entry->attempt;
}

bool accounting_was_forgotten(const struct job_entry *entry, const struct attempt_report *report)
{
	return report->kind == REPORT_REFUSED && entry->worker &&
	       entry->worker->boot != entry->worker_boot && report->code == 0;
}

/* Every attempt counts unless its worker never got it or gave it back, even one that was ended before
 * its command started. */
static bool was_taken(const struct job_entry *entry, const struct attempt_report *report)
{
	if (!report || accounting_was_forgotten(entry, report))
		return !job_entry_is_preassigned(entry) && !job_entry_is_given_back(entry);
	if (report->kind == REPORT_REFUSED)
		return report->code == CODE_LOST || report->code == REFUSAL_DAMAGED_FILES;
	return report->end_reason != END_REASON_DRAINED_UNSTARTED;
}

/* It has the image or the directory, but the job could not start its other tasks. */
static bool was_only_ready(const struct attempt_report *report)
{
	return (report->attempt.step & ATTEMPT_RESOLVES_IMAGE) && report->code == 0 &&
	       report->signal == 0;
}

static enum attempt_cause cause_of(const struct job_entry *entry,
				   const struct attempt_report *report)
{
	if (!report || report->kind == REPORT_REFUSED)
		return ATTEMPT_LOST;
	if (entry->state == JOB_CANCELLING)
		return ATTEMPT_CANCELLED;
	if (job_entry_is_preempted(entry) && !report_ended_by_itself(report))
		return ATTEMPT_PREEMPTED;
	if (end_reason_is_drained(report->end_reason))
		return ATTEMPT_DRAINED;
	if (was_only_ready(report))
		return ATTEMPT_ABORTED;
	if (report->code == 0 && report->signal == 0)
		return ATTEMPT_SUCCEEDED;
	if (entry->state == JOB_ABORTING && !job_entry_is_preempted(entry))
		return ATTEMPT_ABORTED;
	return cause_of_failure(report->end_reason, report->code, report->signal);
}

static bool has_times(const struct attempt_report *report)
{
	return report && report->started_wall_us != 0 &&
	       report->ended_wall_us >= report->started_wall_us;
}

/* The worker measures the duration, but its clock may be wrong. The attempt is therefore moved, and
 * if need be shortened, to lie within the job's life by the director's clock. Without a report it
 * lasts from its assignment until now. */
static struct past_attempt describe_attempt(const struct director *d, const struct job_entry *entry,
					    const struct job *job,
					    const struct attempt_report *report)
{
	const uint64_t end_us = now_us(d);
	const uint64_t first_us = MIN(entry->assigned_us, end_us);
	const bool has_code = report && report->kind == REPORT_ENDED && !was_only_ready(report);
	struct past_attempt attempt = {.number = entry->attempt,
				       .step = entry->step,
				       .worker = entry->worker_id,
				       .started_us = first_us,
				       .ended_us = end_us,
				       .cause = cause_of(entry, report),
				       .exit_code = has_code ? report->code : -1};

	if (!has_times(report))
		return attempt;
	const uint64_t duration_us = MIN(report->ended_wall_us - report->started_wall_us,
					 end_us - MIN(job->submitted_us, first_us));

	attempt.started_us = MIN(MAX(report->started_wall_us, first_us), end_us - duration_us);
	attempt.ended_us = attempt.started_us + duration_us;
	return attempt;
}

static uint64_t to_mib(uint64_t bytes)
{
	return (bytes >> 20) + (bytes % (1u << 20) > 0);
}

/* For two tasks on one worker whose ends are in the same change, of which `b` counts. */
static bool ended_later(const struct director *d, const struct job *job, const struct job_entry *a,
			const struct job_entry *b)
{
	const struct attempt_report *x = find_report(d, a), *y = find_report(d, b);

	if (!was_taken(a, x))
		return false;
	const uint64_t a_us = describe_attempt(d, a, job, x).ended_us;
	const uint64_t b_us = describe_attempt(d, b, job, y).ended_us;

	if (a_us != b_us)
		return a_us > b_us;
	/* If the worker's clock is ahead, both were moved to the present. */
	if (x && y && x->ended_wall_us != y->ended_wall_us)
		return x->ended_wall_us > y->ended_wall_us;
	return a->step > b->step;
}

/* A job that runs alone holds its whole worker. Of several tasks there, the last to end is charged. */
static struct job_size charged_size(const struct director *d, const struct job_entry *entry,
				    const struct job *job, const struct staged_steps *steps,
				    struct resource_set *named)
{
	const struct job_entry *holder = entry;

	if (!entry->worker || !entry->allocation || !entry->allocation->runs_alone)
		return job_size_of(&job->spec, named);
	for (const struct job_entry *other = worker_jobs_first(entry->worker); other;
	     other = worker_jobs_next(other)) {
		if (!entry->parent || other->parent != entry->parent || other == entry)
			continue;
		if (is_still_assigned(other, steps) || ended_later(d, job, other, entry))
			return (struct job_size){0};
		if (other->allocation && other->allocation->held.is_per_node)
			holder = other;
	}
	return *job_entry_held_size(holder);
}

static void add_charge(struct director *d, const struct job_entry *entry, const struct job *job,
		       const struct staged_steps *steps, const struct past_attempt *attempt,
		       const struct attempt_report *report)
{
	struct accounting_state *state = d->accounting;
	struct resource_set named;
	const struct job_size size = charged_size(d, entry, job, steps, &named);
	const struct resource *gpu =
		size.named ? resource_set_find(size.named, RESOURCE_GPU) : NULL;
	const uint64_t ready_ms = (job->ready_us ? job->ready_us : job->submitted_us) / 1000;
	struct charge charge = {.row.totals.attempts = 1,
				.array = job->array_id,
				.start_ms = attempt->started_us / 1000,
				.end_ms = attempt->ended_us / 1000,
				.cpu_percent = (uint64_t)size.cpu_percent,
				.memory_mib = to_mib((uint64_t)size.memory),
				.gpus = gpu ? gpu->count : 0,
				.cpu_used_us = report ? report->usage.cpu_us : 0,
				.peak_mib = report ? to_mib(report->usage.peak_memory) : 0};
	char name[NAME_MAX_LEN + 1];

	if (job->history.len == 0) {
		charge.row.totals.jobs = 1;
		charge.row.totals.wait_ms = charge.start_ms - MIN(ready_ms, charge.start_ms);
	}
	memcpy(charge.row.owner, OWNER_OF(d->map, job).key, sizeof(charge.row.owner));
	snprintf(charge.row.worker, sizeof(charge.row.worker), "%s",
		 entry->worker ? worker_entry_name(entry->worker, name)
			       : id_text(entry->worker_id).s);
	GROW(state->charges, state->charge_capacity, state->charge_count + 1, 4);
	state->charges[state->charge_count++] = charge;
}

/* A loss may be noticed long after the fact, for example when the power returns. A held attempt needs
 * no lease, so its worker's times count if there are any. */
static void limit_to_lease(const struct director *d, const struct job_entry *entry,
			   const struct attempt_report *report, struct past_attempt *attempt)
{
	if (attempt->cause != ATTEMPT_LOST || (entry->on_lost == ON_LOST_HOLD && has_times(report)))
		return;
	const uint64_t longest_us = lease_history_end_us(d, entry) - entry->assigned_us;

	attempt->ended_us =
		attempt->started_us + MIN(attempt->ended_us - attempt->started_us, longest_us);
}

static void end_attempt(struct director *d, const struct job_entry *entry, struct job *job,
			const struct staged_steps *steps)
{
	const struct attempt_report *report = find_report(d, entry);

	if (!was_taken(entry, report))
		return;
	struct past_attempt attempt = describe_attempt(d, entry, job, report);

	/* Users have seen the job as running until now, so its end does not move. */
	d->accounting->last_end_us = MAX(d->accounting->last_end_us, attempt.ended_us);
	limit_to_lease(d, entry, report, &attempt);
	add_charge(d, entry, job, steps, &attempt, report);
	if (job->spec.always && !job_state_is_ended(job->state))
		job->always.restarts++;
	if (job->state == JOB_DONE && job->history.len == 0 && !entry->parent)
		return;
	job->history = attempt_history_append(job->history, &attempt, &d->accounting->history);
}

/* Time before a job's start time, dependencies or `resume` is not waiting time. */
static bool becomes_ready(const struct job_entry *entry, const struct job *job)
{
	return job->state == JOB_QUEUED && job->history.len == 0 &&
	       (entry->state == JOB_PENDING || entry->state == JOB_SCHEDULED ||
		entry->state == JOB_STOPPED);
}

/* --- The end of a job --- */

/* Other tasks or parallel steps may have ended later, and still have been reported first. */
static uint64_t last_attempt_end_us(const struct director *d, const struct job *job)
{
	struct past_attempt attempts[ATTEMPT_HISTORY_MAX];
	uint64_t end_us = d->accounting->last_end_us;

	for (uint32_t i = attempt_history_list(job->history, attempts); i-- > 0;)
		end_us = MAX(end_us, attempts[i].ended_us);
	return end_us;
}

/* The lists are in the order of the records, and no element ends after its record. */
static uint64_t last_element_end_us(const struct director *d, const struct array_state *array)
{
	uint64_t end_us = 0;

	for (enum element_outcome kind = 0; kind < ELEMENT_OUTCOME_COUNT; kind++) {
		for (const struct job_entry *entry = job_list_last(&array->ended[kind]);
		     entry && entry->ended_us > end_us; entry = job_list_prev(entry)) {
			struct job element;
			struct bytes record;
			const bool is_readable =
				job_entry_is_committed(entry) &&
				state_find(d->map, state_key_job(entry->id), &record) &&
				job_decode(record, &element) == OK;

			end_us =
				MAX(end_us, is_readable ? job_ended_us(&element) : entry->ended_us);
		}
	}
	return end_us;
}

/* A job that its attempts or elements end has ended with the last of them. Returns 0 for `ended_us`. */
static uint64_t find_real_end_us(const struct director *d, const struct job_entry *entry,
				 const struct job *job)
{
	const struct array_state *array = job_index_as_array(&d->jobs, entry);
	uint64_t end_us = 0;

	if (job->ended_us == entry->ended_us)
		return job->real_end_us;
	if (!job_state_is_ended(job->state))
		return 0;
	if (d->accounting->last_end_us != 0)
		end_us = last_attempt_end_us(d, job);
	else if (array && !entry->ended && !job->progress.cancelled)
		end_us = last_element_end_us(d, array);
	return end_us + LATE_END_MIN_US <= job->ended_us ? end_us : 0;
}

/* --- What an assignment holds --- */

/* A later director cannot derive this, because a worker may have restarted with less. */
static bool fits_workers(const struct director *d, const struct job_entry *entry,
			 const struct job *job, const struct staged_steps *steps)
{
	struct resource_set named;
	const struct job_size size = job_size_of(&job->spec, &named);
	bool is_assigned = false;

	if (!size.cpu_percent && !size.memory)
		return false;
	for (uint32_t i = 0; i < steps->count; i++) {
		const struct parallel_step *step = &steps->items[i];

		if (!job_state_is_assigned(step->state))
			continue;
		const struct worker_entry *worker = worker_table_find(&d->workers, step->worker);
		const bool is_new = step->attempt > entry->attempt;

		if (is_new ? !worker || job_size_exceeds(&size, &worker->capacity)
			   : !job->fits_workers)
			return false;
		is_assigned = true;
	}
	return is_assigned;
}

const struct job *accounting_observe(struct director *d, const struct job_entry *entry,
				     const struct job *job, const struct parallel_step *only_ended,
				     struct job *copy)
{
	struct staged_steps steps;

	*copy = *job;
	list_steps(job, only_ended, &steps);
	d->accounting->last_end_us = 0;
	for (const struct job_entry *step = entry->next_step ? entry->next_step : entry; step;
	     step = step->next_step)
		if (!is_still_assigned(step, &steps) && job_state_is_assigned(step->state))
			end_attempt(d, step, copy, &steps);
	if (becomes_ready(entry, copy))
		copy->ready_us = now_us(d);
	copy->real_end_us = find_real_end_us(d, entry, copy);
	if (!only_ended)
		copy->fits_workers = fits_workers(d, entry, copy, &steps);
	return copy;
}

/* --- Splitting by day --- */

/* The worker reports only the total CPU time, so it is spread evenly. */
static uint64_t cpu_used_until_us(const struct charge *charge, uint64_t until_ms)
{
	if (until_ms >= charge->end_ms)
		return charge->cpu_used_us;
	const uint64_t whole_ms = charge->end_ms - charge->start_ms;
	const uint64_t part_ms = until_ms - charge->start_ms;

	return charge->cpu_used_us / whole_ms * part_ms +
	       usage_multiply(charge->cpu_used_us % whole_ms, part_ms) / whole_ms;
}

static void stage_charge(struct director *d, struct pending_batch *batch,
			 const struct charge *charge)
{
	const uint32_t last_day = (uint32_t)(charge->end_ms / USAGE_DAY_MS);
	struct usage_row row = charge->row;
	struct usage_totals sum = {0};
	uint64_t from_ms = charge->start_ms;

	row.day = (uint32_t)(from_ms / USAGE_DAY_MS);
	if (last_day - row.day >= SPLIT_DAYS_MAX)
		row.day = last_day - SPLIT_DAYS_MAX + 1;
	do {
		const uint64_t to_ms = MIN(charge->end_ms, (row.day + 1) * USAGE_DAY_MS);
		const uint64_t ms = to_ms - from_ms;

		row.totals.run_ms = ms;
		row.totals.cpu_reserved_percent_ms = usage_multiply(charge->cpu_percent, ms);
		row.totals.cpu_used_us = cpu_used_until_us(charge, to_ms) - sum.cpu_used_us;
		row.totals.memory_reserved_mib_ms = usage_multiply(charge->memory_mib, ms);
		row.totals.memory_used_mib_ms = usage_multiply(charge->peak_mib, ms);
		row.totals.gpu_reserved_ms = usage_multiply(charge->gpus, ms);
		usage_ledger_add(&d->usage, &d->batches, batch, &row);
		usage_totals_add(&sum, &row.totals);
		row.totals = (struct usage_totals){0};
		row.day++;
		from_ms = to_ms;
	} while (from_ms < charge->end_ms);
	if (id_is_none(charge->array))
		return;
	row = usage_array_row(charge->array);
	row.totals = sum;
	usage_ledger_add(&d->usage, &d->batches, batch, &row);
}

void accounting_stage(struct director *d, struct pending_batch *batch)
{
	for (uint32_t i = 0; i < d->accounting->charge_count; i++)
		stage_charge(d, batch, &d->accounting->charges[i]);
	d->accounting->charge_count = 0;
}

bool accounting_ends_attempt(const struct director *d)
{
	return d->accounting->charge_count > 0;
}

static void accounting_start(struct director *d)
{
	usage_ledger_start(&d->usage, d->map, d->fence.epoch);
}

static void accounting_turn(struct director *d)
{
	usage_ledger_turn(&d->usage, d->map, &d->batches);
}

static void accounting_batch_done(struct director *d, uint64_t token)
{
	usage_ledger_batch_done(&d->usage, token);
}

const struct director_module accounting_module = {
	.state = MODULE_STATE(accounting),
	.open = accounting_init,
	.close = accounting_fini,
	.start = accounting_start,
	.turn = accounting_turn,
	.batch_done = accounting_batch_done,
};
