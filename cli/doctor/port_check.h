/* Tests one gossip port of a peer: a TCP connection to it, and UDP in each direction.
 *
 * For UDP, both ends send probes and report whether they received the other's
 * (net/rpc/udp_check.h). A running local node does this for our end. Otherwise this module binds
 * the node's port itself, which does not keep a node from starting (net/os/udp_port.c). */
#pragma once

#include "cli/client/local.h"
#include "cli/client/remote.h"
#include "core/proto/view.h"
#include "net/transport/connect_hint.h"

/* The local end of the test. */
struct port_check_local {
	const struct keyring *ring;
	const struct keyring *scheduler_ring; /* for the schedulers view; may be NULL or empty */
	struct addr addr;                     /* the private address and port */
	struct client *node; /* connected to the local node; NULL if none is running */
	struct id id;        /* of that node */
};

struct port_check {
	struct addr local_addr, peer_addr;    /* with the view's gossip ports */
	enum connect_result tcp;              /* result of connecting to the peer */
	bool udp_checked;                     /* if false, `error` has the reason */
	bool udp_outbound_ok, udp_inbound_ok; /* valid if `udp_checked` */
	char error[160];
};

/* `remote` is connected to the node `id`, whose private address and port are `peer_addr`. Takes up
 * to 6 s if packets are dropped. */
struct port_check port_check_run(const struct port_check_local *local, struct remote *remote,
				 struct id id, struct addr peer_addr, enum view view);
/* Describe failure number `i`, counted from 0. Returns false if there are no more. */
bool port_check_failure(const struct port_check *result, uint32_t i, struct connect_hint *out);
/* Whether the peer can connect to the running local node `id` at `addr`. If not, sets `hint`. */
bool port_check_inbound_tcp(struct remote *remote, struct id id, struct addr addr, bool is_secure,
			    struct connect_hint *hint);
