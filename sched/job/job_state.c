/* The transition table of job states. */
#include "sched/job/job_state.h"

#include <stdint.h>

#include "core/base/must.h"

#define TO(state) (1u << (state))

_Static_assert(JOB_STATE_COUNT <= 32, "a set of states must fit in uint32_t");

static const struct {
	const char *name;
	uint32_t successors;
} states[JOB_STATE_COUNT] = {
	[JOB_NONE] = {"none", 0},
	[JOB_PENDING] = {"pending", TO(JOB_SCHEDULED) | TO(JOB_QUEUED) | TO(JOB_STOPPED) |
					    TO(JOB_EXECUTED) | TO(JOB_CANCELLED)},
	[JOB_SCHEDULED] = {"scheduled",
			   TO(JOB_QUEUED) | TO(JOB_STOPPED) | TO(JOB_EXECUTED) | TO(JOB_CANCELLED)},
	[JOB_QUEUED] = {"queued", TO(JOB_SCHEDULED) | TO(JOB_EXECUTING) | TO(JOB_STOPPED) |
					  TO(JOB_FAILING) | TO(JOB_FAILED) | TO(JOB_EXECUTED) |
					  TO(JOB_CANCELLED)},
	[JOB_EXECUTING] = {"executing", TO(JOB_SCHEDULED) | TO(JOB_QUEUED) | TO(JOB_STOPPING) |
						TO(JOB_STOPPED) | TO(JOB_FAILING) | TO(JOB_FAILED) |
						TO(JOB_ABORTING) | TO(JOB_EXECUTED) |
						TO(JOB_CANCELLING)},
	[JOB_STOPPING] = {"stopping", TO(JOB_EXECUTING) | TO(JOB_STOPPED) | TO(JOB_FAILING) |
					      TO(JOB_FAILED) | TO(JOB_ABORTING) | TO(JOB_EXECUTED) |
					      TO(JOB_CANCELLING)},
	[JOB_STOPPED] = {"stopped", TO(JOB_PENDING) | TO(JOB_SCHEDULED) | TO(JOB_QUEUED) |
					    TO(JOB_FAILING) | TO(JOB_FAILED) | TO(JOB_EXECUTED) |
					    TO(JOB_CANCELLED)},
	[JOB_FAILING] = {"failing",
			 TO(JOB_QUEUED) | TO(JOB_FAILED) | TO(JOB_ABORTING) | TO(JOB_CANCELLING)},
	[JOB_FAILED] = {"failed", TO(JOB_QUEUED) | TO(JOB_EXECUTED) | TO(JOB_DONE)},
	[JOB_ABORTING] = {"aborting", TO(JOB_ABORTED) | TO(JOB_EXECUTED) | TO(JOB_CANCELLING)},
	[JOB_ABORTED] = {"aborted", TO(JOB_QUEUED) | TO(JOB_EXECUTED) | TO(JOB_DONE)},
	[JOB_EXECUTED] = {"executed", TO(JOB_DONE) | TO(JOB_CANCELLED)},
	[JOB_DONE] = {"done", 0},
	[JOB_CANCELLING] = {"cancelling", TO(JOB_CANCELLED)},
	[JOB_CANCELLED] = {"cancelled", TO(JOB_DONE)},
};

#define ENDED_STATES                                                                               \
	(TO(JOB_FAILED) | TO(JOB_ABORTED) | TO(JOB_EXECUTED) | TO(JOB_DONE) | TO(JOB_CANCELLED))
#define ASSIGNED_STATES                                                                            \
	(TO(JOB_EXECUTING) | TO(JOB_STOPPING) | TO(JOB_FAILING) | TO(JOB_ABORTING) |               \
	 TO(JOB_CANCELLING))

const char *job_state_name(enum job_state state)
{
	must(state < JOB_STATE_COUNT);
	return states[state].name;
}

bool job_can_transition(enum job_state from, enum job_state to)
{
	must(from < JOB_STATE_COUNT);
	must(to < JOB_STATE_COUNT);
	return (states[from].successors & TO(to)) != 0;
}

bool job_state_is_ended(enum job_state state)
{
	must(state < JOB_STATE_COUNT);
	return (ENDED_STATES & TO(state)) != 0;
}

bool job_state_is_assigned(enum job_state state)
{
	must(state < JOB_STATE_COUNT);
	return (ASSIGNED_STATES & TO(state)) != 0;
}
