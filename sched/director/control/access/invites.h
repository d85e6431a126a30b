/* Writing and redeeming invites.
 *
 * Invites are access records: decisions see uncommitted changes, so two nodes cannot both take the
 * last use. A record outlives its invite until its room is needed, so that a refusal can name the
 * cause. */
#pragma once

#include "sched/director/control/reply.h"
#include "sched/shared/api/invites.h"
#include "sched/shared/auth/invite_record.h"

/* Bounds the scan on creation, and keeps the listing within one response. */
#define INVITES_MAX 2048u

/* Call after access_records_begin(). Stage the record, or respond and return false if the state is
 * full. */
bool invites_put(struct director *d, const struct invite_record *invite,
		 const struct reply_target *reply);
/* Stage the invite that `witan init` has printed, unless it exists. */
void invites_create_first(struct director *d, const struct identity *ca);
/* Use an invite for a node, or respond with the refusal and return false. On success the use is
 * staged in access_records_batch(), which must commit before the node gets its credentials. A
 * repeated request from the same node is not another use. */
bool invites_redeem(struct director *d, const struct invite_request *request,
		    const struct reply_target *reply);
