/* Lets fewer jobs start on a worker that has stopped one for a shortage of memory or disk.
 *
 * The stopped job's owner gets a limit there (sched/director/model/slot_limit.h) of as many slots as jobs
 * remain, or the freed slot would be filled into the same shortage. The limit then rises by 1, 2, 4 and so
 * on. Each rise waits twice as long as the stopped attempt ran, so that new jobs have had time to grow. If
 * a rise brings the shortage back, the next first rise waits twice as long again.
 *
 * The load has changed once the stopped job has ended, so that brings the next rise forward. The end of
 * its array removes the limit. An owner is released once it has no job waiting, or if the limit is lowered
 * again more than an hour after its own last stop. Nothing is stored: a new director learns from the next
 * shortage. */
#pragma once

#include <stdint.h>

#include "sched/director/control/module.h"

struct director;
struct job_entry;

extern const struct director_module slot_limits_module;

/* Call while the stopped attempt still has its slot. */
void slot_limits_observe_shortage(struct director *d, struct job_entry *entry);
/* The other attempts that run on the worker of this assigned entry. */
uint32_t slot_limits_count_neighbours(const struct job_entry *entry);
