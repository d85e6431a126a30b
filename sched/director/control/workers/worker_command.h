/* Commands that start and end attempts on a worker.
 *
 * A command for a worker that is not attached is dropped. When it attaches again, reconciliation
 * repeats whatever is still needed (attach.h). */
#pragma once

#include "sched/director/model/job_index.h"
#include "sched/director/model/worker_table.h"
#include "sched/shared/auth/principal.h"
#include "sched/shared/proto/messages/session_protocol.h"

struct director;

/* Send a committed assignment, unless it has to wait for a slot. If the worker lacks a
 * capability that the job needs, stage a refusal instead, or a loss if the attempt `may_have_run`. */
void worker_command_start(struct director *d, struct job_entry *entry, bool may_have_run);
/* The same, when the assignment has just committed. */
void worker_command_start_committed(struct director *d, struct job_entry *entry);
/* Likewise for all assigned tasks or parallel steps of a job, whose record is decoded only once. */
void worker_command_start_steps(struct director *d, struct job_entry *root);

/* The name by which workers know a job's owner. It selects the isolated uid, and the quota for results. */
struct principal_text worker_command_owner(const struct job *job);

/* Have the worker start a session in the entry's attempt. Returns false if that is too large. */
bool worker_command_session(struct director *d, const struct job_entry *entry,
			    const struct job *job, const struct session_open_request *request);

/* Replace the timeout of the entry's attempt. A `serial` other than 0 asks for an answer. */
void worker_command_set_timeout(struct director *d, const struct job_entry *entry,
				uint64_t timeout_ms, uint64_t serial);

/* End an attempt. With `force` the worker sends SIGKILL at once. */
void worker_command_kill(struct director *d, const struct worker_entry *worker,
			 struct attempt attempt, bool force, enum end_reason reason);

/* End the entry's attempt if it is cancelling or aborting. */
void worker_command_cancel(struct director *d, const struct job_entry *entry);

/* End the entry's attempt because the drain deadline has passed. The worker echoes the reason in
 * its report, and on_lost then applies. */
void worker_command_drain(struct director *d, const struct job_entry *entry);
