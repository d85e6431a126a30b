/* Bounds the needed results (file_need.h). A job that saves results waits while there is no room for
 * them (sched/director/placement/result_room.h). A merged download needs an array to have ended, so
 * one that would wait only for unfinished arrays fails instead, unless a client that gathers them
 * element by element has yet to catch up, or its reader has been silent for less than an hour.
 *
 * Unread output has the same kind of quotas, apart from those. Only arrays that have some wait for them. */
#pragma once

#include "sched/director/control/module.h"
#include "sched/director/control/reply.h"
#include "sched/director/model/job_index.h"
#include "sched/shared/api/problem.h"

struct director;

extern const struct director_module result_quota_module;

/* Take what a worker has reported. */
void result_quota_set_room(struct director *d, struct worker_entry *worker,
			   const struct result_room *room);
/* Count the results of an attempt whose end is being recorded, before another job takes its place. */
void result_quota_add_report(struct director *d, const struct job *job, struct id worker,
			     const struct attempt_report *report);
/* The same for an element's output that has become needed (unread_output.h). */
void result_quota_add_output(struct director *d, const struct job *element, struct id worker,
			     uint64_t bytes);
/* Call after each commit of a job, and when the need for its files changes otherwise. */
void result_quota_job_changed(struct director *d, const struct job_entry *entry);
/* `is_state_nearly_full` lets the records of needed results count against their owners' quotas. */
void result_quota_turn(struct director *d, bool is_state_nearly_full);
uint64_t result_quota_deadline_us(const struct director *d);
/* Returns false unless the flow's jobs wait for room for their results. */
bool result_quota_wait_reason(const struct director *d, const struct job_flow *flow,
			      char out[REASON_TEXT_MAX]);
/* Warn of the quotas that are nearly full, unless `list` already has their owners' waiting jobs. */
void result_quota_list_problems(const struct director *d, struct problem_list *list);
/* If not, result_quota_wait_reason() finds none. */
bool result_quota_may_have_shortage(const struct director *d);
