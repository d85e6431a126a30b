/* Asks the director what `job fetch ID PATH` would pack now, or why it would be refused. */
#pragma once

#include "cli/client/local.h"
#include "sched/shared/api/files.h"

/* `step` may be empty. Returns the exit code, with the client's `error` set on failure. */
MUST_USE int packing_plan_request(struct client *c, const char *job, const char *step,
				  struct packing_plan *out);
