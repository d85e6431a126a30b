/* Ends the long delay of a job that was stopped for a shortage (sched/shared/job/shortages.h) once one of the
 * jobs that ran beside it has left their worker, or any worker is idle, though never before its least
 * delay has passed.
 *
 * Nothing is stored. A new director does not know those jobs, so it waits only for the least delay. */
#pragma once

#include "sched/director/control/module.h"

struct director;
struct job;
struct job_entry;

extern const struct director_module shortage_waits_module;

/* Call when an attempt has left `job` scheduled, before that is staged. */
void shortage_waits_observe(struct director *d, const struct job_entry *entry,
			    const struct job *job);
