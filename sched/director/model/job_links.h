/* An entry's place in the lists, the fair queue and the timers: invariants 3 to 7 of job_index.h. */
#pragma once

#include "sched/director/model/job_index.h"

struct job_list *job_links_list_of(struct job_index *index, const struct job_entry *entry);
void job_links_add_to_list(struct job_index *index, struct job_entry *entry);
void job_links_remove_from_list(struct job_index *index, struct job_entry *entry);
void job_links_enqueue(struct job_index *index, struct job_entry *entry);
void job_links_stop_waiting(struct job_index *index, struct job_entry *entry);
void job_links_leave_flow(struct job_index *index, struct job_entry *entry);
/* Restore invariants 3 to 6 after any change to the entry. */
void job_links_update(struct job_index *index, struct job_entry *entry);
void job_links_update_with_steps(struct job_index *index, struct job_entry *entry);
/* A change to an element can affect whether its array may start another. */
void job_links_update_parent_array(struct job_index *index, const struct job_entry *entry);
/* The entry must not be waiting. A pinned job has no worker to avoid. */
void job_links_set_workers(struct job_index *index, struct job_entry *entry, struct id failed,
			   struct id pinned);
/* Move the entry to a flow of the same group, and take over the caller's reference to that. */
void job_links_change_flow(struct job_index *index, struct job_entry *entry, struct job_flow *flow);
/* Forget the pinned jobs of a worker, once the index has freed them all. */
void job_links_reset_worker(struct worker_entry *worker);
