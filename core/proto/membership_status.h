/* The request and the response of RPC_MEMBERS_WAIT. A client sends the last status that it got, or
 * all zeros, and the node responds once its own differs. */
#pragma once

#include "core/base/bytes.h"
#include "core/base/id.h"

struct membership_status {
	struct id node;
	uint64_t boot;
	uint64_t revision;  /* of the view `all`, within this boot */
	struct id director; /* id_none if the node knows none */
	bool incomplete;    /* the node expects to learn of more members */
	uint64_t uptime_ms; /* not compared */
};

MUST_USE enum err membership_status_encode(const struct membership_status *status,
					   struct buffer *out);
MUST_USE enum err membership_status_decode(struct bytes body, struct membership_status *out);
