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
	STEP_PENDING, /* nothing became of it yet */
	STEP_SUCCEEDED,
	STEP_FAILED,
	STEP_SKIPPED, /* a person passed it over */
	STEP_STATE_COUNT,
};

struct step_result {
	enum step_state state;
	struct id worker; /* of its last attempt; none: it had none */
	uint32_t attempt;
	int32_t exit_code;
	uint64_t started_us; /* by the worker's wall clock */
	uint64_t ended_us;
	uint64_t out_size;
	uint64_t err_size;
};

#define STEP_RESULTS_SIZE_MAX (STEPS_MAX * 80u) /* bytes of all */

const char *step_state_name(enum step_state state);
struct step_result step_results_at(struct bytes encoded, uint32_t step);
/* `all` with this one changed, in `out`, which may be where `all` lies. */
struct bytes step_results_set(struct bytes encoded, uint32_t step, const struct step_result *result,
			      struct buffer *out);
/* Only what was skipped is still known. */
struct bytes step_results_reset(struct bytes encoded, struct buffer *out);
/* The bytes of the next element of a record, checked whole; borrowed. */
struct bytes step_results_decode(struct unpack *u);

#endif
