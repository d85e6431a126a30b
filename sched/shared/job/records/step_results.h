/* Per-step results in a job's record: where each step last ran and how it ended.
 *
 * They are encoded as an array that runs up to the last step with a result; a pending step is an
 * empty array. A job with one step uses the job's own result instead. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"
#include "sched/shared/proto/results/output_gaps.h"

enum step_state {
	STEP_PENDING,
	STEP_SUCCEEDED,
	STEP_FAILED,
	STEP_SKIPPED, /* by an operator */
	STEP_STATE_COUNT,
};

struct step_result {
	enum step_state state;
	struct id worker; /* id_none if the step never ran */
	uint32_t attempt;
	int32_t exit_code;
	uint64_t started_us; /* by the worker's wall clock */
	uint64_t ended_us;
	uint64_t out_size;
	uint64_t err_size;
	/* The job's highest attempt number when this result was recorded: higher ones ran later,
	 * whatever the clock says. 0 unless the step is parallel and the job has result files. */
	uint32_t last_attempt;
	bool saved_nothing; /* the job has result files, but this attempt ended before it saved them */
	struct output_gaps gaps; /* borrows from the encoded results */
	bool has_missed_path; /* a required one; its worker may have cached its private workdir */
	bool archive_is_cache; /* its worker does not keep it for the owner: it is empty or released */
};

/* Encoded bytes. The first is without the bitmaps of the gaps, which job_spec_size() includes. */
#define STEP_RESULTS_BASE_SIZE_MAX (STEPS_MAX * 88u)
#define STEP_RESULTS_SIZE_MAX      (STEP_RESULTS_BASE_SIZE_MAX + STEPS_MAX * PATTERN_SET_SIZE_MAX)

const char *step_state_name(enum step_state state);
/* A step without a result is STEP_PENDING. */
struct step_result step_results_at(struct bytes encoded, uint32_t step);
/* Returns their number. The steps beyond it are pending, and left unchanged in `out`. */
uint32_t step_results_list(struct bytes encoded, struct step_result out[STEPS_MAX]);
/* Replace the contents of `out`, and return them. The results may borrow from `out`. */
struct bytes step_results_encode(const struct step_result *results, uint32_t n, struct buffer *out);
/* Copy the results into `out` with one replaced. `encoded` may point into `out`. */
struct bytes step_results_set(struct bytes encoded, uint32_t step, const struct step_result *result,
			      struct buffer *out);
/* Likewise, resetting every step that was not skipped to pending. */
struct bytes step_results_reset(struct bytes encoded, struct buffer *out);
/* Validate and consume encoded results. Returns their bytes, borrowed. */
struct bytes step_results_decode(struct unpack *u);
