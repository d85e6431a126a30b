/* What the two halves of reading a job file share; nobody else includes it.
 *
 *   job_file.c       sections, names, values
 *   job_file_make.c  what they come to */
#ifndef SCHED_JOB_JOB_FILE_INTERNAL_H
#define SCHED_JOB_JOB_FILE_INTERNAL_H

#include "core/config/ini.h"
#include "sched/job/dependency.h"
#include "sched/job/job_file.h"

enum section_kind { SECTION_NONE, SECTION_JOB, SECTION_PARAMETER, SECTION_STEP };

#define KEYS_MAX 40u

/* A step being read. Its command is made when all of it is known: `shell` may stand behind `run`. */
struct step_draft {
	struct job_step step;
	struct buffer run; /* as written, lines apart */
	struct buffer command, constraints;
	uint32_t run_line;
	bool shell, has_retries, has_backoff;
};

struct job_file_parser {
	const struct job_file_options *options;
	struct job_file *out;
	char *error;
	struct ini_entry ini;
	enum section_kind section;
	uint32_t job_line;            /* of [job]; 0: not yet */
	uint32_t key_lines[KEYS_MAX]; /* lines of this section's keys */
	uint32_t error_line;          /* of which one `take` is told; 0: the section's */
	struct step_draft *drafts;    /* [0] is the job's own command */
	uint32_t draft_count;
	struct parameter *parameter;
	const char **env;
	uint32_t env_count;
	struct job_dependency dependencies[DEPENDENCIES_MAX];
	uint32_t dependency_count;
	struct buffer constraints;
	struct buffer value; /* the one being read, with parameters in place, and a NUL */
};

/* The sentence, with file and line before it; ERR_USAGE always. */
enum err job_file_error(struct job_file_parser *parser, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* One more `NAME=value`. */
enum err job_file_add_env(struct job_file_parser *parser, const char *value);
/* All is read: the task is made of it, and checked. */
enum err job_file_build(struct job_file_parser *parser);

#endif
