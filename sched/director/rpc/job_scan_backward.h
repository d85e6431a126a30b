/* Lists jobs, or the elements of one array, newest first. */
#pragma once

#include "sched/director/rpc/job_scan.h"

/* Returns false if the request has been refused. */
bool job_scan_backward(struct director *d, struct job_scan *base, const struct reply_target *reply);
