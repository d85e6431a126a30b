/* Runs a job's check beside its command, by the rule of sched/shared/proto/exec/check_rule.h.
 *
 *     supervisor -> runner -> sh -c CHECK
 *
 * Each run has a runner, a subreaper that kills whatever the check has left. So no process of a check
 * is taken for one of the job, for which the supervisor might wait. */
#pragma once

#include <poll.h>
#include <sys/types.h>

#include "sched/shared/proto/exec/check_rule.h"
#include "sched/worker/supervisor/plan.h"

struct job_check {
	const struct job_plan *plan;
	struct attempt_image *image; /* NULL: the job has none */
	struct check_tally tally;
	uint64_t command_started_ms;
	uint64_t began_ms; /* of the latest run; before the first, the command's start */
	pid_t runner;      /* 0: no run is in progress */
	int output_fd;     /* -1: none, or it has ended */
	bool has_runner_exited;
	int runner_status; /* with that: as from wait() */
	struct check_line line;
	bool is_paused;
	bool has_failed; /* permanently; the keeper has been told to stop the attempt */
};

/* Call once the command runs, with all signals blocked. Without a check in `plan`, the other functions
 * do nothing. */
void job_check_init(struct job_check *check, const struct job_plan *plan,
		    struct attempt_image *image);
/* What to poll. Lowers `timeout_ms`, where -1 means none. */
struct pollfd job_check_events(const struct job_check *check, int *timeout_ms);
/* Call for each child that has been reaped. */
void job_check_note_exit(struct job_check *check, pid_t pid, int status);
/* Call after each poll. */
void job_check_turn(struct job_check *check);
/* Pausing ends a run in progress, which then does not count, and forgets the failures so far. */
void job_check_set_paused(struct job_check *check, bool is_paused);
