/* The part of `scancel --full` that reaches the script and its children. */
#pragma once

#include <sys/types.h>

/* Call in a child of the supervisor. Signals the script's process group, except the supervisor and
 * Slurm's commands: srun would pass the signal to its tasks, which get it directly. */
void slurm_signal_script_group(pid_t script, int number);
