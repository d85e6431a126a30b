/* The frame types used on streams: their wire numbers and permitted senders.
 *
 * A frame has a type, a request id and a body. The body is one msgpack array unless noted, and its
 * codec belongs to the module that owns the message. A frame from a sender that is not permitted is
 * dropped and counted. A type that is not in the table cannot be sent. */
#pragma once

#include <stdint.h>

enum frame_sender {
	FROM_SCHEDULER = 1,
	FROM_WORKER = 2,
	FROM_CLIENT = 4, /* a program on the local socket */
	FROM_MEMBER = 8, /* a node with a member-only certificate */
	FROM_NODE = FROM_SCHEDULER | FROM_WORKER,
	FROM_PEER = FROM_NODE | FROM_MEMBER,
	FROM_ANY = FROM_PEER | FROM_CLIENT,
};

/* The columns are: name, wire number, permitted senders. */
#define FRAME_TYPES(X)                                                                             \
	X(FRAME_GOSSIP, 1, FROM_PEER) /* a view, then messages (gossip/message.h) */               \
	X(FRAME_STORE, 2, FROM_NODE)  /* one store message (sched/store/) */                       \
	X(FRAME_ATTACH, 10,                                                                        \
	  FROM_NODE) /* 10 to 19: sched/shared/proto/messages/worker_protocol.h */                 \
	X(FRAME_ATTACH_RESPONSE, 11, FROM_SCHEDULER)                                               \
	X(FRAME_ASSIGNMENT, 12, FROM_SCHEDULER)                                                    \
	X(FRAME_REPORT, 13, FROM_NODE)                                                             \
	X(FRAME_REPORT_ACK, 14, FROM_SCHEDULER)                                                    \
	X(FRAME_LEASE_REQUEST, 15, FROM_NODE)                                                      \
	X(FRAME_LEASE_GRANT, 16, FROM_SCHEDULER)                                                   \
	X(FRAME_KILL, 17, FROM_SCHEDULER)     /* cancel or abort an attempt */                     \
	X(FRAME_ANNOUNCE, 18, FROM_SCHEDULER) /* a new director asks workers to attach */          \
	X(FRAME_TIMEOUT, 19, FROM_SCHEDULER)  /* change the timeout of an attempt */               \
	X(FRAME_SESSION, 25, FROM_SCHEDULER)  /* an assignment that joins a running attempt */     \
	X(FRAME_MOVE_REQUEST, 28,                                                                  \
	  FROM_NODE) /* sched/shared/proto/results/result_moves.h, as is the next */               \
	X(FRAME_MOVE_STATES, 29, FROM_SCHEDULER)                                                   \
	X(FRAME_STOP_REQUEST, 30, FROM_NODE) /* net/node/planned_stop.h, as is the next */         \
	X(FRAME_STOP_READY, 31, FROM_SCHEDULER)                                                    \
	X(FRAME_RESULT_CHECKS, 32,                                                                 \
	  FROM_NODE) /* sched/shared/proto/results/result_checks.h, as is the next */              \
	X(FRAME_RESULT_STATES, 33, FROM_SCHEDULER)                                                 \
	X(FRAME_TIMEOUT_ANSWER, 34, FROM_NODE) /* sched/shared/proto/messages/worker_protocol.h */ \
	X(FRAME_REBOOT_FAILED, 41, FROM_NODE)  /* sched/shared/proto/messages/reboot_protocol.h */ \
	X(FRAME_REBOOT, 40, FROM_SCHEDULER)    /* likewise */                                      \
	X(FRAME_PROBLEMS, 42, FROM_NODE)       /* net/node/problem_reports.h */                    \
	X(FRAME_REQUEST, 20, FROM_ANY)         /* core/proto/rpc.h */                              \
	X(FRAME_RESPONSE, 21, FROM_PEER)       /* a response, or one part of it */

enum frame_type {
#define X(name, number, from) name = number,
	FRAME_TYPES(X)
#undef X
};

/* Carries a node's new certificate. The link manager handles it; no core sends or receives one. */
#define FRAME_CERTIFICATE 3u

/* A mask of enum frame_sender; 0 for an unknown type. */
uint8_t frame_allowed_senders(uint8_t type);

/* Each purpose has its own connection to a peer, so that bulk data never delays a vote. */
enum link_purpose {
	PURPOSE_GOSSIP = 1,
	PURPOSE_RPC = 2,
	PURPOSE_STORE = 3,
	PURPOSE_BULK = 4,
	PURPOSE_LOCAL = 5, /* the Unix socket: unencrypted, with peer credentials */
};

/* A link whose initiator need not be a member. It carries only requests and their responses. */
#define PURPOSE_ENROL ((enum link_purpose)6)
