/* Asks the director for jobs, and passes on their rows one page at a time. */
#pragma once

#include "cli/slurm/listings/job_row.h"
#include "core/proto/listing_query.h"
#include "sched/shared/api/jobs.h"

struct listed_row {
	struct slurm_row row;  /* valid during the call */
	uint32_t array_number; /* of an element; otherwise 0 */
	struct bytes indexes;  /* of an array, unless they are evenly spaced; otherwise empty */
	/* UPGRADE_FROM(0.6.0): remove this. With its director, the newest job comes first, and only the
	 * filters in the query apply. */
	bool is_from_previous_release;
};

/* The caller sets the first group of members, and zeroes the rest. */
struct job_pages {
	struct job_list_request request; /* without `jobs`; `expands_arrays` is implied */
	struct listing_query query;
	struct words references; /* nNUMBER or nNUMBER.INDEX; with none, all jobs are listed */
	/* An array's row comes before those of its elements. */
	void (*handle)(void *context, const struct listed_row *row);
	void *context;

	uint64_t history_start_us; /* as in struct listing_cursor */
	uint64_t forgotten_count;  /* as in struct pages */
};

/* References to unknown jobs are left out. Exits after an error, when rows may have been handled. */
void job_pages_read(struct job_pages *pages);
