/* Non-blocking datagram reads and writes. */
#include "net/os/recv_batch.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>

#include "core/base/limits.h"
#include "core/base/must.h"
#include "net/os/sockaddr.h"

_Static_assert(RECV_BUFFER_SIZE > PACKET_MAX, "oversized datagrams must be detectable");

/* True for ICMP errors caused by an earlier datagram. The socket itself is still usable. */
static bool is_peer_error(int errnum)
{
	return errnum == ECONNREFUSED || errnum == EHOSTUNREACH || errnum == ENETUNREACH ||
	       errnum == EHOSTDOWN || errnum == EPROTO || errnum == ENOPROTOOPT;
}

int recv_batch_read(int fd, struct recv_batch *batch, struct metrics *metrics,
		    void (*callback)(void *context, struct addr from, struct bytes body),
		    void *context)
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
			if (messages[i].msg_len > PACKET_MAX) {
				metrics_add(metrics, METRIC_DROPPED_BIG, 1);
				continue;
			}
			callback(context, sockaddr_to_addr(&from[i].any),
				 bytes_of(batch->buffers[i], messages[i].msg_len));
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
