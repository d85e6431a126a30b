/* Wire format of gossip messages. All bounds are checked here.
 *
 * A body is a sequence of messages, each a type byte and one msgpack array. Unknown trailing fields
 * and unknown types are skipped for forward compatibility. The view byte that starts a frame is not
 * part of the body. A body is validated as a whole, so a malformed one has no effect.
 *
 *    PING             1  [seq, target]
 *    ACK              2  [seq, target], then the target's coordinate unless relayed
 *    PING_REQ         3  [seq, target, timeout_ms]
 *    NACK             4  [seq, target]: the helper has no ack yet
 *    UPDATE           5  [id, boot, incarnation, state, info_digest], then
 *                          suspect: accuser, accuser_count, port_closed, then stalled if true
 *                          dead:    accuser, suspected_ms, accuser_count
 *    NODE_INFO        6  [encoded node info]: follows the update that has its digest
 *    INFO_REQUEST     7  [ids]: requests their updates and node info
 *    LEAVE            8  [id, boot, incarnation, signature]
 *    DIGEST           9  [sum, version, size, wants_reply]
 *    SUMMARY         10  [bits, part, [update…]]
 *    SUMMARY_REQUEST 11  [bits, part]
 *    (long NODE_INFO) 12  the same, if it is over 900 bytes
 *    DIRECTOR        13  [id, generation, term, age_ms]: only to member-only nodes
 *    OVERLOAD        14  [remaining_ms, lateness_ms]: the sender is short of CPU time
 *    USER_EVENT      16  see core/proto/user_event.h
 *    QUERY_RESPONSE  17  see core/proto/user_event.h
 *    QUERY_RECEIPT   18  [responder, origin, boot, lamport_time]: acknowledges a response
 *
 * A member forwards a response or receipt that is addressed to another node. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/pack.h"
#include "core/proto/user_event.h"
#include "gossip/vivaldi.h"

#define SUMMARY_BITS_MAX 8u

enum swim_message_type {
	MESSAGE_UNKNOWN,
	MESSAGE_PING,
	MESSAGE_ACK,
	MESSAGE_PING_REQ,
	MESSAGE_NACK,
	MESSAGE_UPDATE,
	MESSAGE_NODE_INFO,
	MESSAGE_INFO_REQUEST,
	MESSAGE_LEAVE,
	MESSAGE_DIGEST,
	MESSAGE_SUMMARY,
	MESSAGE_SUMMARY_REQUEST,
	MESSAGE_DIRECTOR = 13,
	MESSAGE_OVERLOAD,
	MESSAGE_USER_EVENT = 16,
	MESSAGE_QUERY_RESPONSE,
	MESSAGE_QUERY_RECEIPT,
};

/* PING, ACK, PING_REQ, NACK. */
struct swim_probe_message {
	uint32_t seq;
	struct id target;
	uint32_t timeout_ms; /* PING_REQ: how long the requester waits */
	bool has_coordinate; /* ACK only */
	struct vivaldi_coordinate coordinate;
};

/* The sender's status for one member. */
struct member_update {
	struct id id;
	uint64_t boot;
	uint64_t incarnation;
	uint8_t state;          /* enum member_state */
	uint64_t info_digest;   /* identifies the member's node info */
	struct id accuser;      /* SUSPECT and DEAD only */
	uint32_t suspected_ms;  /* DEAD: duration of the suspicion */
	uint16_t accuser_count; /* SUSPECT, DEAD: members that could not reach it; 0: unknown */
	bool port_closed;       /* SUSPECT: its host refused a connection */
	bool stalled;           /* SUSPECT: its host acknowledges TCP */
};

struct member_leave {
	struct id id;
	uint64_t boot;
	uint64_t incarnation;
	const uint8_t *signature; /* 64 bytes, borrowed */
};

struct view_digest {
	uint64_t sum;
	uint64_t version;
	uint32_t size;
	bool wants_reply;
};

/* All members, including tombstones, whose id has `part` in its first `bits` bits. */
struct view_summary {
	uint8_t bits;
	uint8_t part;
	uint32_t count;
	struct unpack updates; /* for summary_next */
};

struct query_receipt {
	struct id responder; /* the other fields identify the query */
	struct id origin;
	uint64_t boot;
	uint64_t lamport_time;
};

struct director_hint {
	struct id id;
	struct epoch epoch;
	uint32_t age_ms; /* since a scheduler or worker reported it */
};

struct overload_report {
	uint32_t remaining_ms;
	uint32_t lateness_ms; /* the longest recent delay of one of its timers */
};

struct swim_message {
	enum swim_message_type type;
	union {
		struct swim_probe_message probe;
		struct member_update update;
		struct bytes node_info;
		struct bytes requested_ids; /* 16 bytes each */
		struct member_leave leave;
		struct view_digest digest;
		struct view_summary summary; /* SUMMARY_REQUEST sets only bits and part */
		struct director_hint director;
		struct overload_report overload;
		struct user_event user_event;
		struct query_response response;
		struct query_receipt receipt;
	};
};

/* Check that every message in `body` decodes. */
MUST_USE enum err message_validate(struct bytes body);
/* Decode the next message of a validated body and advance `body`. `out` borrows from the body.
 * Returns false at the end. */
bool message_next(struct bytes *body, struct swim_message *out);
/* Decode the next update of a summary. Returns false at the end. */
bool summary_next(struct view_summary *summary, struct member_update *out);

/* Each function appends one message. On ERR_FULL, `out` is unchanged. */
MUST_USE enum err message_encode_probe(struct buffer *out, enum swim_message_type type,
				       const struct swim_probe_message *p);
MUST_USE enum err message_encode_update(struct buffer *out, const struct member_update *update);
MUST_USE enum err message_encode_node_info(struct buffer *out, struct bytes encoded);
MUST_USE enum err message_encode_info_request(struct buffer *out, const struct id *ids,
					      uint32_t count);
MUST_USE enum err message_encode_leave(struct buffer *out, const struct member_leave *leave);
MUST_USE enum err message_encode_digest(struct buffer *out, const struct view_digest *digest);
MUST_USE enum err message_encode_director(struct buffer *out, const struct director_hint *hint);
MUST_USE enum err message_encode_overload(struct buffer *out, const struct overload_report *report);
MUST_USE enum err message_encode_summary_request(struct buffer *out, uint8_t bits, uint8_t part);
MUST_USE enum err message_encode_user_event(struct buffer *out, const struct user_event *event);
MUST_USE enum err message_encode_response(struct buffer *out,
					  const struct query_response *response);
MUST_USE enum err message_encode_receipt(struct buffer *out, const struct query_receipt *receipt);

/* Encodes a summary incrementally: summary_begin, `count` times summary_add, pack_end. */
void summary_begin(struct pack *writer, struct buffer *out, uint8_t bits, uint8_t part,
		   uint32_t count);
void summary_add(struct pack *writer, const struct member_update *update);

/* Append the bytes that a leaving member signs:
 *    "witan-leave-1" | cluster | id | boot | incarnation */
MUST_USE enum err message_leave_signed_bytes(const struct member_leave *leave, struct bytes cluster,
					     struct buffer *out);
