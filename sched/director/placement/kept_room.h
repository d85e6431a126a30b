/* A job with `always` that has a place (always_limits.h) keeps a room on one worker while it is about to run. No other
 * job may take it, or this one would be down until some other job ends.
 *
 * A replacement keeps the room that it was admitted for, which is free or the old job's, until it starts. Any other job
 * keeps that of its last attempt, during its backoff and until it starts again.
 *
 * The fault may lie with that worker, and a queue can keep all others full. So after two attempts in a row
 * on one worker, the job exchanges its room for the first that is free on another. It never has two, and
 * waits for none: a job that is down takes no more from the queue than one that runs.
 *
 * The job's record names the worker. */
#pragma once

#include "sched/director/placement/placement.h"
#include "sched/director/placement/snapshot.h"

struct kept_room {
	struct job_entry *job;
	uint32_t worker;           /* its table_index */
	struct job_size size;      /* without what the old program still holds there */
	struct resource_set named; /* for `size` */
};

/* What kept_room_list() has returned. */
struct kept_rooms {
	struct kept_room *items;
	uint32_t count;
};

/* Whether any job may keep room. */
bool kept_room_exists(const struct job_index *index);
/* The rooms that a plan must add to the running jobs, sorted by worker. Returns their number. The caller
 * frees `*out`. */
uint32_t kept_room_list(const struct job_index *index, struct kept_room **out);
/* For the `kept_for` of placement_requirements. The rooms and jobs of the name whose latest job is `self`, which may be
 * NULL, are not in the way. The caller frees the result. */
struct id *kept_room_find_keepers(const struct job_index *index, struct kept_rooms rooms,
				  const struct job_need *need, const struct job_entry *self);
/* For a start without a plan. If that of `job` on the group's `*member` would take another job's room, look for
 * another member. Returns false if there is none. */
bool kept_room_avoid(const struct job_index *index, const struct job_entry *job, uint32_t *member);

/* Make the exchanges that are possible now, and give up the rooms that other jobs have taken while their keepers
 * could not use them. `save` must store the job's new worker, which may be id_none, or return false. */
void kept_room_update(const struct plan_request *request,
		      bool (*save)(void *context, struct job_entry *job, struct id worker),
		      void *context);

struct room_search {
	const struct worker_entry *worker;       /* that has room, or NULL */
	const struct worker_entry *without_room; /* one that is otherwise suitable, or NULL */
};

/* Look for a room for a job of `flow` that would replace `newest`, the latest job of its name. */
struct room_search kept_room_find_for_replacement(const struct job_index *index,
						  struct kept_rooms rooms,
						  const struct job_flow *flow,
						  const struct job_entry *newest);
