/* `witan jobs ID...`: lists the jobs that exist, and reports each id that selects none. */
#pragma once

#include "cli/client/pages.h"
#include "cli/cmd/common.h"
#include "sched/shared/api/jobs.h"

/* `request` and `pages` have the filters, but no ids or arguments yet. Prints any error and returns the
 * exit code, which is that of the first such id if the listing itself succeeds. */
int jobs_by_id_show(struct command_context *ctx, struct job_list_request request,
		    struct pages pages);
