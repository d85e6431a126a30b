/* What the list of jobs and the view of one job both say about a row of job_columns. */
#pragma once

#include "cli/view/view.h"
#include "sched/shared/api/job_columns.h"
#include "sched/shared/job/job_state.h"

struct listing_cell job_row_cell(struct view_row row, enum job_column column);
/* JOB_NONE if it is unknown. */
enum job_state job_row_state(struct view_row row);
bool job_row_was_cancelled(struct view_row row);
enum tone job_row_tone(struct view_row row);

/* As messages name the job: the start of its ID, or of its array's with .INDEX. */
void job_row_add_reference(struct view_row row, struct view_text *out);
/* The name of the account with the uid in the cell, if there is one. */
void job_row_add_account(const struct screen *screen, struct listing_cell uid,
			 struct view_text *out);
void job_row_add_owner(struct view_row row, struct view_text *out);
/* From its start until its end or now. Nothing if it waits, or has several steps, of which the row has only one's start. */
void job_row_add_run_time(struct view_row row, struct view_text *out);

/* An array counts as its elements. */
struct job_counts {
	uint64_t running, waiting, stopped, succeeded, failed, cancelled;
};

void job_counts_add(struct job_counts *counts, struct view_row row);
/* Such as `3 running, 92 waiting`. */
void job_counts_describe(const struct job_counts *counts, struct view_text *out);
