/* The director's authorization rules. */
#include "sched/director/control/authorize.h"

#define ROOT_UID 0u

const char *authorize_job_spec(const struct job_spec *spec, uint32_t author_uid)
{
	if (spec->user[0] && author_uid != ROOT_UID)
		return "only root may choose the user that a job runs as";
	return NULL;
}

const char *authorize_change(uint32_t uid, uint32_t owner_uid)
{
	if (uid != ROOT_UID && uid != owner_uid)
		return "it belongs to another user; only its owner and root may change it";
	return NULL;
}

const char *authorize_backup(uint32_t uid, uint32_t director_uid)
{
	if (uid != ROOT_UID && uid != director_uid)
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
