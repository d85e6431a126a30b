/* Request handlers for operator actions on a job: cancel, stop, abort, resume, retry, skip and
 * archive.
 *
 * An action that is already in effect succeeds without a write, so clients can retry. While a
 * job's worker is unreachable only cancel is accepted; it is recorded, and carried out when the
 * worker returns. */
#ifndef SCHED_DIRECTOR_RPC_JOB_ACTIONS_H
#define SCHED_DIRECTOR_RPC_JOB_ACTIONS_H

#include "sched/director/rpc/handlers.h"

/* Run the actions that waited for their job's batch. Call after a batch has committed or failed. */
void rpc_job_actions_run_deferred(struct director *d, struct outbox *outbox);

#endif
