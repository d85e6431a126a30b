/* Where and when a job fits, by the manual. It shares no code with the director. */
#pragma once

#include "sched/shared/proto/attempt.h"
#include "test/sim/schedule/workload.h"

struct task {
	struct workload_job *job;
	struct attempt attempt;
	uint32_t worker;
	uint64_t gpu_devices;
	uint64_t start_us, end_us; /* of this step */
	bool was_killed;
};

struct tasks {
	struct task *items;
	uint32_t count, capacity;
};

const struct amounts *room_capacity(const struct workload *workload, uint32_t worker);
/* What the new task would exceed or violate beside the running ones, or NULL. */
const char *room_find_excess(const struct workload *workload, const struct tasks *running,
			     const struct task *task);

/* The rest needs a workload of at most WORKER_KINDS_MAX workers. */

/* A bit for each worker that could run the job. */
uint32_t room_eligible(const struct workload *workload, const struct workload_job *job);
/* Whether it needs all of them. */
bool room_is_pinned(const struct workload *workload, const struct workload_job *job);
/* A bit for each limit that the job counts towards, above those of the workers. */
uint64_t room_limits(const struct workload *workload, const struct workload_job *job);
/* Those and the eligible workers. Two jobs compete if these overlap. */
uint64_t room_needs(const struct workload *workload, const struct workload_job *job);
/* Whether the job fits when nothing runs. */
bool room_fits_alone(const struct workload *workload, const struct workload_job *job);
/* Whether it fits at that time, if the running jobs last until their timeouts, or for ever without
 * one. Preemptible jobs take no room. */
bool room_fits_at(const struct workload *workload, const struct tasks *running,
		  const struct workload_job *job, uint64_t time_us);
/* The first such time from `now_us` on, or NEVER. */
uint64_t room_earliest_us(const struct workload *workload, const struct tasks *running,
			  const struct workload_job *job, uint64_t now_us);
/* Whether it fits once all but the endless jobs have ended. */
bool room_fits_eventually(const struct workload *workload, const struct tasks *running,
			  const struct workload_job *job);
