/* Where a job may run, and what it reserves there. */
#pragma once

#include "cli/slurm/options/request.h"
#include "cli/slurm/runtime/protocol.h"
#include "sched/shared/job/spec/spec.h"

/* Set the group, constraints and size of an empty `spec`, and record the choices in `options`. Returns NULL or an
 * error message. */
const char *slurm_place(struct slurm_options *options, const struct slurm_request *request,
			struct slurm_payload *payload, struct job_spec *spec);
void slurm_warn(const struct slurm_options *options, const char *text); /* unless --quiet */
