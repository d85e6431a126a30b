/* Sends a frame, or the error that takes its place. */
#include "net/node/congestion.h"

#include "core/base/must.h"
#include "net/node/dispatch.h"
#include "net/node/internal.h"
#include "net/transport/link.h"

#define ERROR_CONGESTED "the link to the director is congested; try again"
/* Room that requests and responses leave to the other frames, and to the errors of FORWARDS_MAX requests. */
#define RESERVED_BYTES (1u << 20)
/* Further room that large frames leave to small ones. */
#define SMALL_FRAME_MAX      4096u
#define SMALL_RESERVED_BYTES (1u << 20)

static bool has_room(const struct node *n, const struct effect *effect)
{
	const size_t len = effect->frame.body.len;
	const size_t reserved = RESERVED_BYTES + (len > SMALL_FRAME_MAX ? SMALL_RESERVED_BYTES : 0);

	return len + reserved <= links_queue_room(n->links, &effect->frame.peer, PURPOSE_RPC);
}

/* The request has been handled, so this is like a response that was lost. */
static void send_error_instead(struct node *n, const struct effect *response)
{
	const struct rpc_response error = {.code = EXIT_NO_DIRECTOR,
					   .kind = RPC_ERROR_OUTCOME_UNKNOWN,
					   .error = BYTES(ERROR_CONGESTED)};
	AUTO_BUFFER body = BUFFER_INIT(SMALL_FRAME_MAX);
	struct effect effect = *response;

	must_ok(rpc_response_encode(&error, &body));
	if (body.len < response->frame.body.len) {
		effect.frame.body = buffer_bytes(&body);
		effect.storage = NULL;
	}
	links_send(n->links, n->now_us, &effect, n->outbox);
}

void congestion_send_frame(struct node *n, const struct effect *effect)
{
	const bool is_congested = effect->frame.purpose == PURPOSE_RPC && !has_room(n, effect);

	if (is_congested && effect->frame.type == FRAME_RESPONSE)
		send_error_instead(n, effect);
	else if (is_congested && effect->frame.type == FRAME_REQUEST &&
		 router_refuse_unsent(n->router, effect->frame.request_id, ERROR_CONGESTED,
				      n->effects))
		node_dispatch_effects(n, COMPONENT_RPC);
	else
		links_send(n->links, n->now_us, effect, n->outbox);
}
