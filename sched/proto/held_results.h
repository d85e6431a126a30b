/* The result files that a worker holds, and that would be lost with it.
 *
 *   RPC_NODE_RESULTS:   [release] -> held_results, from the worker: those not fetched yet
 *   RPC_WORKER_RESULTS: worker_admin_request -> held_results, from the director's job history,
 *                       which does not record fetches or sizes */
#pragma once

#include "core/base/limits.h"
#include "core/base/pack.h"

/* Attempts with unfetched results on one worker, for one owner and in all. The results of further
 * ones are refused. */
#define UNFETCHED_PER_OWNER_MAX RETAINED_OUTPUTS_MAX
#define UNFETCHED_MAX           (UNFETCHED_PER_OWNER_MAX + UNFETCHED_PER_OWNER_MAX / 5)

struct held_results {
	struct id worker;
	char name[NAME_MAX_LEN + 1];
	struct bytes jobs; /* borrowed: up to UNFETCHED_MAX ids, oldest first */
	uint64_t bytes;
	uint32_t running; /* attempts that have not ended, and may save more */
	bool is_moving;   /* see result_moves.h */
	struct bytes
		move_states; /* borrowed; while it is moving: an enum move_state for each job */
};

static inline size_t held_results_count(const struct held_results *results)
{
	return results->jobs.len / sizeof(struct id);
}

struct id held_results_job(const struct held_results *results, size_t index);
MUST_USE enum err held_results_encode(const struct held_results *results, struct buffer *out);
MUST_USE enum err held_results_decode(struct bytes body, struct held_results *out);

/* With `release`, the worker first stops protecting some of its results. Repeat it for the rest. */
MUST_USE enum err held_results_request_encode(bool release, struct buffer *out);
MUST_USE enum err held_results_request_decode(struct bytes body, bool *release);
