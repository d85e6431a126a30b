/* Applies an action or a change to all jobs of a listing. */
#pragma once

#include "cli/client/pages.h"
#include "cli/format/render.h"
#include "sched/shared/api/jobs.h"
#include "sched/shared/job/job.h"

/* Prints the id of each job that was changed, and continues after a refusal. Returns the exit code
 * of the first failure. */
int bulk_action_apply(struct client *c, struct pages *pages, enum job_action action,
		      bool discards_checkpoint, enum output_format format);
/* Likewise for cancelling, but first asks on the terminal if that would cancel other owners' jobs. */
int bulk_action_cancel_asking(struct client *c, struct pages *pages, enum output_format format);
/* Likewise for a change, whose `prefix` is ignored. */
int bulk_action_set(struct client *c, struct pages *pages, const struct job_set_request *change,
		    enum output_format format);
