/* Arithmetic on a worker's room that includes its slots. A job that runs alone takes all of them.
 * Sizes are those of one task, or of all the tasks that a gang runs on the worker. */
#pragma once

#include "sched/director/model/worker_table.h"

static inline struct room worker_room_idle(const struct worker_entry *worker)
{
	struct room room = room_of(&worker->capacity);

	room.slots = worker->slots;
	return room;
}

static inline void worker_room_take(const struct worker_entry *worker, struct room *room,
				    const struct job_size *size)
{
	if (job_size_runs_alone(size, &worker->capacity))
		room->slots -= worker->slots;
	else
		room->slots -= size->nodes ? size->tasks_per_node : 1;
	room_subtract(room, &worker->capacity, size);
}

static inline bool worker_room_fits(const struct worker_entry *worker, const struct room *room,
				    const struct job_size *size)
{
	if (job_size_runs_alone(size, &worker->capacity))
		return room->slots == worker->slots;
	return room->slots >= (size->nodes ? size->tasks_per_node : 1) &&
	       room_fits(room, &worker->capacity, size);
}
