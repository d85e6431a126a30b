/* Jobs that must have ended before another begins, as `--after` and `--after-ok` name them.
 *
 * In a task: an array of text, each a job's id, or its beginning where a user says it; with `ok:` before it where that job
 * must have ended well. The director writes whole ids in their place, and takes out each that is fulfilled: so what stands in
 * a record is what the job still waits for.
 *
 * Nobody can wait in a circle, for only jobs that exist can be named, and what a job waits for never grows. Keep it so. */
#ifndef SCHED_JOB_DEPENDENCY_H
#define SCHED_JOB_DEPENDENCY_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

struct job_dependency {
	char job[ID_TEXT_LEN + 1];
	bool must_succeed; /* it must have ended well */
};

/* How many; `all` may be empty. */
uint32_t dependencies_count(struct bytes encoded);
struct job_dependency dependencies_at(struct bytes encoded, uint32_t i);
/* The bytes of the next whole array, 1..DEPENDENCIES_MAX of them, borrowed. */
struct bytes dependencies_decode(struct unpack *u);
/* Nothing for none. */
MUST_USE enum err dependencies_encode(const struct job_dependency *dependencies, uint32_t count,
				      struct buffer *out);

#endif
