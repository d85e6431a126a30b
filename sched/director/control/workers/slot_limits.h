/* Lets fewer jobs start on a worker that has stopped one for a shortage of memory or disk.
 *
 * The worker's slots fall to the number of jobs that remain, or the freed slot would be filled into
 * the same shortage. They then rise by 1, 2, 4 and so on. Each rise waits twice as long as the stopped
 * attempt ran, so that new jobs have had time to grow. If a rise brings the shortage back, the next
 * first rise waits twice as long again.
 *
 * The load has changed once the stopped job has ended, so that brings the next rise forward. The end of
 * its array removes the limit. It also ends once the job's owner has no job waiting, because it would
 * then only delay other owners. Nothing is stored: a new director learns from the next shortage. */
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
