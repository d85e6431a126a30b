/* Keepers that stop jobs for a shortage, and what that may cost a job. */
#pragma once

#include "sched/shared/job/job.h"
#include "test/sim/sim.h"

/* Whether a keeper that has just started one of so many jobs stops one. */
bool shortages_occur(struct sim *s, size_t running_count);
void shortages_check_record(struct sim *s, const struct job *was, const struct job *is);
/* Of all seeds so far. */
uint64_t shortages_recorded_count(void);
