/* Granting leases to workers.
 *
 * A worker may run attempts only under a lease, unless they have on_lost = hold. A grant waits
 * for a fence that started after the request arrived, so a deposed director cannot extend a
 * lease that its successor considers expired. liveness.h acts on expiry.
 *
 * outage_grace.h and lease_extension.h let running attempts outlast the lease. */
#pragma once

#include <stdint.h>

#include "core/machine/event.h"
#include "sched/director/control/module.h"
#include "sched/director/model/pending_batch.h"
#include "sched/director/model/worker_table.h"

struct director;

extern const struct director_module leases_module;

/* The length of the worker's ordinary lease. */
uint32_t leases_ordinary_ms(const struct director *d, const struct worker_entry *worker);

/* Make the next expiry check happen no later than `at_us`. */
void leases_schedule_check(struct director *d, uint64_t at_us);

/* Returns true and clears the timer if the expiry check is due. The caller then schedules the
 * next one. */
bool leases_take_due_check(struct director *d);

uint64_t leases_deadline_us(const struct director *d);

/* Count the worker's lease from now. Call for anything that could start a lease on the worker. */
void leases_extend(struct director *d, struct worker_entry *worker);
/* The same for an assignment, which also gives the worker the time to ask for the job's own lease. */
void leases_extend_for(struct director *d, const struct job_entry *entry);

/* Whether the assigned attempt counts by its job's own lease (sched/shared/proto/messages/own_lease.h). */
bool leases_is_own(const struct job_entry *entry);

/* When an assigned attempt has certainly ended, unless it has on_lost = hold or gets a renewal. */
uint64_t leases_attempt_expiry_us(const struct director *d, const struct job_entry *entry);
/* The latest of those times for the worker; 0 if it has no attempts. */
uint64_t leases_last_expiry_us(const struct director *d, const struct worker_entry *worker);

/* Handle a worker's lease request. It may go unanswered; the worker retries. */
void leases_handle_request(struct director *d, const struct event *event);

/* Make the requests received since the previous fence wait for this one. */
void leases_fence_started(struct director *d, uint64_t token);

/* Grant the leases that waited for this fence, or drop the requests if it failed. */
void leases_fence_done(struct director *d, uint64_t token, enum err err);

/* Grant the longer lease for an agent restart, now that it has committed. */
void leases_grant_restart_grace(struct director *d, const struct commit_action *action);

/* Make the workers report their load with their lease requests, for a while. */
void leases_request_load(struct director *d);
