/* The UDP driver for one gossip port. The multicast driver shares its reads and writes.
 *
 * Errors never close the socket. A datagram that the kernel refuses is counted and dropped, since
 * gossip tolerates loss. */
#pragma once

#include <uv.h>

#include "net/uv/sink.h"

#define RECV_BATCH_SIZE  32u
#define RECV_BUFFER_SIZE 2048u /* larger than PACKET_MAX, to detect oversized datagrams */

/* Buffers for recvmmsg(), which all sockets of a loop share. */
struct recv_batch {
	uint8_t buffers[RECV_BATCH_SIZE][RECV_BUFFER_SIZE];
};

struct udp_socket {
	uv_poll_t poll;
	int fd;
	enum listener_kind listener;
	struct event_sink sink;
	struct recv_batch *recv_batch;
};

/* Bind to `addr` and emit each datagram as an EVENT_PACKET for `listener`. A port of 0 is replaced
 * with the assigned port. `recv_batch` may be shared and must outlive the socket. Returns 0, or an
 * errno with nothing left open. */
int udp_open(struct udp_socket *sock, uv_loop_t *loop, enum listener_kind listener,
	     struct addr *addr, struct recv_batch *recv_batch, struct event_sink sink);
void udp_send(struct udp_socket *sock, struct addr to, struct bytes body);
/* `sock` must stay valid until the loop has run again. */
void udp_close(struct udp_socket *sock);

/* Emit up to PACKETS_PER_TURN waiting datagrams as EVENT_PACKET. Those larger than PACKET_MAX, which
 * no node sends, are counted and dropped. Returns 0 or an errno. Errors that concern a single peer,
 * such as ECONNREFUSED, are ignored. */
int datagrams_receive(int fd, enum listener_kind listener, struct recv_batch *batch,
		      const struct event_sink *sink);
/* Send one datagram without blocking or queueing. Returns 0, or an errno after counting it as
 * unsent. */
int datagram_send(int fd, struct metrics *metrics, struct addr to, struct bytes body);
