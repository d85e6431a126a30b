/* Sorts and prints the rows of squeue. */
#pragma once

#include "cli/slurm/listings/format.h"
#include "cli/slurm/listings/jobs.h"

/* The caller sets `format` and `order`, whose keys are from squeue_fields, and zeroes the rest. */
struct sorted_jobs {
	const struct slurm_format *format;
	const struct slurm_order *order;

	struct buffer rows; /* only the keys and cells of each job */
	size_t *offsets;
	uint32_t count, capacity;
};

/* A slurm_job_visitor, whose context is a struct sorted_jobs. */
void sorted_jobs_add(void *context, const struct slurm_job *job);
/* Prints the rows and frees them. Jobs with equal keys come in the order in which they were added. */
void sorted_jobs_print(struct sorted_jobs *jobs);
