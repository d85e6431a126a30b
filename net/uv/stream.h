/* The stream driver: inbound and outbound TCP connections, and the local Unix socket.
 *
 * Accepted connections are numbered from 1. The node numbers dialled ones from a separate range
 * (net/transport/link.h). Memory per connection is bounded: input is delivered as it arrives, and
 * more than CHANNEL_QUEUE_MAX of queued output closes the connection.
 *
 *           ACCEPTED               stream_hangup            all written            CLOSED
 *   (new) -----------------> OPEN --------------> FLUSHING ------------> CLOSING --------> (freed)
 *     |                      ^  |                                         ^   ^
 *     | stream_dial   DIALED |  +--- end of file, error or full queue ----+   |
 *     v                      |                                                |
 *   DIALLING ----------------+------ failure or stream_hangup ----------------+
 *
 * Invariants:
 *  1. ACCEPTED or a successful DIALED is followed by exactly one CLOSED, the connection's last
 *     event. A failed DIALED is itself the last event. A hangup while dialling yields only CLOSED.
 *  2. No INPUT follows stream_hangup().
 *  3. No event is delivered from within stream_dial(), stream_write(), stream_hangup() or
 *     stream_flush(). */
#pragma once

#include <uv.h>

#include "net/uv/sink.h"

#define LISTENERS_MAX 4u

struct streams; /* opaque */

/* Duplicates of the listening TCP sockets. */
struct held_ports {
	int fds[LISTENERS_MAX];
	uint32_t count;
};

/* Outbound connections use `source_addr`. ADDR_NONE lets the kernel choose. */
struct streams *streams_open(uv_loop_t *loop, struct addr source_addr, struct event_sink sink);
/* Bind and listen, but accept nothing until streams_start_accepting(). A port of 0 in `addr` is
 * replaced with the assigned port. Returns 0 or an errno. */
int streams_listen(struct streams *s, enum listener_kind kind, struct addr *addr);
/* Listen on the Unix socket `path`, with mode 0600, or 0660 if it admits its group. For root that
 * group is witan, where it exists. A stale socket is replaced. Returns 0 or an errno: EADDRINUSE if
 * another process listens there, EEXIST if the path is not a socket. */
int streams_listen_local(struct streams *s, const char *path, bool admits_group);
void streams_start_accepting(struct streams *s);
/* Keep the TCP ports open beyond streams_close(), until held_ports_close(). Connections then wait
 * instead of being refused. */
struct held_ports streams_hold_ports(struct streams *s);
void held_ports_close(struct held_ports *held);
void stream_dial(struct streams *s, uint64_t conn, struct addr to);
/* Connect to a session's helper. It is open at once, so DIALED reports only a failure:
 * ERR_NOT_FOUND if there is no such helper. */
void stream_dial_session(struct streams *s, uint64_t conn, struct bytes name);
/* Queue `body`, which must stay valid until stream_flush() has written or copied it. An unknown
 * `conn` is ignored, since the connection may just have closed. */
void stream_write(struct streams *s, uint64_t conn, struct bytes body);
/* The same for an effect's body. What the socket does not take at once is not copied: the stream
 * takes `storage`, unless that is NULL. */
void stream_write_stored(struct streams *s, uint64_t conn, struct bytes body,
			 struct buffer *storage);
void stream_hangup(struct streams *s, uint64_t conn);
void stream_flush(struct streams *s);
/* True if the TCP connection is open, and the other end has acknowledged all its output. A kernel
 * does that even while its process reads nothing. */
bool stream_is_acked(const struct streams *s, uint64_t conn);
/* Release the pages of the read buffer. */
void streams_trim(struct streams *s);
/* Stop emitting events, and flush pending output for up to EXIT_FLUSH_MS. The driver is freed
 * asynchronously, once the loop has closed all its handles. */
void streams_close(struct streams *s);
