/* What became of a job's steps, as its record keeps it: where each ran last, and how that ended.
 *
 * Packed: an array with one element for each step up to the last that anything is known of; an empty one where nothing
 * is. A job of one step has none of it: its result says all. */
#ifndef SCHED_JOB_STEP_RESULTS_H
#define SCHED_JOB_STEP_RESULTS_H

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

enum step_state {
	STEP_WAITS, /* nothing became of it yet */
	STEP_GOOD,
	STEP_FAILED,
	STEP_SKIPPED, /* a person passed it over */
	STEP_STATES,
};

struct stepped {
	enum step_state state;
	struct id worker; /* of its last attempt; none: it had none */
	uint32_t number;
	int32_t code;
	uint64_t began_us; /* by the worker's wall clock */
	uint64_t ended_us;
	uint64_t out_size;
	uint64_t err_size;
};

#define STEPPED_MAX (STEPS_MAX * 80u) /* bytes of all */

const char *step_state_name(enum step_state state);
struct stepped stepped_get(struct bytes all, uint32_t step);
/* `all` with this one changed, in `out`, which may be where `all` lies. */
struct bytes stepped_set(struct bytes all, uint32_t step, const struct stepped *one,
			 struct buffer *out);
/* Only what was skipped is still known. */
struct bytes stepped_anew(struct bytes all, struct buffer *out);
/* The bytes of the next element of a record, checked whole; borrowed. */
struct bytes stepped_take(struct unpack *u);

#endif
