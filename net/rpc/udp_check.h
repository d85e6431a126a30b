/* Do datagrams come through? Where they are dropped and streams are not, a view lives on by its second ways, and nobody
 * sees what is wrong. So it can be asked for.
 *
 * Whoever wants to know asks both ends of a way at one time (CALL_KNOCK): each sends the other a few empty datagrams, and
 * says whether one came from there. So each direction is known by itself. An empty datagram is for nobody else.
 *
 * Invariant: every call is answered once, at the first knock heard or when KNOCK_MS are over. */
#ifndef NET_RPC_UDP_CHECK_H
#define NET_RPC_UDP_CHECK_H

#include "core/machine/event.h"
#include "core/machine/outbox.h"
#include "core/proto/rpc.h"

#define KNOCKS_MAX                                                                                 \
	64u /* ways tried at one time: as many machines as are made to join one node at once */
#define KNOCK_MS 1500u /* how long is knocked and listened */

struct knock {
	struct event call; /* who asked */
	enum view view;
	struct id who;
	struct addr to;
	uint64_t next_us; /* the next datagram to there */
	uint64_t end_us;  /* 0: free */
	bool answered;
};

struct knocks {
	struct knock
		*list; /* KNOCKS_MAX; NULL while there is none: it is rare that somebody asks */
};

/* A CALL_KNOCK for a view that this node is in. Who calls from elsewhere is knocked at where he calls from, whatever he
 * says: nobody makes us send anything to a third. */
void knocks_ask(struct knocks *k, const struct event *e, const struct call *call,
		struct outbox *outbox);
/* An empty datagram was opened. */
void knocks_hear(struct knocks *k, enum view view, struct id sender, struct outbox *outbox);
void knocks_turn(struct knocks *k, uint64_t now_us, struct outbox *outbox);
uint64_t knocks_deadline_us(const struct knocks *k);
void knocks_fini(struct knocks *k);

/* The arguments of a CALL_KNOCK, appended; and whether a knock was heard, out of its answer. */
MUST_USE enum err knock_put(enum view view, struct id who, struct addr at, struct buffer *out);
MUST_USE enum err knock_heard(struct bytes answer, bool *heard);

#endif
