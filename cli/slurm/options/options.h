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
	const char *only;    /* the one command that has it; NULL for all that use the table */
	const char *same_as; /* the option that it sets instead; as a flag, to "no" */
	bool has_no_effect;
	bool is_filter;       /* a user may expect repeated values to add up */
	const char *warns_if; /* a pattern, with FNM_EXTMATCH, for the values that need a warning */
	/* It takes no abbreviation from the other options, and stays out of the job's command, since
	 * the supervisor does not need it. */
	bool is_recent;
};

/* The caller sets the first three members, and zeroes the rest. */
struct slurm_options {
	const struct slurm_option *table;
	const char *command;
	bool stops_at_argument; /* later options belong to that program */
	const char *values[SLURM_OPTIONS_MAX];
	const char *variables[SLURM_OPTIONS_MAX]; /* the one that gave each value, or NULL */
	uint32_t order[SLURM_OPTIONS_MAX], given; /* when each value was set, and the last such */
	struct words arguments;
	struct words replaced_filters; /* each as `--NAME=VALUE` */
};

/* Later values replace earlier ones. Returns NULL or an error message. */
const char *slurm_options_parse(struct slurm_options *options, const char *const *words,
				uint32_t count);
/* Does nothing if the command lacks the option, or the value is empty or turns a flag off. As in
 * Slurm, an empty value sets an option that needs none. */
void slurm_option_set_from_variable(struct slurm_options *options, const char *name,
				    const char *variable, const char *value);
/* For messages about a value: the variable that gave it, or else `--NAME`. */
const char *slurm_option_source(const struct slurm_options *options, const char *name);
/* NULL if it is not set. The name must be in the table. */
const char *slurm_option(const struct slurm_options *options, const char *name);
/* Whether `name` is set, and `other` is not or came earlier. */
bool slurm_option_follows(const struct slurm_options *options, const char *name, const char *other);
void slurm_option_set(struct slurm_options *options, const char *name, const char *value);
/* The options that are set and have an effect, as words that parse to the same. */
struct words slurm_options_words(const struct slurm_options *options);
void slurm_options_print(const struct slurm_options *options);
