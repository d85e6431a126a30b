/* What the two halves of reading a job file share; nobody else includes it.
 *
 *   job_file.c       sections, names, values
 *   job_file_make.c  what they come to */
#ifndef SCHED_JOB_JOB_FILE_INTERNAL_H
#define SCHED_JOB_JOB_FILE_INTERNAL_H

#include "core/config/ini.h"
#include "sched/job/dependency.h"
#include "sched/job/job_file.h"

enum part { PART_NONE, PART_JOB, PART_PARAMETER, PART_STEP };

#define KEYS_MAX 40u

/* A step being read. Its command is made when all of it is known: `shell` may stand behind `run`. */
struct draft {
	struct step step;
	struct buffer run; /* as written, lines apart */
	struct buffer command, on;
	uint32_t run_line;
	bool shell, has_retries, has_backoff;
};

struct reading {
	const struct job_reading *how;
	struct job_file *out;
	char *why;
	struct ini_entry ini;
	enum part part;
	uint32_t job_line;        /* of [job]; 0: not yet */
	uint32_t given[KEYS_MAX]; /* lines of this section's keys */
	uint32_t at;              /* of which one `take` is told; 0: the section's */
	struct draft *draft;      /* [0] is the job's own command */
	uint32_t drafts;
	struct parameter *parameter;
	const char **env;
	uint32_t env_count;
	struct after after[AFTER_MAX];
	uint32_t afters;
	struct buffer on;
	struct buffer value; /* the one being read, with parameters in place, and a NUL */
};

/* The sentence, with file and line before it; ERR_USAGE always. */
enum err reading_refuse(struct reading *r, const char *format, ...)
	__attribute__((format(printf, 2, 3)));
/* One more `NAME=value`. */
enum err reading_env(struct reading *r, const char *v);
/* All is read: the task is made of it, and checked. */
enum err reading_make(struct reading *r);

#endif
