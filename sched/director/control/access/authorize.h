/* The director's authorization rules.
 *
 * A remote caller has a token, and its role has passed the table in core/proto/rpc_methods.h.
 *
 * A local caller's identity is a uid. The node that accepts a request on its local socket
 * takes the uid from the kernel; the director trusts the uid that another node forwards. Access
 * to that socket (root and group witan) or to the cluster key is the only authentication.
 *
 * In secure mode only schedulers forward a uid, and a local caller has a role too. In shared-key
 * mode the functions below and the table's `privileged` are all the rules for local callers, so any
 * user who can reach a node's socket may:
 *
 *   - submit jobs, to any group, and with any priority that the owner's limits allow;
 *   - list, inspect and wait for any job, which reveals its command and the end of its output;
 *   - cancel, stop, abort, resume, retry, skip or archive any job, including root's;
 *   - change any job's priority or timeout, short of extending a running one;
 *   - create services and calendar entries under unused names, and read those of other users;
 *   - run or schedule any service, including one in which root has set `user`;
 *   - set or remove worker groups;
 *   - drain, disable, enable or remove workers, and restore or discard their stale jobs;
 *   - switch the director over, run a drill, and read the audit log and all other listings.
 *
 * Job output is served by the workers, which do not check the uid either.
 *
 * Each function returns NULL if the action is allowed, otherwise a static error message. */
#pragma once

#include <stdint.h>

#include "sched/director/control/txn.h"
#include "sched/shared/api/workers.h"
#include "sched/shared/auth/owner.h"
#include "sched/shared/job/spec/spec.h"

/* Only root may set the user that a job runs as. `author_uid` wrote the specification: for a
 * service that is its owner, not the user who runs it. */
const char *authorize_job_spec(const struct job_spec *spec, uint32_t author_uid);

/* Only its owner, root and admins may change or remove an existing service or calendar entry. */
const char *authorize_change(const struct principal *caller, struct owner owner);

/* Other jobs are planned around a running job's timeout, so only root and admins may extend it.
 * They may also give a job more time than its owner's limit allows. */
const char *authorize_job_extension(const struct principal *caller);

/* A backup holds every job's secrets. Only admins, root and the user that the director runs as may
 * take one; the last two can read the store's files anyway. */
const char *authorize_backup(const struct principal *caller, uint32_t own_uid);

/* Whether the job may run on a worker that is out of service: it is a part of `witan exec`, from a
 * caller who could take a backup. */
bool authorize_is_admin_exec(const struct director *d, const struct job_spec *spec,
			     const struct principal *caller);

/* Only a worker's own node may announce that it is leaving the cluster. */
const char *authorize_worker_leave(struct id sender, struct id worker);

/* In secure mode a worker's own request has the viewer role. It may take that worker out of
 * service, but not undo an admin's decision. */
const char *authorize_worker_action(const struct reply_target *reply, enum worker_action action,
				    struct id worker);

/* Read a job that the caller wants to act on. Unlike the above, returns false after responding if
 * the job is gone or the caller may not manage it. */
bool authorize_read_own_job(struct director *d, const struct job_entry *entry, struct job *job,
			    const struct reply_target *reply);
/* The same for a job that has been read. */
bool authorize_own_job(struct director *d, const struct job *job, const struct reply_target *reply);
