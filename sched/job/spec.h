/* What a user asked for: one command, or steps in order; where, when and within which limits. And its bytes.
 *
 * Packed: ten fields that every version knows, in order, and behind them, only where something of it is set, `more`: a tag
 * and its value, again and again, tags rising. What stands there changes what a job means, so nobody may skip it: a tag that
 * is not known is refused; and a task with `more` has its command there too, where an older program does not find it and
 * refuses the whole. */
#ifndef SCHED_JOB_SPEC_H
#define SCHED_JOB_SPEC_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "sched/job/array.h"
#include "sched/proto/exec_options.h"
#include "sched/proto/worker_protocol.h"

/* One step. Bytes borrow. */
struct job_step {
	char name[NAME_MAX_LEN + 1]; /* "": the only one */
	struct bytes command;        /* msgpack array of text: argv */
	uint64_t timeout_ms;         /* of one try; 0: none */
	uint32_t retries;            /* tries after the first that failed */
	uint32_t backoff_ms;         /* before the first of them; doubled each time */
	bool pause_before;           /* not before a person resumes the job */
	bool with_previous;          /* begins together with the step before it */
	struct bytes
		constraints; /* msgpack array of text, `label=value`: on another worker; empty: the job's */
};

struct job_spec {
	struct bytes command; /* msgpack array of text: argv; empty: there are steps */
	struct bytes steps;   /* as job_steps_encode made it; empty: there is a command */
	struct bytes env;     /* msgpack array of text: NAME=value */
	char name[NAME_MAX_LEN + 1];
	char user[NAME_MAX_LEN + 1]; /* "": the worker's own choice */
	char directory[256];         /* "": a fresh one */
	uint64_t timeout_ms;         /* of an attempt; 0: none */
	enum on_lost on_lost;
	uint32_t priority; /* higher first, at most JOB_PRIORITY_MAX */
	uint32_t kill_after_ms;
	uint64_t max_output;
	/* more */
	char group[NAME_MAX_LEN + 1];     /* of workers; "": any worker */
	struct bytes constraints;         /* msgpack array of text, `label=value`: all must hold */
	char affinity[NAME_MAX_LEN + 1];  /* jobs of one key go to one worker, while they can */
	uint64_t not_before_us;           /* wall clock; 0: at once */
	bool keep;                        /* is not archived by itself */
	bool noop;                        /* no process: to measure all else */
	struct exec_options exec_options; /* its secrets are never shown */
	char service[NAME_MAX_LEN + 1];   /* which it was made from */
	struct bytes dependencies;        /* jobs that must have ended: sched/job/dependency.h */
	struct job_array array;
};

/* Appends the task's fields to an array that has room for job_spec_field_count() more. */
void job_spec_encode(struct pack *p, const struct job_spec *spec);
uint32_t job_spec_field_count(const struct job_spec *spec);
/* Reads them out of the `fields` that are left of an array, all of them. Bytes borrow. ERR_VERSION: more than is known. */
void job_spec_decode(struct unpack *u, uint32_t field_count, struct job_spec *spec);
/* Whether only programs of this version or later can read it. */
bool job_spec_has_extensions(const struct job_spec *spec);
/* What a worker must be able to hold it to: a set of sched/proto/exec_options.h. */
uint32_t job_spec_required_capabilities(const struct job_spec *spec);
/* A sentence when it makes no sense, NULL when it is fine. */
const char *job_spec_validate(const struct job_spec *spec);

uint32_t job_spec_step_count(const struct job_spec *spec); /* at least 1 */
/* Step `i` below job_spec_step_count(); borrows from the task. */
struct job_step job_spec_step(const struct job_spec *spec, uint32_t i);
/* The first step behind `i` that does not begin beside the one before it; how many there are, when there is none. */
uint32_t job_spec_block_end(const struct job_spec *spec, uint32_t i);
/* Some begin beside others. */
bool job_spec_has_parallel_steps(const struct job_spec *spec);
/* A task's `steps`: 1..STEPS_MAX. */
MUST_USE enum err job_steps_encode(const struct job_step *steps, uint32_t count,
				   struct buffer *out);

/* argv, env or labels: `count` texts as one msgpack array. */
MUST_USE enum err string_array_encode(const char *const *strings, uint32_t count,
				      struct buffer *out);
/* The bytes of one whole array of text with at least `least` elements, borrowed. */
struct bytes string_array_decode(struct unpack *u, uint32_t min_count);

#endif
