/* The channels of a session, which copy between descriptors and the stream. Client and helper use
 * the same code.
 *
 * A sender needs credit, which the receiver grants as it writes. So a channel whose reader has
 * stalled holds at most its window, and delays neither other channels nor signals. */
#pragma once

#include <poll.h>
#include <sys/queue.h>

#include "net/session/record.h"
#include "net/session/stream.h"

#define CHANNELS_MAX 1000u
/* Descriptors that the owner can wait for in channels_wait(). */
#define CHANNELS_OWN_FDS_MAX 4u

enum channel_kind {
	CHANNEL_FILES,      /* pipes or files */
	CHANNEL_TERMINAL,   /* its window stays small, so that Ctrl-C soon stops the output */
	CHANNEL_PTY,        /* the same, and the end of input is typed as Ctrl-D */
	CHANNEL_SOCKET,     /* half-close and resets are passed on */
	CHANNEL_CONNECTING, /* a socket that the owner has yet to approve */
};

struct channel {
	TAILQ_ENTRY(channel) link;
	uint32_t id;
	enum channel_kind kind;
	int read_fd, write_fd; /* -1 once that direction has ended */
	bool readable;
	bool write_blocks;   /* unless poll() allows it, and it is small */
	uint32_t drain_left; /* if not 0, see channel_drain() */
	uint32_t credit;     /* bytes that we may send */
	uint32_t window;
	uint32_t granted; /* bytes that the peer may still send */
	struct buffer unwritten;
	size_t unwritten_start;
	bool end_received;
	bool reset;             /* by either side */
	bool ends_with_session; /* the peer has reset it only because the session ends */
};

struct channels_owner {
	void *context;
	/* Gets RECORD_RESET and the records that concern no open channel. */
	void (*handle)(void *context, const struct record *record);
	/* A connection attempt has ended. Set the channel's kind, or reset it. */
	void (*connected)(void *context, struct channel *channel);
	/* Optional. May remove bytes that were read; returns the new length. */
	size_t (*filter)(void *context, uint8_t *data, size_t len);
};

struct channels {
	struct session_stream stream;
	struct channels_owner owner;
	TAILQ_HEAD(, channel) list;
	uint32_t count;
	size_t window_sum;
	struct buffer control; /* records that wait for room in the stream */
	uint64_t written;      /* bytes, by all channels */
	bool stopped;
	bool close_is_tagged; /* the peer has sent RECORD_CLOSE_IS_TAGGED */
	bool overflowed;      /* the peer provokes more of those than it reads */
	/* The first failure of a descriptor that is not a connection. For a pipe, EPIPE is none. */
	int read_errno, write_errno;
};

void channels_init(struct channels *c, struct channels_owner owner);
/* Resets the connections that are still open. */
void channels_fini(struct channels *c);

/* Takes the descriptors, of which one may be -1. There must be fewer than CHANNELS_MAX channels. */
struct channel *channels_add(struct channels *c, uint32_t id, enum channel_kind kind, int read_fd,
			     int write_fd);
/* The same for one descriptor in both directions. NULL, having closed it, if descriptors run out. */
struct channel *channels_add_duplex(struct channels *c, uint32_t id, enum channel_kind kind,
				    int fd);
struct channel *channels_find(const struct channels *c, uint32_t id);
/* End the channel's input as soon as it has nothing to read, although it has other writers. */
void channel_drain(struct channel *channel);
/* Abort a connection. The peer shows `message` to the user. */
void channels_reset(struct channels *c, struct channel *channel, const char *message);
/* Reset the connections with nothing to read or write, so the peer knows that it has all their data. */
void channels_reset_idle(struct channels *c);
/* Read no more input, because the session is over. What has arrived can still be written. */
void channels_stop_reading(struct channels *c);
/* Whether no channel has anything left to read, or to write. */
bool channels_have_read_all(const struct channels *c);
bool channels_have_written_all(const struct channels *c);
/* The number of channels that have yet to deliver the end of the peer's data. */
uint32_t channels_count_unfinished(const struct channels *c);

/* Queue a record, after all data that has been read. Its data is at most RECORD_TEXT_MAX long. */
void channels_send(struct channels *c, const struct record *record);
/* Returns false if the peer breaks the protocol. */
MUST_USE bool channels_receive(struct channels *c, const struct session_segment *segment);
/* Move queued records and available input into the stream. */
void channels_fill(struct channels *c);
/* Wait for a channel or one of `own`, whose `revents` are set, and write what can be written. */
void channels_wait(struct channels *c, struct pollfd *own, uint32_t own_count, int timeout_ms);
