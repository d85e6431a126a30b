/* The output formats of squeue, sinfo and sacct. */
#pragma once

#include "cli/slurm/strings.h"

#define SLURM_COLUMNS_MAX 128u

struct slurm_field {
	int id;
	char letter;               /* in a format string; may be 0 */
	const char *name;          /* in a list of names, in any case; NULL ends a table */
	const char *title;         /* in the header; NULL for the name */
	int width;                 /* in sacct; negative to align left */
	const char *option, *text; /* its value, if that is an option of sbatch or fixed */
};

struct slurm_column {
	const struct slurm_field *field;
	int width; /* 0 for any; negative to align left */
	const char *suffix;
};

struct slurm_format {
	const char *prefix;
	bool marks_cuts; /* with a final + */
	struct slurm_column columns[SLURM_COLUMNS_MAX];
	uint32_t count;
};

/* These return NULL or an error message. `out` starts zeroed. */

/* `%.18i %j` */
const char *slurm_format_parse_letters(const struct slurm_field *fields, const char *text,
				       struct slurm_format *out);
/* `JobID:.18,Name` */
const char *slurm_format_parse_names(const struct slurm_field *fields, const char *text,
				     struct slurm_format *out);
/* `JobID%18,JobName`, for sacct */
const char *slurm_format_parse_report(const struct slurm_field *fields, const char *text,
				      struct slurm_format *out);

/* Join the columns with `delimiter` instead of aligning them. */
void slurm_format_delimit(struct slurm_format *format, const char *delimiter, bool also_last);

/* `cells` has one text for each column, or is NULL for the header. */
void slurm_format_print(const struct slurm_format *format, const char *const *cells);
void slurm_format_print_rule(const struct slurm_format *format);
