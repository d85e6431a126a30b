/* The clients that stay with a job. They print any error, and give the exit code. */
#pragma once

#include "cli/session/attach.h"
#include "cli/slurm/options/options.h"

enum slurm_session_use { SLURM_PIPES, SLURM_TERMINAL, SLURM_UNATTENDED /* outlasts an outage */ };

/* Print the job's output until it ends. An interrupt cancels it. */
int slurm_follow(struct id job, bool quiet);
/* Run a command on the first node of a running job. */
enum attach_end slurm_run_in_job(const char *job, const struct words *command,
				 enum slurm_session_use use, int *code);
/* The same in a new job, which ends with it; see attached.h. */
int slurm_run_attached(struct slurm_options *options, const struct words *command,
		       bool with_terminal);
/* salloc --no-shell: submit a job that only holds its nodes, and wait until it has them. */
int slurm_allocate_only(struct slurm_options *options);
