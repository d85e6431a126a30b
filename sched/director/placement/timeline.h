/* When the jobs on each worker will end, and from that, when a waiting job will have room.
 *
 * A timeline is a snapshot for one pass over the queue. Times are batch stamps. */
#pragma once

#include "sched/director/placement/placement.h"

#define TIME_UNKNOWN UINT64_MAX
/* A job that still runs this long after its time limit counts as having none. */
#define OVERDUE_US UINT64_C(60000000)

struct span {
	uint64_t start_us, end_us; /* the end may be TIME_UNKNOWN */
	const struct job_size *size;
};

struct worker_timeline {
	struct worker_entry *worker;
	struct span *spans; /* latest end first; read on first use */
	uint32_t count, capacity;
	/* Before this pass. */
	struct worker_hold previous_hold;
	uint64_t searched_serial;
	/* See preemption.h. */
	const struct job_flow *claimant;
	bool holder_has_claimed;
	struct room unclaimed;
};

/* A worker that a job could use. Lower values sort first. */
struct choice {
	struct worker_timeline *line;
	uint64_t start_us, cost;
};

struct timeline {
	const struct worker_table *table;
	uint64_t now_us;
	struct worker_timeline *lines; /* by worker_entry.table_index */
	struct choice *choices;        /* for the job at hand */
	uint32_t choice_count;
	bool lacks_awaited;  /* that job could use a worker that has yet to find this director */
	uint64_t work;       /* workers and jobs visited */
	double highest_rank; /* of the waiting owners, with fair share */
};

void timeline_init(struct timeline *timeline, const struct worker_table *table, uint64_t now_us);
void timeline_fini(struct timeline *timeline);
/* Whether the worker takes jobs, apart from a brief pause. */
bool timeline_includes(const struct worker_table *table, const struct worker_entry *worker);
struct span timeline_span(const struct timeline *timeline, const struct job_entry *entry);
/* Set `choices` to the workers that could run such a job if they were idle. */
void timeline_list_choices(struct timeline *timeline, const struct placement_requirements *req);
void timeline_sort_choices(struct timeline *timeline);
/* When the worker has room for `size`, or TIME_UNKNOWN. This leaves out the jobs that it can
 * preempt, and those without a known end that started at or after `ignored_from_us`. */
uint64_t timeline_room_us(struct timeline *timeline, struct worker_timeline *line,
			  const struct job_size *size, uint64_t ignored_from_us);
/* Add a future job. It counts from now until its end. Call timeline_room_us() first. */
void timeline_add(struct worker_timeline *line, struct span span);
