/* Sorts jobs for squeue. */
#pragma once

#include "cli/slurm/listings/format.h"
#include "cli/slurm/listings/jobs.h"

/* The keys are from squeue_fields. Jobs with equal keys come in the order of their numbers. */
void job_order_sort(const struct slurm_order *order, struct slurm_jobs *jobs);
