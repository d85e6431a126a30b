/* Turns the options of sbatch or srun into a job. These functions print their errors. */
#pragma once

#include "cli/slurm/options/request.h"
#include "cli/slurm/runtime/protocol.h"
#include "core/base/id.h"

/* The caller sets the payload's script, or its srun and input. Returns the exit code. */
int slurm_submit(struct slurm_options *options, struct slurm_payload *payload, struct id *job,
		 uint32_t *number);
/* The job's name as the director stores it. */
const char *slurm_stored_name(const char *name);
/* `12` or `12_3` as witan writes it; NULL if it is neither. */
const char *slurm_job_reference(const char *text);
