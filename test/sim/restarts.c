/* Restarts of agents that race with assignments, and their invariant. */
#include "test/sim/restarts.h"

#include "net/node/internal.h"
#include "sched/director/control/context.h"
#include "sched/shared/job/gang.h"
#include "sched/worker/worker.h"

#define INVARIANT    "17: the restart of an agent changes no job's outcome"

#define EXIT_POLL_US UINT64_C(100000)
#define DOWN_MAX_US  UINT64_C(3000000)
/* A stop can still cost an attempt while a new agent first attaches, or replaces its keeper. */
#define PAUSE_US UINT64_C(5000000)

static uint64_t resumed_count;

void restarts_open(struct sim *s, uint64_t until_us, bool is_only_fault)
{
	s->restarts = (struct restarts){
		.next_us = s->now_us, .until_us = until_us, .is_only_fault = is_only_fault};
	rng_init(&s->restarts.rng, s->seed ^ UINT64_C(0x7265737461727473));
	if (!is_only_fault)
		return;
	/* Let some commits outlast the agent's exit. */
	s->delay_max_us = rng_between(&s->restarts.rng, s->delay_max_us, 30000);
	for (uint32_t i = 0; i < s->hosts && s->seed % 2 == 0; i++)
		if (s->host[i].config.role & ROLE_SCHEDULER)
			disk_slow(&s->host[i], rng_below(&s->restarts.rng, 200000));
}

static void schedule(struct sim *s, uint64_t delay_us, enum chaos what, const struct host *h)
{
	sim_later(s, delay_us, (struct happening){.kind = HAPPEN_CHAOS, .a = what, .b = h->index});
}

static bool is_being_assigned(const struct worker_entry *worker)
{
	const struct job_entry *newest = worker_jobs_first(worker);

	return newest && !job_entry_is_committed(newest) && !job_entry_is_acknowledged(newest) &&
	       newest->state == JOB_EXECUTING;
}

/* Only an idle agent refuses jobs as it stops, so two seeds in three leave the others alone. */
static bool may_stop(const struct sim *s, const struct host *h)
{
	if (!h || !h->node || !h->node->worker || (h->config.role & ROLE_SCHEDULER))
		return false;
	return s->seed % 3 == 0 || worker_running_count(h->node->worker) == 0;
}

void restarts_look(struct sim *s, const struct host *h)
{
	struct restarts *restarts = &s->restarts;
	const struct director *d = h->node->director;

	if (!d || !d->serving)
		return;
	if (restarts->is_only_fault && d->stats.lost > 0)
		sim_break(s, INVARIANT, "host %u has declared an attempt lost", h->index);
	if (s->now_us < restarts->next_us || s->now_us >= restarts->until_us)
		return;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		const struct worker_entry *worker = d->workers.entries[i];
		const struct host *victim = host_of_id(s, worker->id);

		if (!is_being_assigned(worker) || !may_stop(s, victim))
			continue;
		restarts->next_us = UINT64_MAX;
		schedule(s, rng_below(&restarts->rng, s->delay_max_us), CHAOS_STOP_AGENT, victim);
		return;
	}
}

void restarts_happen(struct sim *s, const struct happening *what)
{
	struct restarts *restarts = &s->restarts;
	struct host *h = &s->host[what->b - 1];

	if (what->a == CHAOS_STOP_AGENT) {
		restarts->stopped_life = h->life;
		if (h->node)
			host_signal(s, h, SIGNAL_STOP);
	}
	if (h->node && h->life == restarts->stopped_life && s->now_us < restarts->until_us) {
		schedule(s, EXIT_POLL_US, CHAOS_START_AGENT, h);
		return;
	}
	const uint64_t down_us = rng_below(&restarts->rng, DOWN_MAX_US);

	sim_later(s, down_us, (struct happening){.kind = HAPPEN_START, .host = h->index});
	restarts->next_us = s->now_us + down_us + (restarts->is_only_fault ? PAUSE_US : 0);
}

static bool has_result(const struct job *job, uint32_t task_count)
{
	for (uint32_t rank = 0; rank < task_count; rank++)
		if (step_results_at(job->step_results, rank).attempt == job->attempt)
			return true;
	return false;
}

void restarts_check_record(struct sim *s, const struct job *was, const struct job *is)
{
	struct parallel_step before[STEPS_MAX], after[STEPS_MAX];

	if (!job_spec_is_gang(&is->spec) || was->parallel_steps.len == 0 ||
	    is->parallel_steps.len == 0)
		return;
	const uint32_t count = parallel_steps_list(was, before);
	const bool fails_without_result =
		was->state == JOB_EXECUTING && is->state == JOB_FAILING && !has_result(is, count);

	parallel_steps_list(is, after);
	for (uint32_t rank = 0; rank < count; rank++) {
		resumed_count += before[rank].worker_boot == GANG_BOOT_NONE &&
				 after[rank].worker_boot != GANG_BOOT_NONE &&
				 after[rank].state == JOB_EXECUTING;
		/* If no agent has any task, the job can start elsewhere at no cost. */
		if (s->restarts.is_only_fault && fails_without_result &&
		    after[rank].state == JOB_ABORTING && before[rank].worker_boot != GANG_BOOT_NONE)
			sim_break(s, INVARIANT, "job %s stops task %u: %s", id_text(is->id).s, rank,
				  is->reason);
	}
}

uint64_t restarts_resumed_count(void)
{
	return resumed_count;
}
