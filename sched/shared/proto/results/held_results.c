/* Codecs of RPC_NODE_RESULTS and RPC_WORKER_RESULTS. */
#include "sched/shared/proto/results/held_results.h"

#include <string.h>

#include "core/base/codec.h"
#include "sched/shared/proto/results/result_moves.h"

struct id held_results_job(const struct held_results *results, size_t index)
{
	struct id job;

	memcpy(&job, results->jobs.data + index * sizeof(job), sizeof(job));
	return job;
}

uint32_t held_results_state(const struct held_results *results, size_t index)
{
	return index < results->move_states.len ? results->move_states.data[index] : MOVE_NOT_BEGUN;
}

bool held_results_are_pending(const struct held_results *results)
{
	const struct bytes states = results->move_states;

	return states.len > 0 && memchr(states.data, MOVE_PENDING, states.len);
}

bool held_results_have_inputs(const struct held_results *results)
{
	for (size_t i = 0; i < held_results_count(results); i++)
		if (id_is_none(held_results_job(results, i)) ||
		    held_results_state(results, i) == MOVE_SOLE_INPUT)
			return true;
	return false;
}

bool held_results_have_stored_files(const struct held_results *results)
{
	for (size_t i = 0; i < held_results_count(results); i++)
		if (held_results_state(results, i) == MOVE_NO_SCHEDULER)
			return true;
	return held_results_have_inputs(results);
}

static bool is_moving(const void *message)
{
	return ((const struct held_results *)message)->is_moving;
}

CODEC(held_results,
      FIELD_ID(worker),
      FIELD_STR(name),
      FIELD_BIN(jobs, FRAME_MAX),
      FIELD_U64(bytes),
      FIELD_U32(running),
      FIELDS_IF(is_moving, FIELD_BOOL(is_moving), FIELD_BIN(move_states, HELD_RESULTS_MAX)),
      FIELDS_IF_SET(FIELD_ENUM(leave, LEAVE_STATE_COUNT)),
      FIELDS_IF_SET(FIELD_BOOL(runs_hooks)),
      FIELDS_IF_SET(FIELD_U32(unlisted)),
      FIELDS_IF_SET(FIELD_BIN(unused, FRAME_MAX)),
      FIELDS_IF_SET(FIELD_STR(definitions)),
      FIELDS_IF_SET(FIELD_U32(uncopied.count), FIELD_ID(uncopied.job), FIELD_U32(uncopied.state)));

CODEC(held_results_request,
      FIELD_BOOL(release),
      FIELDS_IF_SET(FIELD_BOOL(retry), FIELD_BOOL(of_leave)),
      FIELDS_IF_SET(FIELD_BOOL(with_output)));
