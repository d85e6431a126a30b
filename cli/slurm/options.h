/* Parses options as Slurm's commands do: with grouped letters and abbreviated names. */
#pragma once

#include "cli/slurm/strings.h"

#define SLURM_OPTIONS_MAX 128u

enum slurm_option_type {
	SLURM_FLAG, /* its value is "" */
	SLURM_VALUE,
	SLURM_OPTIONAL, /* takes a value only if that is attached */
	SLURM_LIST,     /* repeated values are joined with commas */
};

struct slurm_option {
	const char *name; /* NULL ends a table */
	char letter;
	enum slurm_option_type type;
	const char *only;     /* the one command that has it; NULL for all that use the table */
	const char *variable; /* that sets it */
	const char *srun_variable; /* instead, for srun */
	const char *same_as;       /* the option that it sets instead; as a flag, to "no" */
	bool has_no_effect;
	/* Unknown to 0.3.0. It takes no abbreviation from an older option, and stays out of the job's
	 * command, which older programs parse. */
	bool is_recent;
};

/* The caller sets the first three members, and zeroes the rest. */
struct slurm_options {
	const struct slurm_option *table;
	const char *command;
	bool stops_at_argument; /* later options belong to that program */
	const char *values[SLURM_OPTIONS_MAX];
	struct words arguments;
};

/* Later values replace earlier ones. Returns NULL or an error message. */
const char *slurm_options_parse(struct slurm_options *options, const char *const *words,
				uint32_t count);
void slurm_options_read_variables(struct slurm_options *options);
/* NULL if it is not set. The name must be in the table. */
const char *slurm_option(const struct slurm_options *options, const char *name);
void slurm_option_set(struct slurm_options *options, const char *name, const char *value);
void slurm_options_print(const struct slurm_options *options);
