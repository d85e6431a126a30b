/* Relays RPC_SESSION_IO between clients and the helpers of this worker's sessions.
 *
 * The relay keeps no data, and has no timers. Whatever it cannot pass on gets a retryable error, and
 * the two ends repeat it. A helper runs as the job's account, so all that it can do here is answer
 * the requests of its own session. */
#pragma once

#include <sys/queue.h>

#include "core/proto/rpc.h"

struct event;
struct node;

struct session_relay {
	LIST_HEAD(, relayed_session) sessions;
	uint32_t count;
	uint64_t last_conn;
};

void session_relay_fini(struct session_relay *relay);
void session_relay_handle_request(struct node *n, const struct event *event,
				  const struct rpc_request *request);
/* Returns false unless this EVENT_DIALED, EVENT_INPUT or EVENT_CLOSED is a helper's. */
bool session_relay_handle_stream(struct node *n, const struct event *event);
