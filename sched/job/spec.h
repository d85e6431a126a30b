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
struct step {
	char name[NAME_MAX_LEN + 1]; /* "": the only one */
	struct bytes command;        /* msgpack array of text: argv */
	uint64_t timeout_ms;         /* of one try; 0: none */
	uint32_t retries;            /* tries after the first that failed */
	uint32_t backoff_ms;         /* before the first of them; doubled each time */
	bool pause;                  /* not before a person resumes the job */
	bool beside;                 /* begins together with the step before it */
	struct bytes
		on; /* msgpack array of text, `label=value`: on another worker; empty: the job's */
};

struct task {
	struct bytes command; /* msgpack array of text: argv; empty: there are steps */
	struct bytes steps;   /* as steps_put made it; empty: there is a command */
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
	char group[NAME_MAX_LEN + 1];    /* of workers; "": any worker */
	struct bytes on;                 /* msgpack array of text, `label=value`: all must hold */
	char affinity[NAME_MAX_LEN + 1]; /* jobs of one key go to one worker, while they can */
	uint64_t not_before_us;          /* wall clock; 0: at once */
	bool keep;                       /* is not archived by itself */
	bool noop;                       /* no process: to measure all else */
	struct terms terms;              /* its secrets are never shown */
	char service[NAME_MAX_LEN + 1];  /* which it was made from */
	struct bytes after;              /* jobs that must have ended: sched/job/dependency.h */
	struct array array;
};

/* Appends the task's fields to an array that has room for task_fields() more. */
void task_put(struct pack *p, const struct task *t);
uint32_t task_fields(const struct task *t);
/* Reads them out of the `fields` that are left of an array, all of them. Bytes borrow. ERR_VERSION: more than is known. */
void task_get(struct unpack *u, uint32_t fields, struct task *t);
/* Whether only programs of this version or later can read it. */
bool task_is_new(const struct task *t);
/* What a worker must be able to hold it to: a set of sched/proto/exec_options.h. */
uint32_t task_needs(const struct task *t);
/* A sentence when it makes no sense, NULL when it is fine. */
const char *task_check(const struct task *t);

uint32_t task_steps(const struct task *t); /* at least 1 */
/* Step `i` below task_steps(); borrows from the task. */
struct step task_step(const struct task *t, uint32_t i);
/* The first step behind `i` that does not begin beside the one before it; how many there are, when there is none. */
uint32_t task_block_end(const struct task *t, uint32_t i);
/* Some begin beside others. */
bool task_is_wide(const struct task *t);
/* A task's `steps`: 1..STEPS_MAX. */
MUST_USE enum err steps_put(const struct step *step, uint32_t count, struct buffer *out);

/* argv, env or labels: `count` texts as one msgpack array. */
MUST_USE enum err texts_put(const char *const *text, uint32_t count, struct buffer *out);
/* The bytes of one whole array of text with at least `least` elements, borrowed. */
struct bytes texts_get(struct unpack *u, uint32_t least);

#endif
