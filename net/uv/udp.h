/* The UDP driver for one gossip port.
 *
 * Errors never close the socket. A datagram that the kernel refuses is counted and dropped, since
 * gossip tolerates loss. */
#ifndef NET_UV_UDP_H
#define NET_UV_UDP_H

#include <uv.h>

#include "net/os/recv_batch.h"
#include "net/uv/sink.h"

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

#endif
