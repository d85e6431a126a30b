/* `witan session`: the worker's end of a session. It runs as the job's account, in the job's cgroup.
 * The keeper starts it as sched/shared/proto/exec/session_argv.h describes. */
#pragma once

/* The arguments are those after `session`. */
int session_helper_main(int argc, char **argv);
