/* Blocking RPC client for a node on another machine, over an encrypted channel. `join` and `doctor`
 * use it because it needs only the cluster key, not a running local node. Each connection uses a
 * throwaway identity, which a secure cluster allows only diagnostic requests. */
#pragma once

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/limits.h"
#include "core/proto/invite.h"
#include "core/proto/rpc.h"
#include "net/transport/channel.h"
#include "net/transport/connect_hint.h"

struct remote {
	int fd;
	struct addr addr; /* the peer */
	struct identity identity;
	struct channel_self self;
	struct channel channel;
	struct trust trust; /* of an enrolment link */
	struct buffer in;
	size_t in_consumed;
	uint64_t last_request_id;
	char error[RPC_ERROR_MAX + 1]; /* message for the last failure, local or remote */
};

/* Resolve `host[:port]` into at most `max` addresses; `port` is the default. Returns their number,
 * 0 if the text is invalid or does not resolve. */
uint32_t remote_resolve(const char *text, uint16_t port, struct addr *out, uint32_t max);
/* Test whether a TCP port accepts connections, without a handshake. */
enum connect_result remote_probe(struct addr to, int timeout_ms);

/* Connect and complete the handshake within timeout_ms. `from` is the source address, or zero for
 * any. On failure nothing is left open. */
enum connect_result remote_open(struct remote *r, const struct keyring *keyring, struct addr from,
				struct addr to, int timeout_ms);
/* Likewise, for an enrolment link to a secure invite's cluster. With an `identity`, the peer must be
 * a scheduler; with NULL, it may be any member. */
enum connect_result remote_open_enrolment(struct remote *r, const struct invite *invite,
					  const struct identity *identity, struct addr from,
					  struct addr to, int timeout_ms);
void remote_close(struct remote *r);
/* Send a request and append the response body to `body`. `node` addresses a particular node and may
 * be id_none. Returns the exit code, with `error` set on failure. */
MUST_USE int remote_call(struct remote *r, enum rpc_method method, struct id node,
			 struct bytes arguments, int timeout_ms, struct buffer *body);
/* The two halves of remote_call(). remote_send() returns false if the connection is closed. */
bool remote_send(struct remote *r, enum rpc_method method, struct id node, struct bytes arguments);
MUST_USE int remote_receive(struct remote *r, int timeout_ms, struct buffer *body);
/* Connect, make one call and close. Returns whether it succeeded. */
bool remote_call_once(const struct keyring *keyring, struct addr addr, enum rpc_method method,
		      struct bytes arguments, int timeout_ms, struct buffer *body);
