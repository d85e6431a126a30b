/* Pipelined RPC calls to the agent's local socket.
 *
 * Calls are sorted into lanes, each with its own connection and a window of outstanding calls. The
 * windows bound the work that HTTP adds to one turn of the agent, and keep long polls, large
 * listings and a hung director from delaying other calls. Excess calls wait here. */
#pragma once

#include <sys/queue.h>
#include <uv.h>

#include "net/http/base/exchange.h"

/* The unanswered calls of one exchange. */
LIST_HEAD(agent_calls, agent_call);

struct agent_caller {
	struct agent_calls *calls;
	struct exchange *exchange;
	exchange_rpc_fn *done;
	uint32_t tag;
};

/* A lane connects when it has a call to send. The link lasts as long as the process. */
struct agent_link *agent_link_open(uv_loop_t *loop, const char *socket_path);
/* Queue a call. If `token` is NULL, it has the rights of our Unix user. Every outcome, including
 * overload and a lost connection, is delivered later as a response, unless `caller` is zero. */
void agent_link_call(struct agent_link *link, const struct rpc_request *request,
		     const struct bytes *token, struct agent_caller caller);
/* Drop the calls that are not sent yet, and discard the responses to the others. */
void agent_link_cancel(struct agent_calls *calls);
/* Send what the windows allow. Call before the loop sleeps. Runs no callbacks. */
void agent_link_flush(struct agent_link *link);
