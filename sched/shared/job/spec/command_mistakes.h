/* Finds commands that are valid, but use the syntax of a shell, of GNU parallel or of Slurm where nothing
 * reads it. Clients refuse them. The director does not, so that stored jobs keep running.
 *
 * The words are never changed. To pass such a word, quote it in the script of `sh -c`. */
#pragma once

#include "sched/shared/job/spec/spec.h"

#define COMMAND_MISTAKE_TEXT_MAX 400u

struct command_facts {
	bool is_plain_array; /* without columns; sched/shared/job/arrays checks a job that has them */
	bool has_lines;      /* each_line */
	bool has_image;      /* whose entry point may take any words */
	bool has_variables;    /* the job sets some */
	bool program_is_file;  /* the submitter has a file with the name of the first word */
	bool words_are_parsed; /* an operator among them was quoted on purpose, as in a job file */
};

enum command_mistake_kind {
	COMMAND_IS_RIGHT,
	COMMAND_IN_ONE_WORD,
	COMMAND_STARTS_WITH_ASSIGNMENT,
	COMMAND_NEEDS_PROFILE,
	COMMAND_IS_BUILTIN,
	COMMAND_HAS_OPERATOR,
	COMMAND_HAS_PARALLEL_LIST,
	COMMAND_HAS_PARALLEL_FILE,
	COMMAND_HAS_PLACEHOLDER,
	COMMAND_HAS_FOREIGN_INDEX,
};

struct command_mistake {
	enum command_mistake_kind kind;
	const char *word; /* borrowed */
};

struct command_mistake command_find_mistake(const char *const *words, uint32_t count,
					    const struct command_facts *facts);
/* The facts that a job's spec gives. */
struct command_facts command_facts_of(const struct job_spec *spec);
/* For an encoded command. Returns false for a mistake, with advice that names no option of the CLI. */
MUST_USE bool command_check(struct bytes command, const struct command_facts *facts,
			    char advice[COMMAND_MISTAKE_TEXT_MAX]);
/* The same for all commands of a job. */
MUST_USE bool command_check_job(const struct job_spec *spec, char advice[COMMAND_MISTAKE_TEXT_MAX]);

/* Whether an attribute's value has {line}, which nothing replaces. A variable with spaces may be code. */
bool attribute_has_line_placeholder(struct bytes value, bool is_variable);
/* Whether the indexes of an array are one number above 1, which was probably meant as a count. */
bool indexes_look_like_count(struct bytes indexes, uint32_t *index);
