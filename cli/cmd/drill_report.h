/* Compares job listings from before and after a failover drill. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"

struct drill_report {
	uint32_t survived;  /* was running; the same attempt is running or has ended */
	uint32_t lost;      /* no longer known, or failed without an exit code */
	uint32_t restarted; /* was running; has been requeued or started again */
	uint32_t unknown;   /* was running; its worker has not reconnected yet */
};

/* `before` is the RPC_JOBS listing of unfinished jobs, and `after` that of all jobs. Listings are
 * capped, so a job missing from `after` is looked up with fetch_job. That returns a one-row
 * listing, valid until its next call, or nothing if the job is unknown. */
struct drill_report drill_report_build(struct bytes before, struct bytes after,
				       struct bytes (*fetch_job)(void *context, const char *id),
				       void *context);
