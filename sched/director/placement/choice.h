/* Chooses a job's workers among those that have room: the best by score.h, and of equal ones the
 * next in the group's rotation. */
#pragma once

#include "sched/director/placement/placement.h"

/* Whether the worker can take one node's share of the job. If so, it sets the room before that. */
struct room_reader {
	bool (*read)(void *context, const struct worker_entry *worker, struct room *left);
	void *context;
	bool has_no_planned_starts; /* so a worker without used slots is idle */
};

/* Store the positions in the group of the job's workers. Returns false if too few have room. The
 * group's members must be current. */
bool choice_make(const struct placement_requirements *req, uint32_t next_member,
		 struct room_reader reader, uint32_t members[STEPS_MAX]);
/* Where the group's rotation continues. */
uint32_t choice_next_member(struct worker_group *group);
/* Continue it behind this worker. */
void choice_record(struct worker_group *group, const struct worker_entry *worker);
