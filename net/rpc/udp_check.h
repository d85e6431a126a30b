/* UDP connectivity check between two nodes.
 *
 * If a firewall drops UDP but allows TCP, SWIM keeps working through its fallbacks and the fault
 * goes unnoticed. To test for it, a client sends RPC_UDP_CHECK to both nodes at once. Each sends
 * the other a few empty datagrams and reports whether it received any, which tests each direction
 * separately. Empty datagrams have no other use.
 *
 * Invariant: every request gets one response, at the first datagram from the peer or after
 * UDP_CHECK_DURATION_MS. */
#pragma once

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/rpc.h"

/* Concurrent checks; more are refused. Sized for many machines joining through one node at once. */
#define UDP_CHECKS_MAX        64u
#define UDP_CHECK_DURATION_MS 1500u

struct udp_check {
	struct event request; /* the request frame, without its body */
	enum view view;
	struct id peer;
	struct addr to;
	uint64_t next_send_us;
	uint64_t deadline_us; /* 0 marks a free slot */
	bool responded;
};

struct udp_checks {
	/* UDP_CHECKS_MAX slots; NULL while no check is running */
	struct udp_check *slots;
};

/* Handle an RPC_UDP_CHECK for a view that this node is in. For a remote caller, datagrams go to the
 * caller's own IP whatever the request names, so that the node cannot be aimed at a third party. */
void udp_checks_start(struct udp_checks *checks, const struct event *event,
		      const struct rpc_request *request, struct outbox *outbox);
/* Handle an authenticated empty datagram. */
void udp_checks_receive(struct udp_checks *checks, enum view view, struct id sender,
			struct outbox *outbox);
void udp_checks_turn(struct udp_checks *checks, uint64_t now_us, struct outbox *outbox);
uint64_t udp_checks_deadline_us(const struct udp_checks *checks);
void udp_checks_fini(struct udp_checks *checks);
