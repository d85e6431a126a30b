/* Lists jobs oldest first or as the request names them, with their elements if it expands arrays. */
#pragma once

#include "sched/director/rpc/job_scan.h"

/* Returns false if the request has been refused. */
bool job_scan_forward(struct director *d, struct job_scan *base, const struct reply_target *reply);
