/* Which of an operator's actions each state of a job allows. job.c performs them. */
#include "core/base/must.h"
#include "sched/shared/job/job.h"

const char *job_action_name(enum job_action action)
{
	static const char *const names[JOB_ACTION_COUNT] = {"cancel", "stop", "abort",  "resume",
							    "retry",  "skip", "archive"};

	must(action < JOB_ACTION_COUNT);
	return names[action];
}

#define ALLOWED     NULL
#define NO_CHANGE   ""
#define NOT_RUNNING "the job is not running; use `witan job cancel` instead"
#define HAS_ENDED   "the job has already ended"
#define NO_RETRY    "the job has already ended; to repeat it, submit it again"
#define NOT_ENDED   "the job has not ended; wait for it or run `witan job cancel`"
#define IS_ENDING   "the job is ending; wait until it has ended"
#define HAS_FAILED  "the job has failed; run `witan job retry` to repeat the failed step"
#define IS_STOPPED  "the job is stopped; run `witan job resume` to continue it"

const char *job_action_check(enum job_action action, enum job_state state)
{
	static const char *const verdicts[JOB_STATE_COUNT][JOB_ACTION_COUNT] = {
		/* Columns: cancel, stop, abort, resume, retry, skip, archive. */
		[JOB_NONE] = {HAS_ENDED, HAS_ENDED, HAS_ENDED, HAS_ENDED, HAS_ENDED, HAS_ENDED,
			      HAS_ENDED},
		[JOB_PENDING] = {ALLOWED, ALLOWED, NOT_RUNNING, NO_CHANGE, NO_CHANGE, ALLOWED,
				 NOT_ENDED},
		[JOB_SCHEDULED] = {ALLOWED, ALLOWED, NOT_RUNNING, NO_CHANGE, NO_CHANGE, ALLOWED,
				   NOT_ENDED},
		[JOB_QUEUED] = {ALLOWED, ALLOWED, NOT_RUNNING, NO_CHANGE, NO_CHANGE, ALLOWED,
				NOT_ENDED},
		[JOB_EXECUTING] = {ALLOWED, ALLOWED, ALLOWED, NO_CHANGE, NO_CHANGE, ALLOWED,
				   NOT_ENDED},
		[JOB_STOPPING] = {ALLOWED, NO_CHANGE, ALLOWED, ALLOWED, IS_STOPPED, ALLOWED,
				  NOT_ENDED},
		[JOB_STOPPED] = {ALLOWED, NO_CHANGE, NOT_RUNNING, ALLOWED, IS_STOPPED, ALLOWED,
				 NOT_ENDED},
		[JOB_FAILING] = {ALLOWED, IS_ENDING, ALLOWED, IS_ENDING, IS_ENDING, IS_ENDING,
				 IS_ENDING},
		[JOB_FAILED] = {HAS_ENDED, HAS_ENDED, HAS_ENDED, HAS_FAILED, ALLOWED, ALLOWED,
				ALLOWED},
		[JOB_ABORTING] = {ALLOWED, IS_ENDING, NO_CHANGE, IS_ENDING, IS_ENDING, IS_ENDING,
				  IS_ENDING},
		[JOB_ABORTED] = {HAS_ENDED, HAS_ENDED, NO_CHANGE, HAS_FAILED, ALLOWED, ALLOWED,
				 ALLOWED},
		[JOB_EXECUTED] = {ALLOWED, HAS_ENDED, HAS_ENDED, HAS_ENDED, NO_RETRY, HAS_ENDED,
				  ALLOWED},
		[JOB_DONE] = {HAS_ENDED, HAS_ENDED, HAS_ENDED, HAS_ENDED, NO_RETRY, HAS_ENDED,
			      NO_CHANGE},
		[JOB_CANCELLING] = {NO_CHANGE, IS_ENDING, IS_ENDING, IS_ENDING, IS_ENDING,
				    IS_ENDING, IS_ENDING},
		[JOB_CANCELLED] = {NO_CHANGE, HAS_ENDED, HAS_ENDED, HAS_ENDED, NO_RETRY, HAS_ENDED,
				   ALLOWED},
	};

	must(action < JOB_ACTION_COUNT);
	must(state < JOB_STATE_COUNT);
	return verdicts[state][action];
}
