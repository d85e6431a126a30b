/* The scheduling loop: has the planner plan the queue, and carries the plan out. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/model/job_index.h"
#include "sched/director/placement/kept_room.h"
#include "sched/director/placement/planner.h"
#include "sched/shared/job/spec/spec.h"

struct director;

extern const struct director_module assign_module;

/* What a plan made now has for one queued job. */
struct job_preview {
	const struct worker_entry *workers[STEPS_MAX]; /* where it starts */
	uint32_t worker_count;                         /* 0 if it does not */
	bool awaits_room;                              /* there, from preemptible jobs */
	bool has_reservation;
	struct kept_rooms kept_rooms; /* the caller frees the items */
};

/* `spec` is that of a job that has no record, and otherwise NULL. */
void assign_preview(struct director *d, const struct job_entry *entry, const struct job_spec *spec,
		    struct job_preview *out);
/* The whole of such a plan, for a listing. The caller releases it. Only while jobs may be assigned. */
void assign_list_plan(struct director *d, struct snapshot *snapshot, struct queue_plan *plan);

/* Stop a preemptible job like `job requeue`, unless it has an uncommitted change. */
void assign_preempt(struct director *d, struct job_entry *entry);
