/* Gives a command in a Slurm job the directory and variables of the job's script. */
#pragma once

/* Call in the job's own directory, just before `program` is executed. Does nothing in other jobs,
 * and until the supervisor has started. Warns on stderr if the directory cannot be entered. */
void slurm_context_enter(const char *program);
