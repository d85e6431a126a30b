/* Sets and clears the workers' `packing_pause_end_us`, which placement reads (placement/result_room.h). */
#include "sched/director/control/results/packing_pauses.h"

#include "sched/director/control/context.h"

/* Many times the interval at which `node drain --wait` asks. */
#define PAUSE_US          UINT64_C(3000000)
#define CHECK_INTERVAL_US UINT64_C(500000)

struct packing_pauses_state {
	uint64_t next_check_us; /* 0 while no worker pauses */
};

void packing_pauses_observe_end(struct director *d, const struct job_entry *entry)
{
	struct worker_entry *worker = entry->worker;

	if (!entry->is_packing_job || !worker || !worker_entry_awaits_idle(worker))
		return;
	if (worker->packing_pause_end_us == 0)
		d->workers.version++;
	worker->packing_pause_end_us = d->now_us + PAUSE_US;
	if (d->packing_pauses->next_check_us == 0)
		d->packing_pauses->next_check_us = d->now_us + CHECK_INTERVAL_US;
}

static bool runs_packing_job(const struct worker_entry *worker)
{
	for (const struct job_entry *entry = worker_jobs_first(worker); entry;
	     entry = worker_jobs_next(entry))
		if (entry->is_packing_job)
			return true;
	return false;
}

static uint64_t packing_pauses_deadline_us(const struct director *d)
{
	return d->packing_pauses->next_check_us != 0 ? d->packing_pauses->next_check_us
						     : UINT64_MAX;
}

static void packing_pauses_turn(struct director *d)
{
	if (d->now_us < packing_pauses_deadline_us(d))
		return;
	d->packing_pauses->next_check_us = 0;
	for (uint32_t i = 0; i < d->workers.count; i++) {
		struct worker_entry *worker = d->workers.entries[i];

		if (worker->packing_pause_end_us == 0)
			continue;
		if (d->now_us < worker->packing_pause_end_us || runs_packing_job(worker)) {
			d->packing_pauses->next_check_us = d->now_us + CHECK_INTERVAL_US;
		} else {
			worker->packing_pause_end_us = 0;
			d->workers.version++;
		}
	}
}

const struct director_module packing_pauses_module = {
	.state = MODULE_STATE(packing_pauses),
	.turn = packing_pauses_turn,
	.deadline_us = packing_pauses_deadline_us,
};
