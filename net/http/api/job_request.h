/* Turns the JSON description of a job into a submit request. */
#pragma once

#include "net/http/api/call.h"
#include "sched/shared/job/arrays/input_table.h"
#include "sched/shared/job/spec/spec.h"

#define FIELD_COMMAND(...)                                                                         \
	FIELD("command", STRING, __VA_ARGS__, .list = true, .min_items = 1,                        \
	      .max_items = JOB_ARGUMENTS_MAX)
#define FIELD_CONSTRAINTS(...)                                                                     \
	FIELD("constraints", STRING, __VA_ARGS__, .list = true, .max_items = ARGV_MAX, .pair = true)
#define FIELD_PARAMETERS                                                                           \
	FIELD("parameters", SCALAR_MAP, "Values for the job file's parameters",                    \
	      .max_items = PARAMETERS_MAX)
#define FIELD_START_AT FIELD("start_at", TIME, "The earliest start")

extern const struct api_schema job_request_schema;

/* What a request yields besides the job. Starts zeroed. */
struct job_extras {
	struct buffer line_text;
	struct input_table table;
	struct lines_part lines; /* to store before the job; borrows from one of those */
	json_t *warnings;        /* an array of strings */
};

void job_extras_fini(struct job_extras *extras);

/* Encode `call->input` as the call's arguments, and release it. A job file's own key replaces a `key` that
 * `is_generated`. Responds with an error if the job is invalid. */
bool job_request_build(struct api_call *call, const char *key, bool is_generated,
		       struct job_extras *extras);
/* Responds with an error about `field`, or adds to `warnings`, if the job would not get some of its
 * variables. */
bool job_request_check_variables(struct api_call *call, const struct job_spec *spec,
				 const char *field, json_t *warnings);
