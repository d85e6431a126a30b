/* Removes a user, and ends or hands over the access that they have set up.
 *
 * One batch has all of it, with the audit records, so a failover leaves nothing half done. The
 * sessions and tokens always fit. Invites and calendar entries that do not are named as unfinished. */
#pragma once

#include "sched/director/control/reply.h"

/* Stage the removal of an existing user and its response, or refuse. `heir` is an owner, or empty to
 * hand over nothing. Call after access_records_begin(). */
void user_removal_stage(struct director *d, const char *name, const char *heir,
			const struct reply_target *reply);
