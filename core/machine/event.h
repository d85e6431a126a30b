/* What the doors tell a core: one thing happened.
 *
 * Time, randomness, packets and disk completions come in as events; nothing in a core asks for them. An event and its
 * bytes live for one step: copy what you keep. A core ignores the kinds it does not know. */
#ifndef CORE_MACHINE_EVENT_H
#define CORE_MACHINE_EVENT_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/machine/notification.h"
#include "core/proto/frame_types.h"
#include "core/proto/view.h"

/* One end of a stream, or whom to open one to. A non-zero link names exactly that stream and is preferred; else the
 * node's own stream to `id` (of the same purpose) is used; else `addr` is dialled. */
struct peer {
	struct id id;
	struct addr addr;
	uint64_t link;
};

enum event_kind {
	/* for every core */
	EVENT_WAKE,      /* the deadline has come, or may have: a stale wake-up is harmless */
	EVENT_DATAGRAM,  /* an opened datagram */
	EVENT_BEACON,    /* an opened multicast beacon */
	EVENT_MULTICAST, /* beacons can be sent and heard: at each new beginning; or no more: err */
	EVENT_LINK,      /* a stream to a peer stands, or fell */
	EVENT_FRAME,     /* an opened frame, its sender's right to it checked */
	EVENT_DISK,      /* SYNC, PUT, CUT, DROP, MOVE with a token ended */
	EVENT_READ, /* READ ended: bytes, or an error; fewer bytes than asked means the end of the file */
	EVENT_VERIFIED,     /* VERIFY ended */
	EVENT_RESOLVED,     /* RESOLVE ended */
	EVENT_FETCHED,      /* FETCH ended: core/proto/fetch.h */
	EVENT_KEEPER,       /* the worker's keeper came, said something, or went */
	EVENT_SIGNAL,       /* the operator's wish */
	EVENT_NOTIFICATION, /* a sibling's word, carried by the node */
	/* raw, between the doors and the node only */
	EVENT_PACKET,    /* a sealed datagram came in at a door */
	EVENT_ACCEPTED,  /* conn: a stranger connected */
	EVENT_DIALED,    /* conn: DIAL succeeded, or failed with err */
	EVENT_INPUT,     /* conn: bytes came */
	EVENT_CLOSED,    /* conn: gone; the last event of it */
	EVENT_CONGESTED, /* conn: much waits to be written there; or not any more */
	/* raw, between the doors and the keeper only */
	EVENT_AGENT,        /* the agent came (up), said something (body), or went */
	EVENT_SPAWNED,      /* SPAWN done: pid, or an error */
	EVENT_EXITED,       /* a child ended */
	EVENT_CHILD_OUTPUT, /* exited.pid, out_size, err_size: a child that runs wrote more */
};

enum node_signal {
	SIGNAL_STOP,        /* end in order: SIGTERM, SIGINT */
	SIGNAL_RELOAD,      /* SIGHUP: the configuration has changed */
	SIGNAL_LOG_MEMBERS, /* SIGUSR1: log the member lists */
};

/* Where a raw packet or connection came in. */
enum listener_kind {
	LISTENER_SCHEDULERS, /* P+1000 */
	LISTENER_ALL,        /* P+2000 */
	LISTENER_RPC,        /* P, streams only */
	LISTENER_MULTICAST,
	LISTENER_LOCAL, /* the Unix socket */
};

struct event {
	enum event_kind kind;
	uint64_t now_us;  /* CLOCK_BOOTTIME: goes on while the machine sleeps */
	uint64_t wall_us; /* CLOCK_REALTIME, for stamps only: may jump */
	union {
		struct {
			enum view view;
			struct addr from;
			struct id sender; /* who sealed it */
			uint64_t boot;
			struct bytes body;
		} datagram;
		struct {
			struct addr from;
			struct id sender;
			struct bytes body;
		} beacon;
		struct {
			enum err err;
		} multicast;
		struct {
			struct peer peer;
			enum link_purpose purpose;
			bool up;
			bool broken; /* down by reset or end of file, not by our own or a timeout's will */
		} link;
		struct {
			struct peer peer;
			enum link_purpose purpose;
			uint8_t type;
			uint64_t request_id;
			struct bytes body;
			uint32_t uid;  /* of a local client */
			uint64_t boot; /* the life of the node that said it */
		} frame;
		struct {
			uint64_t token;
			enum err err;
		} disk;
		struct {
			uint64_t token;
			enum err err;
			struct bytes body;
			uint64_t
				free_bytes; /* bytes that the disk has left, where none were asked for; 0: not known */
		} read;
		struct {
			uint64_t token;
			bool valid;
		} verified;
		struct {
			uint64_t token;
			enum err err;
			const struct addr *addrs;
			uint32_t count;
		} resolved;
		struct {
			uint64_t token;
			struct bytes body;
		} fetched;
		struct {
			bool up;
			struct bytes body; /* empty: only `up` changed */
		} keeper;
		enum node_signal signal;
		struct notification notification;
		struct {
			enum listener_kind listener;
			struct addr from;
			struct bytes body;
		} packet;
		struct {
			uint64_t conn;
			enum listener_kind listener; /* ACCEPTED */
			struct addr from;            /* ACCEPTED */
			uint32_t uid;                /* ACCEPTED at LISTENER_LOCAL */
			enum err err;                /* DIALED; CLOSED: why */
			struct bytes body;           /* INPUT */
			bool congested;              /* CROWDED */
		} stream;
		struct {
			bool up;
			struct bytes body;
		} agent;
		struct {
			uint64_t token;
			int32_t pid;
			enum err err;
			int32_t errnum;
			const char *reason; /* a sentence that says more; NULL: none */
			const char *
				failed_call; /* the failing system call, its path and its error; NULL: unknown */
			bool workdir_missing;
		} spawned;
		struct {
			int32_t pid;
			int32_t status;    /* as from waitpid */
			uint64_t out_size; /* bytes it wrote */
			uint64_t err_size;
			bool oom_killed; /* something of it was killed, for it had used up its memory */
			bool clean;      /* it wrote nothing, and its directory is put by */
			bool output_lost; /* the disk did not take all that it wrote */
		} exited;
	};
};

#endif
