/* What members say to each other: bytes to values and back. All bounds are checked here, nowhere later.
 *
 * A body is one message after the other, each a type byte and one msgpack array of fixed order. Unknown trailing fields
 * are skipped, so that versions can grow; unknown types are skipped too, and counted by who reads. The body of a frame
 * begins with the view, one byte, which is no part of this. message_validate() reads a body whole before the first message
 * of it is believed: a body with one bad byte changes nothing.
 *
 *   PING      1  [seq, target]                          are you there
 *   ACK       2  [seq, target]                          target is; its own ack: and where it stands (gossip/vivaldi.h)
 *   PING_REQ  3  [seq, target, timeout_ms]              ask it for me
 *   NACK      4  [seq, target]                          I asked, and have no answer yet; I at least am well
 *   UPDATE    5  [id, boot, incarnation, state, facts]
 *                suspect: and accuser, accusers, closed; of an earlier version the accuser alone
 *                dead: and accuser, after_ms, accusers
 *   FACTS     6  [packed facts]                         behind an update that names their digest
 *   ASK       7  [ids]                                  tell me what you know of these, with facts
 *   LEAVE     8  [id, boot, incarnation, signature]
 *   DIGEST    9  [sum, version, size, ask]              of the view; ask: compare and answer
 *   SUMMARY  10  [bits, part, [update…]]                all members whose id begins with these bits, tombstones too
 *   NEXT     11  [bits, part]                           the next part, please
 *   NOTICE   16  core/proto/user_event.h                          what a person has all hear
 *   RESPONSE 17  core/proto/user_event.h                          to who asked
 *   RECEIPT  18  [node, asker, boot, time]              that node's answer has arrived
 *
 * The last two go on to whom they are for, when they come to another. */
#ifndef GOSSIP_MESSAGE_H
#define GOSSIP_MESSAGE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/addr.h"
#include "core/base/bytes.h"
#include "core/base/id.h"
#include "core/base/limits.h"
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
	MESSAGE_USER_EVENT = 16,
	MESSAGE_QUERY_RESPONSE,
	MESSAGE_QUERY_RECEIPT,
};

/* PING, ACK, PING_REQ, NACK */
struct swim_probe_message {
	uint32_t seq;
	struct id target;
	uint32_t timeout_ms; /* PING_REQ: how long we wait */
	bool has_coordinate; /* ACK: the next is said */
	struct vivaldi_coordinate coordinate;
};

/* A claim: this is what I hold of that member. */
struct member_update {
	struct id id;
	uint64_t boot;
	uint64_t incarnation;
	uint8_t state;          /* enum member_state */
	uint64_t info_digest;   /* digest */
	struct id accuser;      /* SUSPECT, DEAD: who says so; else none */
	uint32_t suspected_ms;  /* DEAD: how long it was doubted */
	uint16_t accuser_count; /* SUSPECT, DEAD: how many have no answer of it; 0: not said */
	bool port_closed;       /* SUSPECT: its machine says that its port is closed */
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

struct view_summary {
	uint8_t bits;
	uint8_t part;
	uint32_t count;
	struct unpack updates; /* for summary_next */
};

struct query_receipt {
	struct id responder; /* who answered; the others name the query */
	struct id origin;
	uint64_t boot;
	uint64_t lamport_time;
};

struct swim_message {
	enum swim_message_type type;
	union {
		struct swim_probe_message probe;
		struct member_update update;
		struct bytes node_info;
		struct bytes requested_ids; /* ids, 16 bytes each */
		struct member_leave leave;
		struct view_digest digest;
		struct view_summary summary; /* NEXT: bits and part only */
		struct user_event user_event;
		struct query_response response;
		struct query_receipt receipt;
	};
};

/* The whole body, before any of it is believed. */
MUST_USE enum err message_validate(struct bytes body);
/* The next message of a checked body, which is cut from its front; false at its end. */
bool message_next(struct bytes *body, struct swim_message *out);
/* The next update of a summary; false after the last. */
bool summary_next(struct view_summary *summary, struct member_update *out);

/* Each appends one message, or leaves `to` as it was and says ERR_FULL. */
MUST_USE enum err message_encode_probe(struct buffer *out, enum swim_message_type type,
				       const struct swim_probe_message *p);
MUST_USE enum err message_encode_update(struct buffer *out, const struct member_update *update);
MUST_USE enum err message_encode_node_info(struct buffer *out, struct bytes encoded);
MUST_USE enum err message_encode_info_request(struct buffer *out, const struct id *ids,
					      uint32_t count);
MUST_USE enum err message_encode_leave(struct buffer *out, const struct member_leave *leave);
MUST_USE enum err message_encode_digest(struct buffer *out, const struct view_digest *digest);
MUST_USE enum err message_encode_summary_request(struct buffer *out, uint8_t bits, uint8_t part);
MUST_USE enum err message_encode_user_event(struct buffer *out, const struct user_event *event);
MUST_USE enum err message_encode_response(struct buffer *out,
					  const struct query_response *response);
MUST_USE enum err message_encode_receipt(struct buffer *out, const struct query_receipt *receipt);

/* A summary is written update by update: begin, `count` times add, end. */
struct summary_writer {
	struct buffer *out;
	struct pack pack;
	size_t start;
};
void summary_begin(struct summary_writer *writer, struct buffer *out, uint8_t bits, uint8_t part,
		   uint32_t count);
void summary_add(struct summary_writer *writer, const struct member_update *update);
MUST_USE enum err summary_end(struct summary_writer *writer);

/* What a leaver signs: "witan-leave-1" | cluster | id | boot | incarnation, appended to `out`. */
MUST_USE enum err message_leave_signed_bytes(const struct member_leave *leave, struct bytes cluster,
					     struct buffer *out);

#endif
