/* Accounts for each attempt that ends: in its job's history, and in the usage totals.
 *
 * Every change to a job passes through txn_stage_job(), which calls these functions. An attempt ends
 * when a change takes it out of the job's record. That happens once, and its usage is in the same
 * batch, so it counts once whatever ended it. */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/director/model/usage_ledger.h"

struct director;

/* An attempt that has ended, with what it reserved and used per unit of time. */
struct charge {
	struct usage_row
		row;     /* the owner and worker, and the totals that belong to its first day */
	struct id array; /* id_none unless the job is an element */
	uint64_t start_ms, end_ms;
	uint64_t cpu_percent, memory_mib, gpus; /* reserved */
	uint64_t cpu_used_us, peak_mib;
};

struct accounting_state {
	struct usage_ledger ledger;
	const struct attempt_report *reports; /* being handled */
	uint32_t report_count;
	struct charge *charges; /* of the change being staged */
	uint32_t charge_count, charge_capacity;
	uint64_t last_end_us;  /* the latest of those attempts; 0 if there is none */
	struct buffer history; /* borrowed by the job being staged */
};

void accounting_init(struct director *d);
void accounting_fini(struct director *d);
/* A worker refuses to kill an attempt that it does not know, but its previous agent may have run it. */
bool accounting_was_forgotten(const struct job_entry *entry, const struct attempt_report *report);
/* Name the reports that cause the following changes. Pass none afterwards. */
void accounting_set_reports(struct director *d, const struct attempt_report *reports,
			    uint32_t count);
/* Compare `job` with its entry, which still shows the previous state. Returns the record to stage:
 * `job`, or `copy` with its history, times and holdings updated. `only_ended` is as for
 * txn_stage_task_end(), or NULL. */
const struct job *accounting_observe(struct director *d, const struct job_entry *entry,
				     const struct job *job, const struct parallel_step *only_ended,
				     struct job *copy);
/* Add the usage that accounting_observe() found to the batch that has the job's record. */
void accounting_stage(struct director *d, struct pending_batch *batch);
