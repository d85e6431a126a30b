/* Datagrams off one socket, many with one call, into a tray that all sockets of a loop share. */
#ifndef NET_OS_RECV_BATCH_H
#define NET_OS_RECV_BATCH_H

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "net/metrics.h"

#define RECV_BATCH_SIZE  32u
#define RECV_BUFFER_SIZE 2048u /* above PACKET_MAX, so that a longer one is seen to be too long */

struct recv_batch {
	uint8_t buffers[RECV_BATCH_SIZE][RECV_BUFFER_SIZE];
};

/* Hands each datagram that waits to `each`, at most PACKETS_PER_TURN; those above PACKET_MAX (nobody of
 * ours sends these) are dropped and counted. Returns 0, or the errno that ended it: errors that
 * only concern one peer (ECONNREFUSED) do not. */
int recv_batch_read(int fd, struct recv_batch *batch, struct metrics *metrics,
		    void (*callback)(void *context, struct addr from, struct bytes body),
		    void *context);
/* One datagram, now or never. Returns 0 or an errno: then it is counted as unsent. */
int datagram_send(int fd, struct metrics *metrics, struct addr to, struct bytes body);

#endif
