/* What witan's programs inside a job can tell about its isolation (sched/worker/spawn/job_mounts.h). */
#pragma once

/* The name of a sandbox's process 1. */
#define SANDBOX_INIT_NAME "witan-sandbox"
/* For a tmpfs that stands in for a directory. Its size tells it from the machine's own. */
#define STAND_IN_OPTIONS  "mode=755,nr_blocks=1"
#define SANDBOX_VIEW_TEXT "an isolated job here has only the system's directories, read-only"
#define TRANSIENT_OUTPUT_FORMAT                                                                    \
	"the output file %s would be deleted with the isolated job's own /tmp or /dev/shm; "       \
	"choose another directory"

/* Whether this existing file goes with the job's /tmp or its sandbox. */
bool isolated_view_is_transient(const char *path);
/* Whether the current directory is an empty stand-in for one of the machine's. It only makes a system
 * call. */
bool isolated_view_is_in_stand_in(void);
bool isolated_view_is_sandbox(void);
/* "; " and SANDBOX_VIEW_TEXT if that may explain this error, and otherwise "". Keeps errno. */
const char *isolated_view_explain(int errnum);
