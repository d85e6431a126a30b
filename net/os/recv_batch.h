/* Datagram I/O. Reads are batched with recvmmsg() into buffers that all sockets of a loop share. */
#ifndef NET_OS_RECV_BATCH_H
#define NET_OS_RECV_BATCH_H

#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "net/metrics.h"

#define RECV_BATCH_SIZE  32u
#define RECV_BUFFER_SIZE 2048u /* larger than PACKET_MAX, to detect oversized datagrams */

struct recv_batch {
	uint8_t buffers[RECV_BATCH_SIZE][RECV_BUFFER_SIZE];
};

/* Pass up to PACKETS_PER_TURN waiting datagrams to `callback`. Those larger than PACKET_MAX, which
 * no node sends, are counted and dropped. Returns 0 or an errno. Errors that concern a single peer,
 * such as ECONNREFUSED, are ignored. */
int recv_batch_read(int fd, struct recv_batch *batch, struct metrics *metrics,
		    void (*callback)(void *context, struct addr from, struct bytes body),
		    void *context);
/* Send one datagram without blocking or queueing. Returns 0, or an errno after counting it as
 * unsent. */
int datagram_send(int fd, struct metrics *metrics, struct addr to, struct bytes body);

#endif
