/* Why a job ended, for programs. The job's reason says it for people.
 *
 * It follows from the job's final state, its end reason and its exit status. */
#pragma once

#include "sched/shared/job/job.h"

enum end_cause {
	END_CAUSE_SUCCEEDED,
	END_CAUSE_EXIT_CODE,
	END_CAUSE_SIGNAL,
	END_CAUSE_TIMEOUT,
	END_CAUSE_OUT_OF_MEMORY,
	END_CAUSE_WORKER,   /* the attempt was lost, or no worker could start it */
	END_CAUSE_ELEMENTS, /* of an array, some failed */
	END_CAUSE_ABORTED,
	END_CAUSE_CANCELLED,
	END_CAUSE_NONE, /* the job has not ended */
};

/* Clients compare these names, and Slurm's commands fail for one that they do not know. That of END_CAUSE_NONE is NULL. */
extern const char *const end_cause_names[];

enum end_cause job_end_cause(const struct job *job);
/* For a REPORT_ENDED: whether no preemption, drain or other stop has reached the command. */
bool report_ended_by_itself(const struct attempt_report *report);
