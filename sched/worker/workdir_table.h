/* The directories that jobs of several steps have on this worker: `spool/JOB.RUN`, made with the first step and
 * kept between them. RUN is the number of the attempt that began there: a job that begins anew gets another.
 *
 * Nobody has to tell us that one may go, for the telling could get lost: while no step runs in it the director is asked,
 * at once after a start and then every minute, and what the director does not know of is removed. Above HOMES_IDLE_MAX the
 * one that was idle longest goes unasked; its job begins anew should it come back. */
#ifndef SCHED_WORKER_WORKDIR_TABLE_H
#define SCHED_WORKER_WORKDIR_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "sched/proto/worker_protocol.h"
#include "sched/worker/spool.h"

struct home {
	struct id job;
	uint32_t run;
	uint64_t ask_us;
	uint64_t idle_us; /* since when; 0: a step is here */
};

struct homes {
	struct home *at;
	uint32_t count, room;
};

void homes_fini(struct homes *h);
struct home *homes_find(const struct homes *h, struct id job, uint32_t run);
struct home *homes_add(struct homes *h, struct id job, uint32_t run); /* finds or makes */
void homes_drop(struct homes *h, struct home *one);
/* The longest idle one when there are too many; else NULL. */
struct home *homes_surplus(const struct homes *h);

/* "spool/JOB.RUN" */
struct spool_name home_name(struct id job, uint32_t run);
/* Of a directory's name beneath spool/; ERR_MALFORMED: it is another's. */
MUST_USE enum err home_parse(const char *name, struct id *job, uint32_t *run);

#endif
