/* Reads one row of a job listing, and describes the job in Slurm's terms. */
#pragma once

#include "cli/slurm/listings/jobs.h"
#include "core/proto/table.h"
#include "sched/shared/api/job_columns.h"

/* A page of RPC_JOBS, or the response to RPC_JOB. Set `table`, and zero the rest. */
struct listed_jobs {
	struct table table;
	uint8_t positions
		[UINT8_MAX]; /* of each enum job_column, plus 1; 0 until it is first read */
};

#define AUTO_LISTED_JOBS __attribute__((cleanup(listed_jobs_fini))) struct listed_jobs
void listed_jobs_fini(struct listed_jobs *jobs);

struct slurm_row {
	struct listed_jobs *jobs;
	uint32_t index;
};

struct listing_cell slurm_row_cell(struct slurm_row row, enum job_column column);
/* Cells that are nil give "" or 0. */
const char *slurm_row_text(struct slurm_row row, enum job_column column);
uint64_t slurm_row_number(struct slurm_row row, enum job_column column);

/* The result shares the options of `similar` if it has the same command. That may be NULL. */
struct slurm_job slurm_row_read(struct slurm_row row, const struct slurm_job *similar);
/* A bit for each enum job_state in which a job may have one of these states of Slurm. */
uint32_t slurm_row_native_states(uint32_t slurm_states);
