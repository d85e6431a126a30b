/* The paths of an attempt's files in the worker's data directory (sched/worker/spool.h). */
#pragma once

#include "sched/shared/proto/messages/worker_protocol.h"

/* "spool/JOB.STEP.NUMBER/name", or the directory itself if `name` is "". */
struct spool_path {
	char s[FILE_NAME_MAX + 1];
};
struct spool_path spool_path(struct attempt attempt, const char *name);
