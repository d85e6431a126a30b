/* Datagram reads and writes, and a gossip port's UDP socket on the libuv loop. */
#include "net/uv/udp.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "core/os/fd.h"
#include "net/os/sockaddr.h"
#include "net/os/udp_port.h"

/* Large enough to absorb a burst, such as a thousand members joining, while the loop is busy. */
#define SOCKET_BUFFER_SIZE (1 << 20)

static_assert(RECV_BUFFER_SIZE > PACKET_MAX, "oversized datagrams must be detectable");

/* True for ICMP errors caused by an earlier datagram. The socket itself is still usable. */
static bool is_peer_error(int errnum)
{
	return errnum == ECONNREFUSED || errnum == EHOSTUNREACH || errnum == ENETUNREACH ||
	       errnum == EHOSTDOWN || errnum == EPROTO || errnum == ENOPROTOOPT;
}

int datagrams_receive(int fd, enum listener_kind listener, struct recv_batch *batch,
		      const struct event_sink *sink)
{
	struct mmsghdr messages[RECV_BATCH_SIZE];
	struct iovec iov[RECV_BATCH_SIZE];
	union sockaddr_any from[RECV_BATCH_SIZE];

	for (uint32_t round = 0; round < PACKETS_PER_TURN / RECV_BATCH_SIZE; round++) {
		memset(messages, 0, sizeof messages);
		for (uint32_t i = 0; i < RECV_BATCH_SIZE; i++) {
			iov[i] = (struct iovec){batch->buffers[i], RECV_BUFFER_SIZE};
			messages[i].msg_hdr.msg_iov = &iov[i];
			messages[i].msg_hdr.msg_iovlen = 1;
			messages[i].msg_hdr.msg_name = &from[i];
			messages[i].msg_hdr.msg_namelen = sizeof from[i];
		}
		int received = recvmmsg(fd, messages, RECV_BATCH_SIZE, MSG_DONTWAIT, NULL);
		if (received < 0) {
			if (errno == EINTR || is_peer_error(errno))
				continue;
			return errno == EAGAIN ? 0 : errno;
		}
		for (int i = 0; i < received; i++) {
			struct event event = {.kind = EVENT_PACKET};

			if (messages[i].msg_len > PACKET_MAX) {
				metrics_add(sink->metrics, METRIC_DROPPED_BIG, 1);
				continue;
			}
			event.packet.listener = listener;
			event.packet.from = sockaddr_to_addr(&from[i].any);
			event.packet.body = bytes_of(batch->buffers[i], messages[i].msg_len);
			sink_emit(sink, &event);
		}
		if (received < (int)RECV_BATCH_SIZE)
			return 0;
	}
	return 0;
}

int datagram_send(int fd, struct metrics *metrics, struct addr to, struct bytes body)
{
	union sockaddr_any sa;
	socklen_t len = sockaddr_from_addr(to, &sa);

	must(body.len <= PACKET_MAX);
	must(len > 0);
	ssize_t n = sendto(fd, body.data, body.len, MSG_DONTWAIT | MSG_NOSIGNAL, &sa.any, len);
	if (n < 0 && is_peer_error(errno)) /* may concern an earlier datagram, so retry once */
		n = sendto(fd, body.data, body.len, MSG_DONTWAIT | MSG_NOSIGNAL, &sa.any, len);
	if (n < 0) {
		metrics_add(metrics, METRIC_PACKETS_UNSENT, 1);
		return errno;
	}
	return 0;
}

/* A read error does not close the socket, as the next read may succeed. */
static void on_readable(uv_poll_t *poll, int status, int events)
{
	struct udp_socket *sock = poll->data;

	(void)status;
	(void)events;
	(void)datagrams_receive(sock->fd, sock->listener, sock->recv_batch, &sock->sink);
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
	if (udp_port_bind(fd, *addr) && getsockname(fd, &sa.any, &len) == 0) {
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

void udp_close(struct udp_socket *sock)
{
	uv_close((uv_handle_t *)&sock->poll, NULL);
	close(sock->fd);
}
