/* Stream driver state, private to stream.c and listen.c. */
#pragma once

#include <sys/queue.h>
#include <sys/un.h>

#include "net/uv/account_lookup.h"
#include "net/uv/stream.h"

#define WRITE_BATCH_MAX 8u /* buffers gathered into one writev() */

enum stream_state { STREAM_DIALLING, STREAM_OPEN, STREAM_FLUSHING, STREAM_CLOSING };

struct stream {
	union {
		uv_handle_t handle;
		uv_stream_t stream;
		uv_tcp_t tcp;
		uv_pipe_t pipe;
	};
	struct streams *owner;
	LIST_ENTRY(stream) bucket_entry;
	LIST_ENTRY(stream) dirty_entry; /* linked while pending_count > 0 */
	uint64_t conn;
	enum stream_state state;
	enum err err;         /* reason to report in EVENT_CLOSED */
	bool suppress_events; /* a failed dial gets no EVENT_CLOSED */
	bool congested;       /* as last reported to the node */
	uint32_t pending_count;
	uv_buf_t pending[WRITE_BATCH_MAX];       /* borrowed until stream_flush() */
	struct buffer *storage[WRITE_BATCH_MAX]; /* of each of those, or NULL */
	union {
		uv_connect_t connect;
		uv_shutdown_t shutdown;
	};
};

LIST_HEAD(stream_list, stream);

struct listener {
	union {
		uv_handle_t handle;
		uv_tcp_t tcp;
		uv_pipe_t pipe;
	};
	struct streams *owner;
	enum listener_kind kind;
	int fd; /* the socket of `handle` once it listens, and `poll` is open; or -1 */
	uv_poll_t poll;
	uv_timer_t accept_timer; /* resumes accepting after a failure */
};

struct streams {
	uv_loop_t *loop;
	struct addr source_addr;
	struct event_sink sink;
	struct listener listeners[LISTENERS_MAX];
	uint32_t listener_count;
	uint32_t open_handles; /* the driver is freed when the last one has closed */
	bool closing;
	uv_timer_t close_timer; /* limits the final flush */
	uint64_t last_conn;     /* number of the last accepted connection */
	struct stream_list *buckets;
	uint32_t bucket_count;           /* a power of two */
	struct stream_list dirty;        /* streams with output for stream_flush() */
	uint32_t count;                  /* streams in the table */
	struct account_lookup *accounts; /* NULL until a user other than root connects */
	char local_path[sizeof((struct sockaddr_un *)NULL)->sun_path];
	uint8_t read_buffer[INPUT_MAX];
};

/* Allocate a stream with a Unix socket handle if `local`, or else a TCP handle. */
struct stream *stream_new(struct streams *s, bool local);
/* Add the stream to the table under the number `conn`. */
void stream_register(struct stream *stream, uint64_t conn);
struct stream *stream_find(const struct streams *s, uint64_t conn);
/* Mark a connected stream as open, set its TCP options and start reading. */
void stream_start_reading(struct stream *stream);
/* Call from each handle's close callback. Frees `s` after the last one. */
void streams_handle_closed(struct streams *s);
