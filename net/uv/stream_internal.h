/* What streams are made of. Private to stream_uv.c (connections) and listen_uv.c (how strangers come in). */
#ifndef NET_UV_STREAM_INTERNAL_H
#define NET_UV_STREAM_INTERNAL_H

#include <sys/un.h>

#include "net/uv/stream.h"

#define LISTENERS_MAX   4u
#define WRITE_BATCH_MAX 8u /* outputs of one turn that leave with one call */

enum stream_state { STREAM_DIALLING, STREAM_OPEN, STREAM_FLUSHING, STREAM_CLOSING };

struct stream {
	union {
		uv_handle_t handle;
		uv_stream_t stream;
		uv_tcp_t tcp;
		uv_pipe_t pipe;
	};
	struct streams *owner;
	struct stream *next;  /* in its bucket */
	struct stream *dirty; /* has gathered output; the list ends with itself */
	uint64_t conn;
	enum stream_state state;
	enum err err;         /* CLOSED: why */
	bool suppress_events; /* nothing is told of it any more */
	bool congested;       /* and the node knows */
	uint32_t pending_count;
	uv_buf_t pending[WRITE_BATCH_MAX];
	union {
		uv_connect_t connect;
		uv_shutdown_t shutdown;
	};
};

struct listener {
	union {
		uv_handle_t handle;
		uv_stream_t stream;
		uv_tcp_t tcp;
		uv_pipe_t pipe;
	};
	struct streams *owner;
	enum listener_kind kind;
	uv_timer_t accept_timer; /* more have come than one turn takes */
	uint64_t turn_ms;
	uint32_t accepted; /* in that turn */
};

struct streams {
	uv_loop_t *loop;
	struct addr source_addr;
	struct event_sink sink;
	struct listener listeners[LISTENERS_MAX];
	uint32_t listener_count;
	uint32_t open_handles; /* not yet closed */
	bool closing;
	uv_timer_t close_timer; /* closing */
	uint64_t last_conn;     /* accepted */
	struct stream **buckets;
	uint32_t bucket_count; /* a power of two */
	struct stream *dirty;
	uint32_t count; /* streams in the table */
	char local_path[sizeof((struct sockaddr_un *)NULL)->sun_path];
	uint8_t read_buffer[INPUT_MAX];
};

/* stream_uv.c */
struct stream *stream_new(struct streams *s, bool local);
/* Gives it its number and its place in the table. */
void stream_register(struct stream *stream, uint64_t conn);
/* It is connected: from now on it is read. */
void stream_start_reading(struct stream *stream);
/* One handle of this table is closed. */
void streams_handle_closed(struct streams *s);
/* listen_uv.c */
void listeners_close(struct streams *s);

#endif
