/* The attempts whose output a job's readers need a worker for, or its copy. */
#pragma once

#include "sched/shared/job/records/result_sources.h"

/* The last attempt of each step that has ended, with ATTEMPT_OUTPUT, unless the record has all that it
 * printed. Returns their number. An array itself has none. */
uint32_t output_sources_list(const struct job *job, struct result_source out[STEPS_MAX]);
bool output_sources_include(const struct job *job, struct attempt attempt, struct id worker);
