/* The output formats of squeue, sinfo and sacct. */
#pragma once

#include "cli/slurm/strings.h"

#define SLURM_COLUMNS_MAX    128u
#define SLURM_ORDER_KEYS_MAX 16u

struct slurm_field {
	int id;
	char letter;               /* in a format string; may be 0 */
	const char *name;          /* in a list of names, in any case; NULL ends a table */
	const char *title;         /* in the header; NULL for the name */
	int width;                 /* in sacct; negative to align left */
	const char *option, *text; /* its value, if that is an option of sbatch or fixed */
	/* Only Slurm has it. It keeps its abbreviations from selecting a later field. */
	bool is_refused;
	bool may_overflow; /* a value is not cut if it is aligned right */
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

struct slurm_order {
	struct {
		const struct slurm_field *field;
		bool is_descending;
	} keys[SLURM_ORDER_KEYS_MAX];
	uint32_t count;
};

/* These return NULL or an error message. `out` starts zeroed. */

/* `%.18i %j` */
const char *slurm_format_parse_letters(const struct slurm_field *fields, const char *text,
				       struct slurm_format *out);
/* `JobID:.18,Name` */
const char *slurm_format_parse_names(const struct slurm_field *fields, const char *text,
				     struct slurm_format *out);
/* The values of --format and --Format, which may be NULL, or else `default_letters`. */
const char *slurm_format_parse(const struct slurm_field *fields, const char *letters,
			       const char *names, const char *default_letters,
			       struct slurm_format *out);
/* `JobID%18,JobName`, for sacct */
const char *slurm_format_parse_report(const struct slurm_field *fields, const char *text,
				      struct slurm_format *out);
/* `P,t,-p`, for --sort */
const char *slurm_format_parse_order(const struct slurm_field *fields, const char *text,
				     struct slurm_order *out);

/* Join the columns with `delimiter` instead of aligning them. */
void slurm_format_delimit(struct slurm_format *format, const char *delimiter, bool also_last);

/* `cells` has one text for each column, or is NULL for the header. */
void slurm_format_print(const struct slurm_format *format, const char *const *cells);
/* For squeue and sinfo, whose --long prints the time first. */
void slurm_format_print_header(const struct slurm_format *format, bool with_time);
void slurm_format_print_rule(const struct slurm_format *format);
