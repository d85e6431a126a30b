/* The rows of a job that is about to be submitted, and what their results will have come from. A job
 * without a table has a row for each index. Functions print their errors and return the exit code. */
#pragma once

#include "cli/base/options.h"
#include "cli/job/submit/submission.h"
#include "cli/job/sweep/sweep_inputs.h"
#include "cli/job/sweep/sweep_plan.h"

struct sweep_rows {
	struct columns columns; /* the names; --each-line has the one column `line` */
	struct sweep_row *rows;
	struct bytes *lines; /* by row, as the job has them; they borrow from the submission */
	uint32_t count;
	struct buffer names; /* what the rows' names borrow from */
};

/* Hashes of a spec, never 0: of what decides a row's result, and of all but its rows. */
uint64_t sweep_hash_command(const struct job_spec *spec);
uint64_t sweep_hash_settings(const struct job_spec *spec);

/* Put the columns of a table into this order: order[i] is the old position of the new column i. */
int sweep_reorder_columns(struct submission *submission, const uint32_t *order);
/* `named_by` is a column or "". Call sweep_rows_fini() in either case. */
int sweep_rows_read(struct sweep_rows *out, const struct line_file *inputs,
		    const struct job_array *range, const char *named_by);
/* Give each selected row its origin. */
void sweep_rows_set_origins(struct sweep_rows *rows, uint64_t command,
			    const struct sweep_inputs *files);
/* Change the job so that it runs what the plan says. The rows' lines are invalid afterwards. */
int sweep_rows_apply(const struct sweep_rows *rows, const struct sweep_plan *plan,
		     struct submission *submission);
void sweep_rows_fini(struct sweep_rows *rows);
