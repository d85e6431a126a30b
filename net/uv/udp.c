/* A gossip port's UDP socket on the libuv loop. */
#include "net/uv/udp.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"

/* Large enough to absorb a burst, such as a thousand members joining, while the loop is busy. */
#define SOCKET_BUFFER_SIZE (1 << 20)

static void on_datagram(void *context, struct addr from, struct bytes body)
{
	struct udp_socket *sock = context;
	struct event event = {.kind = EVENT_PACKET};

	event.packet.listener = sock->listener;
	event.packet.from = from;
	event.packet.body = body;
	sink_emit(&sock->sink, &event);
}

/* A read error does not close the socket, as the next read may succeed. */
static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct udp_socket *sock = poll->data;

	(void)status;
	(void)events;
	(void)recv_batch_read(sock->fd, sock->recv_batch, sock->sink.metrics, on_datagram, sock);
}

static int udp_bind(struct addr *addr)
{
	union sockaddr_any sa;
	socklen_t len = sockaddr_from_addr(*addr, &sa);
	int buffer_size = SOCKET_BUFFER_SIZE;
	int one = 1;

	must(len > 0);
	int fd = socket(sa.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0)
		return -1;
	if (addr->family == ADDR_V6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &one, sizeof one);
	(void)setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer_size, sizeof buffer_size);
	(void)setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &buffer_size, sizeof buffer_size);
	if (bind(fd, &sa.any, len) == 0 && getsockname(fd, &sa.any, &len) == 0) {
		*addr = addr_with_port(*addr, sockaddr_to_addr(&sa.any).port);
		return fd;
	}
	fd_close(fd);
	return -1;
}

int udp_open(struct udp_socket *sock, uv_loop_t *loop, enum listener_kind listener,
	     struct addr *addr, struct recv_batch *recv_batch, struct event_sink sink)
{
	int fd = udp_bind(addr);

	if (fd < 0)
		return errno;
	*sock = (struct udp_socket){
		.fd = fd, .listener = listener, .sink = sink, .recv_batch = recv_batch};
	int rc = uv_poll_init(loop, &sock->poll, fd);
	must(rc == 0);
	sock->poll.data = sock;
	rc = uv_poll_start(&sock->poll, UV_READABLE, on_readable);
	must(rc == 0);
	return 0;
}

void udp_send(struct udp_socket *sock, struct addr to, struct bytes body)
{
	(void)datagram_send(sock->fd, sock->sink.metrics, to, body);
}

static void on_closed(uv_handle_t *handle)
{
	struct udp_socket *sock = handle->data;

	close(sock->fd);
}

void udp_close(struct udp_socket *sock)
{
	uv_close((uv_handle_t *)&sock->poll, on_closed);
}
