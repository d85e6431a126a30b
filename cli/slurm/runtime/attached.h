/* Commands whose streams or terminal stay connected to the client, through a session.
 *
 *     client --session--> helper --> `enter` --> the command
 *                                       | FIFO: the exit code, or an end of file after a hang-up
 *                     supervisor --> `await`
 *
 * `await` takes the place of the job's script, so the job ends with the command or with its client. */
#pragma once

#include "cli/slurm/strings.h"

#define SLURM_AWAIT "await"
#define SLURM_ENTER "enter"

/* These run on the job's first node, and return the exit code. */
int slurm_await_run(void);
int slurm_enter_run(const struct words *command);
