/* The job spec: a command or a sequence of steps, with placement, timing and limits.
 *
 * It is encoded as ten base fields, followed by an array of extensions if any is set: pairs of tag
 * and value, in ascending tag order. Extensions change what a job means, so a reader must not skip
 * them. Unknown tags are rejected. A spec with extensions also moves its command among them. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "sched/shared/job/arrays/array.h"
#include "sched/shared/job/arrays/lines.h"
#include "sched/shared/job/spec/job_stdin.h"
#include "sched/shared/job/spec/layouts.h"
#include "sched/shared/job/spec/mail.h"
#include "sched/shared/proto/exec/exec_options.h"
#include "sched/shared/proto/messages/worker_protocol.h"

#define JOB_KIND_MAX 32u
/* What the director adds to the environment of a task; see sched/shared/job/launch.h. */
#define LAUNCH_VARIABLES_MAX 24u
/* Of `env` and `inherited_env` together. */
#define HERE_VARIABLES_MAX (ARGV_MAX - LAUNCH_VARIABLES_MAX)
#define ERROR_TOO_MANY_VARIABLES_HERE                                                              \
	"a job with --here has at most 1,000 variables, including its columns; unset some"

/* The byte fields of a step and of a spec are borrowed. */
struct job_step {
	char name[NAME_MAX_LEN + 1]; /* empty for a job with a single command */
	struct bytes command;        /* encoded argv */
	uint64_t timeout_ms;         /* per try; 0 for none */
	uint32_t retries;            /* extra tries after a failure */
	uint32_t backoff_ms;         /* delay before the first retry; doubles each time */
	bool pause_before;           /* stop the job until an operator resumes it */
	bool with_previous;          /* `beside`: run in parallel with the previous step */
	/* Encoded array of `label=value`. If not empty, the step is placed on its own. */
	struct bytes constraints;
};

struct job_spec {
	struct bytes command; /* encoded argv; empty if there are steps */
	struct bytes steps;   /* from job_steps_encode; empty if there is a command */
	struct bytes env;     /* encoded array of NAME=value */
	char name[NAME_MAX_LEN + 1];
	char user[NAME_MAX_LEN + 1]; /* empty for the worker's default */
	char directory[256];         /* empty for a new directory */
	uint64_t timeout_ms;         /* per attempt; 0 for none */
	enum on_lost on_lost;
	uint32_t priority; /* higher first, at most JOB_PRIORITY_MAX */
	uint32_t kill_after_ms;
	uint64_t max_output;

	/* Extensions. Each has a row in attribute_table.c. */
	char group[NAME_MAX_LEN + 1];    /* worker group; empty for any worker */
	struct bytes constraints;        /* encoded array of `label=value`; all must match */
	char affinity[NAME_MAX_LEN + 1]; /* jobs with the same key prefer the same worker */
	uint64_t not_before_us;          /* wall clock; 0 for no delay */
	bool keep;                       /* do not archive automatically */
	char terminal[ID_TEXT_LEN + 1]; /* the id of its session; "" unless it runs on a terminal */
	struct job_stdin input;
	bool noop;                        /* start no process; for measuring overhead */
	struct exec_options exec_options; /* includes secrets, which must never be shown */
	char service[NAME_MAX_LEN + 1];   /* the service that this job is a run of */
	struct bytes dependencies;        /* see sched/shared/job/spec/dependency.h */
	struct job_array array;
	char resources[RESOURCE_REQUEST_SIZE]; /* named resources, such as "gpu=2" */
	struct job_lines lines;                /* for the elements of an array */
	struct bytes columns;   /* encoded array of names; see sched/shared/job/arrays/columns.h */
	struct bytes row_files; /* encoded; see sched/shared/job/arrays/row_files.h */
	uint32_t nodes, tasks_per_node; /* see sched/shared/job/gang.h; 0 means 1 */
	struct job_layouts layouts;
	uint32_t warn_signal;    /* a position in signal_names */
	uint32_t warn_before_ms; /* when to send it, before the timeout; 0 for never */
	bool exclusive;          /* no other job runs on its worker */
	bool preemptible;
	bool is_exec;       /* read it with job_spec_is_exec() */
	bool is_admin_exec; /* set by the director; see sched/director/placement/admin_exec.h */
	bool overlay;       /* see sched/worker/image/upload_overlay.h */
	bool hold;          /* submit it in the state `stopped` */
	uint32_t reserved_cpu_percent; /* reserved, but not enforced */
	char stdout_path[256],
		stderr_path[256];    /* see sched/shared/job/launch.h; empty to keep logs */
	char kind[JOB_KIND_MAX + 1]; /* such as `deployment`; may be empty */
	bool replicate;              /* see sched/shared/job/records/result_copy.h */
	uint32_t max_failures;       /* of an array; 0 for no limit */
	uint32_t optional_downloads; /* see job_files_required() */
	/* See sched/shared/job/checkpoint.h. */
	char checkpoint[CHECKPOINT_PATH_MAX + 1];
	char calendar[NAME_MAX_LEN + 1]; /* the entry that this job is a run of */
	char check[JOB_CHECK_MAX + 1];   /* see sched/shared/proto/exec/check_rule.h */
	char mail_type[MAIL_TYPE_MAX + 1];
	char mail_user[MAIL_USER_MAX + 1]; /* shown only to the owner and admins */
	bool always;                       /* see sched/shared/job/always.h */
	uint32_t lease_ms; /* see sched/shared/proto/messages/own_lease.h; 0 for the worker's */
	/* With exec_options.here: the submitter's variables, which yield to `env`. Never shown. */
	struct bytes inherited_env;
};

