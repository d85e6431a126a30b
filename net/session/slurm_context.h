/* Gives a command in a Slurm job the directory and variables of the job's script. */
#ifndef NET_SESSION_SLURM_CONTEXT_H
#define NET_SESSION_SLURM_CONTEXT_H

/* Call in the job's own directory, just before `program` is executed. Does nothing in other jobs,
 * and until the supervisor has started. Warns on stderr if the directory cannot be entered. */
void slurm_context_enter(const char *program);

#endif
