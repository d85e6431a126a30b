/* For users: the state of all copies of a job's or array's results (result_copies.h). */
#pragma once

#include "sched/director/model/job_index.h"

struct director;

struct replication {
	const char *state; /* pending, replicated, copied or failed; empty if no copy is needed */
	char reason[160];
	bool is_lost;                 /* the workers have none of the archives either */
	bool has_pending, has_failed; /* at least one archive */
};

struct replication replication_describe(const struct director *d, const struct job_entry *entry);
