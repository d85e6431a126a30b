/* Sends RPC responses, and the requests that a node makes for itself. */
#pragma once

#include "core/machine/outbox.h"
#include "core/proto/rpc.h"

/* By these ids a node finds the module that a response is for. The other modules count their requests
 * upwards, and never reach them. */
#define LEAVE_CHECK_REQUEST_ID   UINT64_MAX
#define MEMBER_SEARCH_REQUEST_ID (UINT64_MAX - 1)
#define POLICY_REQUEST_IDS       (UINT64_C(0xfffffffe) << 32) /* with any lower half */
#define HTTPS_STATUS_REQUEST_ID  (UINT64_MAX - 2)

/* A response that does not fit in a frame is replaced with an error. */
void outbox_respond(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		    uint64_t request_id, struct rpc_response response);
/* The request must fit in a frame. */
void outbox_send_request(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
			 uint64_t request_id, const struct rpc_request *request);
/* The request is addressed to `to`, and names no user. */
void outbox_request(struct outbox *outbox, const struct peer *to, enum link_purpose purpose,
		    uint64_t request_id, enum rpc_method method, struct bytes arguments);
