/* The directories that jobs of several steps have on this worker: `spool/JOB.RUN`, made with the first step and
 * kept between them. RUN is the number of the attempt that began there: a job that begins anew gets another.
 *
 * Nobody has to tell us that one may go, for the telling could get lost: while no step runs in it the director is asked,
 * at once after a start and then every minute, and what the director does not know of is removed. Above IDLE_WORKDIRS_MAX the
 * one that was idle longest goes unasked; its job begins anew should it come back. */
#ifndef SCHED_WORKER_WORKDIR_TABLE_H
#define SCHED_WORKER_WORKDIR_TABLE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/limits.h"
#include "sched/proto/worker_protocol.h"
#include "sched/worker/spool.h"

struct workdir {
	struct id job;
	uint32_t run;
	uint64_t next_report_us;
	uint64_t idle_since_us; /* since when; 0: a step is here */
};

struct workdir_table {
	struct workdir *items;
	uint32_t count, capacity;
};

void workdir_table_fini(struct workdir_table *table);
struct workdir *workdir_table_find(const struct workdir_table *table, struct id job, uint32_t run);
struct workdir *workdir_table_add(struct workdir_table *table, struct id job,
				  uint32_t run); /* finds or makes */
void workdir_table_remove(struct workdir_table *table, struct workdir *workdir);
/* The longest idle one when there are too many; else NULL. */
struct workdir *workdir_table_find_excess(const struct workdir_table *table);

/* "spool/JOB.RUN" */
struct spool_path workdir_path(struct id job, uint32_t run);
/* Of a directory's name beneath spool/; ERR_MALFORMED: it is another's. */
MUST_USE enum err workdir_parse_name(const char *name, struct id *job, uint32_t *run);

#endif