/* Append job_spec_field_count() elements to an array that the caller has started. */
void job_spec_encode(struct pack *p, const struct job_spec *spec);
uint32_t job_spec_field_count(const struct job_spec *spec);
/* Decode the remaining `field_count` elements of an array. `spec` borrows from the input. Unknown
 * fields or tags fail with ERR_VERSION. */
void job_spec_decode(struct unpack *u, uint32_t field_count, struct job_spec *spec);
bool job_spec_has_extensions(const struct job_spec *spec);
/* Whether a process of the job can run beside another of its steps, tasks or elements. */
bool job_spec_is_parallel(const struct job_spec *spec);
/* The level that the spec needs, or 0 if every director has that level. */
uint32_t job_spec_schema_version(const struct job_spec *spec);
/* In the job or in a step. */
bool job_spec_has_certified_constraint(const struct job_spec *spec);
/* The bytes of the lists in the spec, which are nearly all of a large one. */
size_t job_spec_size(const struct job_spec *spec);
/* Attach a list of lines. Unless the job already has indexes, it gets one for each line. */
void job_spec_set_lines(struct job_spec *spec, struct job_lines lines);
/* The line of an array element, borrowed; empty if it has none. */
struct bytes job_spec_line(const struct job_spec *spec);
/* The EXEC_CAP_* bits that a worker needs to run the job. */
uint32_t job_spec_required_capabilities(const struct job_spec *spec);
/* The CPU that the job reserves, with or without a limit. */
uint32_t job_spec_cpu_percent(const struct job_spec *spec);
/* Returns NULL if the spec is valid, otherwise an error message. */
const char *job_spec_validate(const struct job_spec *spec);
/* The same for the attributes that `--here` rules out. */
const char *job_spec_check_here(const struct job_spec *spec);

/* Whether the job is one worker's part of `witan exec`. It preempts nothing, may run on a worker
 * that is kept for GPU jobs, and its result says nothing about the worker's health. */
bool job_spec_is_exec(const struct job_spec *spec);

uint32_t job_spec_task_count(const struct job_spec *spec); /* at least 1 */
/* True if it has several tasks. Each of them then counts as a step. */
bool job_spec_is_gang(const struct job_spec *spec);
/* When step `i` gets the signal of `warn_before`, or 0 if its timeout is not longer than that. */
uint64_t job_spec_warn_after_ms(const struct job_spec *spec, uint32_t i);
uint32_t job_spec_warned_step_count(const struct job_spec *spec);
uint32_t job_spec_step_count(const struct job_spec *spec); /* at least 1 */
/* Requires i < job_spec_step_count(). The result borrows from the spec. */
struct job_step job_spec_step(const struct job_spec *spec, uint32_t i);
/* The first step after `i` without `with_previous`, or the step count if there is none. */
uint32_t job_spec_block_end(const struct job_spec *spec, uint32_t i);
/* The sum of the timeouts of step `i` and of the steps and retries that follow it in the same slot,
 * or 0 if one of them has none. */
uint64_t job_spec_slot_time_ms(const struct job_spec *spec, uint32_t i);
/* Encode 1 to STEPS_MAX steps for job_spec.steps. */
MUST_USE enum err job_steps_encode(const struct job_step *steps, uint32_t count,
				   struct buffer *out);

#define ERROR_JOB_TOO_LARGE                                                                        \
	"the job is larger than the limit of 768 KiB for its arguments, environment and "          \
	"dependencies together"

/* Encode an argv. Returns NULL, or a message that names the limit that it exceeds. */
const char *job_command_encode(const char *const *argv, uint32_t count, struct buffer *out);
/* Encode an environment, a constraint list or a short argv. Fails with ERR_TOO_BIG above ARGV_MAX. */
MUST_USE enum err string_array_encode(const char *const *strings, uint32_t count,
				      struct buffer *out);
/* Validate and consume an array of strings. Returns its bytes, borrowed. */
struct bytes string_array_decode(struct unpack *u, uint32_t min_count);
