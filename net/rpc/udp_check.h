/* Do datagrams come through? Where they are dropped and streams are not, a view lives on by its second ways, and nobody
 * sees what is wrong. So it can be asked for.
 *
 * Whoever wants to know asks both ends of a way at one time (RPC_UDP_CHECK): each sends the other a few empty datagrams, and
 * says whether one came from there. So each direction is known by itself. An empty datagram is for nobody else.
 *
 * Invariant: every call is answered once, at the first knock heard or when UDP_CHECK_DURATION_MS are over. */
#ifndef NET_RPC_UDP_CHECK_H
#define NET_RPC_UDP_CHECK_H

#include "core/base/pack.h"
#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/rpc.h"

#define UDP_CHECKS_MAX                                                                             \
	64u /* ways tried at one time: as many machines as are made to join one node at once */
#define UDP_CHECK_DURATION_MS 1500u /* how long is knocked and listened */

struct udp_check {
	struct event request; /* who asked */
	enum view view;
	struct id peer;
	struct addr to;
	uint64_t next_send_us; /* the next datagram to there */
	uint64_t deadline_us;  /* 0: free */
	bool responded;
};

struct udp_checks {
	struct udp_check *
		slots; /* UDP_CHECKS_MAX; NULL while there is none: it is rare that somebody asks */
};

/* A RPC_UDP_CHECK for a view that this node is in. Who calls from elsewhere is knocked at where he calls from, whatever he
 * says: nobody makes us send anything to a third. */
void udp_checks_start(struct udp_checks *checks, const struct event *event,
		      const struct rpc_request *request, struct outbox *outbox);
/* An empty datagram was opened. */
void udp_checks_receive(struct udp_checks *checks, enum view view, struct id sender,
			struct outbox *outbox);
void udp_checks_turn(struct udp_checks *checks, uint64_t now_us, struct outbox *outbox);
uint64_t udp_checks_deadline_us(const struct udp_checks *checks);
void udp_checks_fini(struct udp_checks *checks);

/* The arguments of a RPC_UDP_CHECK, appended; and whether a knock was heard, out of its answer. */
#ifndef CORE_PROTO_NODE_RPC_H
static inline enum err udp_check_request_encode(enum view view, struct id peer, struct addr addr,
						struct buffer *out)
{
	struct pack p;

	pack_init(&p, out);
	pack_array(&p, 3);
	pack_u64(&p, view);
	pack_id(&p, peer);
	pack_addr(&p, addr);
	return pack_end(&p);
}

static inline enum err udp_check_response_decode(struct bytes response, bool *received)
{
	struct unpack u;

	unpack_init(&u, response);
	uint32_t field_count = unpack_array(&u, 1);
	*received = unpack_bool(&u);
	unpack_skip(&u, field_count - (field_count > 0));
	return unpack_err(&u);
}

#endif

#endif
