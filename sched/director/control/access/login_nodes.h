/* Granting the users of login nodes (sched/shared/auth/login_users.h). The functions that
 * take a `reply` return false after refusing the request. */
#pragma once

#include "sched/director/model/pending_batch.h"
#include "sched/shared/auth/login_users.h"

struct director;

/* Check a list that an admin gives, and that the cluster can have login nodes. */
bool login_nodes_check(struct director *d, struct bytes users, const struct reply_target *reply);
/* These two write to access_records_batch(). */
bool login_nodes_put(struct director *d, struct id node, struct bytes users,
		     const struct reply_target *reply);
/* Give an enrolling node its invite's users. One that has a list keeps it, even an empty one, so
 * that using the invite again does not undo an admin's change. */
bool login_nodes_grant(struct director *d, struct id node, struct bytes users,
		       const struct reply_target *reply);
