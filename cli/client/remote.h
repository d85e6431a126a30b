/* A program's end of a channel to a node of another machine: for one that has a key, but is no member yet. Blocking,
 * with deadlines; no loop. It comes with an identity made for the occasion, and is forgotten with it. */
#ifndef CLI_CLIENT_REMOTE_H
#define CLI_CLIENT_REMOTE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/proto/identity.h"
#include "core/proto/rpc.h"
#include "net/transport/channel.h"

/* How far we came: what to do next differs with each. */
enum connect_result {
	CONNECT_OK,
	CONNECT_UNKNOWN_HOST, /* the name has no address */
	CONNECT_NO_ROUTE,     /* the network knows no way there */
	CONNECT_HOST_UNREACHABLE, /* somebody on the way says so: the machine is off, or a firewall rejects */
	CONNECT_REFUSED, /* the machine answers, the port does not: nobody listens, or a firewall rejects */
	CONNECT_TIMEOUT,           /* nothing comes back: the machine is off, or a firewall drops */
	CONNECT_HANDSHAKE_TIMEOUT, /* it takes the connection, and says nothing */
	CONNECT_HANDSHAKE_REJECTED, /* it listens, but does not talk with our key */
};

struct remote {
	int fd;
	struct addr addr; /* the one that answered */
	struct identity identity;
	struct channel_self self;
	struct channel channel;
	bool has_channel; /* channel and self are to be ended */
	struct buffer in;
	size_t in_consumed;
	uint64_t last_request_id; /* the last request's number */
	char error[200];          /* the other side's sentence, or ours */
};

/* `host[:port]` as an invite has it; several addresses of a name are all given, at most `max`. How many; 0: no such
 * name. */
uint32_t remote_resolve(const char *text, uint16_t port, struct addr *out, uint32_t max);
/* A bare connection, which is closed again: does the port answer? */
enum connect_result remote_probe(struct addr to, int timeout_ms);

/* Connects, from the address `from` where one is given, and shakes hands within wait_ms. On anything but CONNECT_OK
 * nothing is left open. */
enum connect_result remote_open(struct remote *r, const struct keyring *keyring, struct addr from,
				struct addr to, int timeout_ms);
void remote_close(struct remote *r);
/* One call with its packed arguments (empty: none), and its answer's body, appended to `body`. `node`: of which other one,
 * where the verb wants that. The exit code, with `why` when it is not 0. */
MUST_USE int remote_call(struct remote *r, enum rpc_method method, struct id node,
			 struct bytes arguments, int timeout_ms, struct buffer *body);
/* The two halves of it, for who has something to do meanwhile. False: the connection is closed. */
bool remote_send(struct remote *r, enum rpc_method method, struct id node, struct bytes arguments);
MUST_USE int remote_receive(struct remote *r, int timeout_ms, struct buffer *body);

#endif
