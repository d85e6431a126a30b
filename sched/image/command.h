/* Starts a container's command, and waits until its root can be discarded. */
#ifndef SCHED_IMAGE_COMMAND_H
#define SCHED_IMAGE_COMMAND_H

/* Replace this process. */
_Noreturn void command_exec(const char **argv);
/* Run the command in a child. Returns its wait status once no process needs the container. All
 * signals are blocked from then on. */
int command_run(const char **argv);
/* End as a process with this wait status did. */
_Noreturn void command_exit_like(int status);

#endif
