/* The door of one gossip port for datagrams.
 *
 * No error of a peer closes it: what the kernel refuses to send is counted and forgotten, for gossip asks again. */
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

/* Binds `at`; its packets are told as EVENT_PACKET of `door`. Returns 0 or the errno of what failed; nothing is left
 * then. `tray` is shared and outlives the door. The socket's own port is in `at` when that was 0. */
int udp_open(struct udp_socket *sock, uv_loop_t *loop, enum listener_kind listener,
	     struct addr *addr, struct recv_batch *recv_batch, struct event_sink sink);
void udp_send(struct udp_socket *sock, struct addr to, struct bytes body);
/* The memory is free again once the loop has run. */
void udp_close(struct udp_socket *sock);

#endif
