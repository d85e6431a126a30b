/* Starts a job's command, feeds its input, sends its warning, runs its check, and finds out why it
 * stopped. */
#pragma once

#include <sys/types.h>

#include "sched/worker/supervisor/input_feed.h"
#include "sched/worker/supervisor/plan.h"

enum stop_cause {
	STOP_EXITED,       /* it succeeded, failed or crashed by itself */
	STOP_WARNED,       /* after its warning it failed, or ended and has a checkpoint */
	STOP_TERMINATED,   /* all of the job got SIGTERM, and is in its grace period */
	STOP_INPUT_FAILED, /* all of the job was killed, because its input is incomplete */
};

struct command_end {
	int status; /* as from wait() */
	enum stop_cause cause;
	bool holds_input; /* it is incomplete, and would seem to end when this process exits */
};

/* Open the output files, create the container unless `image` is NULL, and become the command. */
[[noreturn]] void command_exec(const struct job_plan *plan, struct attempt_image *image);
/* The same in a child, until it exits. `read_stdin` may be NULL. From then on, this process is a
 * subreaper and all signals are blocked. */
struct command_end command_run(const struct job_plan *plan, struct attempt_image *image,
			       stdin_reader *read_stdin);
/* After command_run(): when this process first noticed the job's SIGTERM, or 0. */
uint64_t command_sigterm_us(void);
/* From now on, SIGKILL counts as a failure to save the job's checkpoint, if it has one. */
void command_expect_checkpoint(const struct job_plan *plan);
