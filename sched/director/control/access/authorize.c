/* The director's authorization rules. */
#include "sched/director/control/access/authorize.h"

#include "sched/director/control/context.h"
#include "sched/director/control/reply.h"

#define ROOT_UID 0u

static bool is_root_or_admin(const struct principal *caller)
{
	return caller->uid == ROOT_UID || caller->role == ACCESS_ADMIN;
}

const char *authorize_job_spec(const struct job_spec *spec, uint32_t author_uid)
{
	if (spec->user[0] && author_uid != ROOT_UID)
		return "only root may choose the user that a job runs as";
	return NULL;
}

const char *authorize_change(const struct principal *caller, struct owner owner)
{
	if (!is_root_or_admin(caller) && !owner_is_caller(&owner, caller))
		return "it belongs to another user; only its owner and root may change it";
	return NULL;
}

const char *authorize_job_extension(const struct principal *caller)
{
	return is_root_or_admin(caller) ? NULL : "only root and admins may extend a running job";
}

static bool runs_the_cluster(const struct principal *caller, uint32_t own_uid)
{
	return is_root_or_admin(caller) || (principal_is_local(caller) && caller->uid == own_uid);
}

bool authorize_is_admin_exec(const struct director *d, const struct job_spec *spec,
			     const struct principal *caller)
{
	return spec->is_exec && !job_spec_is_gang(spec) && !caller->is_job &&
	       runs_the_cluster(caller, d->config.uid);
}

const char *authorize_backup(const struct principal *caller, uint32_t own_uid)
{
	if (!runs_the_cluster(caller, own_uid))
		return "only root and the director's own user may take one; use sudo";
	return NULL;
}

const char *authorize_worker_leave(struct id sender, struct id worker)
{
	if (!id_equal(sender, worker))
		return "a leave request must come from the node itself; run `witan node leave` "
		       "there";
	return NULL;
}

const char *authorize_worker_action(const struct reply_target *reply, enum worker_action action,
				    struct id worker)
{
	const bool is_withdrawal = action == WORKER_ACTION_DRAIN ||
				   action == WORKER_ACTION_DISABLE ||
				   action == WORKER_ACTION_LEAVE || action == WORKER_ACTION_QUERY;

	if (reply->caller.role == ACCESS_VIEWER &&
	    !(is_withdrawal && id_equal(reply->peer.id, worker)))
		return "a worker may only drain or disable itself; run this command on a scheduler";
	return NULL;
}

bool authorize_read_own_job(struct director *d, const struct job_entry *entry, struct job *job,
			    const struct reply_target *reply)
{
	if (txn_read_job(d, entry, job) == OK)
		return authorize_own_job(d, job, reply);
	reply_job_gone(d, reply);
	return false;
}

bool authorize_own_job(struct director *d, const struct job *job, const struct reply_target *reply)
{
	if (owner_allows_job(d->map, job, &reply->caller))
		return true;
	if (reply->caller.is_job && job->spec.user[0])
		reply_refuse(d, reply, EXIT_DENIED,
			     "a job's token has no rights over a job with --user");
	else
		reply_refuse(d, reply, EXIT_DENIED,
			     "the job belongs to another user; only its owner and admins may "
			     "manage it or read its output");
	return false;
}
