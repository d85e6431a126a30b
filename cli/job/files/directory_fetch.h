/* Fetches files from the directory that a job has left on its worker, through a packing job. */
#pragma once

#include "cli/client/local.h"

/* `patterns` is as in struct job_files. If it is empty, this fetches the job's results, and uses the
 * job's directory only if they could not be packed. `step` may be empty.
 * Prints any error and returns the exit code. */
int fetch_job_files(struct client *c, const char *job, const char *step, struct bytes patterns,
		    const char *destination);
