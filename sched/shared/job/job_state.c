/* The transition table of job states. */
#include "sched/shared/job/job_state.h"

#include "core/base/must.h"
#include "core/base/state_table.h"

static_assert(JOB_STATE_COUNT <= 32, "a set of states must fit in an unsigned");

static const char *const names[JOB_STATE_COUNT] = {
	[JOB_NONE] = "none",         [JOB_PENDING] = "pending",       [JOB_SCHEDULED] = "scheduled",
	[JOB_QUEUED] = "queued",     [JOB_EXECUTING] = "executing",   [JOB_STOPPING] = "stopping",
	[JOB_STOPPED] = "stopped",   [JOB_FAILING] = "failing",       [JOB_FAILED] = "failed",
	[JOB_ABORTING] = "aborting", [JOB_ABORTED] = "aborted",       [JOB_EXECUTED] = "executed",
	[JOB_DONE] = "done",         [JOB_CANCELLING] = "cancelling", [JOB_CANCELLED] = "cancelled",
};

static const unsigned allowed_next[JOB_STATE_COUNT] = {
	[JOB_NONE] = 0,
	[JOB_PENDING] = STATE(JOB_SCHEDULED) | STATE(JOB_QUEUED) | STATE(JOB_STOPPED) |
			STATE(JOB_EXECUTED) | STATE(JOB_CANCELLED),
	[JOB_SCHEDULED] =
		STATE(JOB_QUEUED) | STATE(JOB_STOPPED) | STATE(JOB_EXECUTED) | STATE(JOB_CANCELLED),
	[JOB_QUEUED] = STATE(JOB_SCHEDULED) | STATE(JOB_EXECUTING) | STATE(JOB_STOPPED) |
		       STATE(JOB_FAILING) | STATE(JOB_FAILED) | STATE(JOB_EXECUTED) |
		       STATE(JOB_CANCELLED),
	[JOB_EXECUTING] = STATE(JOB_SCHEDULED) | STATE(JOB_QUEUED) | STATE(JOB_STOPPING) |
			  STATE(JOB_STOPPED) | STATE(JOB_FAILING) | STATE(JOB_FAILED) |
			  STATE(JOB_ABORTING) | STATE(JOB_EXECUTED) | STATE(JOB_CANCELLING),
	[JOB_STOPPING] = STATE(JOB_EXECUTING) | STATE(JOB_STOPPED) | STATE(JOB_FAILING) |
			 STATE(JOB_FAILED) | STATE(JOB_ABORTING) | STATE(JOB_EXECUTED) |
			 STATE(JOB_CANCELLING),
	[JOB_STOPPED] = STATE(JOB_PENDING) | STATE(JOB_SCHEDULED) | STATE(JOB_QUEUED) |
			STATE(JOB_FAILING) | STATE(JOB_FAILED) | STATE(JOB_EXECUTED) |
			STATE(JOB_CANCELLED),
	[JOB_FAILING] =
		STATE(JOB_QUEUED) | STATE(JOB_FAILED) | STATE(JOB_ABORTING) | STATE(JOB_CANCELLING),
	[JOB_FAILED] = STATE(JOB_QUEUED) | STATE(JOB_EXECUTED) | STATE(JOB_DONE),
	[JOB_ABORTING] = STATE(JOB_ABORTED) | STATE(JOB_EXECUTED) | STATE(JOB_CANCELLING),
	[JOB_ABORTED] = STATE(JOB_QUEUED) | STATE(JOB_EXECUTED) | STATE(JOB_DONE),
	[JOB_EXECUTED] = STATE(JOB_DONE) | STATE(JOB_CANCELLED),
	[JOB_DONE] = 0,
	[JOB_CANCELLING] = STATE(JOB_CANCELLED),
	[JOB_CANCELLED] = STATE(JOB_DONE),
};

#define ENDED_STATES                                                                               \
	(STATE(JOB_FAILED) | STATE(JOB_ABORTED) | STATE(JOB_EXECUTED) | STATE(JOB_DONE) |          \
	 STATE(JOB_CANCELLED))
#define ASSIGNED_STATES                                                                            \
	(STATE(JOB_EXECUTING) | STATE(JOB_STOPPING) | STATE(JOB_FAILING) | STATE(JOB_ABORTING) |   \
	 STATE(JOB_CANCELLING))

const char *job_state_name(enum job_state state)
{
	must(state < JOB_STATE_COUNT);
	return names[state];
}

bool job_can_transition(enum job_state from, enum job_state to)
{
	must(from < JOB_STATE_COUNT);
	must(to < JOB_STATE_COUNT);
	return allows_move(allowed_next, from, to);
}

bool job_state_is_ended(enum job_state state)
{
	must(state < JOB_STATE_COUNT);
	return (ENDED_STATES & STATE(state)) != 0;
}

bool job_state_is_assigned(enum job_state state)
{
	must(state < JOB_STATE_COUNT);
	return (ASSIGNED_STATES & STATE(state)) != 0;
}
