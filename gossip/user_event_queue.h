/* Recent user events and queries, kept for deduplication and retransmission.
 *
 * Each node gossips an event up to the retransmit limit, then as many times again at a slower rate
 * to reach members on lossy links. An event is remembered at least until it expires, after which no
 * node accepts it.
 *
 * Invariants:
 *    1. user_event_queue_receive() accepts each (origin, boot, lamport_time) once.
 *    2. Events created before this node started are rejected. Recent events are also saved
 *       across restarts, because a packet can be delayed by a suspended host or replayed.
 *    3. At most USER_EVENTS_MAX events are unexpired, and USER_EVENTS_PER_SENDER_MAX per origin.
 *       A node originates events only up to half of these limits, so that peers can accept them. */
#pragma once

#include <stdint.h>

#include "core/proto/user_event.h"

struct user_event_entry {
	struct user_event event; /* borrows from `data` */
	uint64_t created_us;     /* local clock; 0: loaded from the previous boot */
	uint32_t picked_seq;     /* packet_seq when last considered for sending */
	uint8_t transmits;
	uint8_t *data; /* name, selector, payload and signature, concatenated; NULL once retired */
};

struct user_event_queue {
	struct user_event_entry *entries;
	uint32_t count, capacity;
	uint32_t packet_seq;   /* identifies the packet being filled */
	uint64_t lamport_time; /* highest seen */
	uint64_t started_us;
};

void user_event_queue_init(struct user_event_queue *queue, uint64_t now_us);
void user_event_queue_fini(struct user_event_queue *queue);

/* Load the output of user_event_queue_save() into an empty queue. Returns an error if it is
 * corrupt; the queue remains usable. */
MUST_USE enum err user_event_queue_load(struct user_event_queue *queue, struct bytes saved);
/* Append the identifiers of the remembered events. Queries are not saved. */
MUST_USE enum err user_event_queue_save(const struct user_event_queue *queue, struct buffer *out);

/* Assign a Lamport time to a local event and queue a copy. ERR_FULL: see invariant 3. */
MUST_USE enum err user_event_queue_originate(struct user_event_queue *queue,
					     struct user_event *event, uint64_t now_us);
/* The Lamport time that user_event_queue_originate() assigns next. */
uint64_t user_event_queue_next_time(const struct user_event_queue *queue);
bool user_event_queue_contains(const struct user_event_queue *queue,
			       const struct user_event *event);
/* Queue a copy of a received event. Returns false if it is a duplicate, too old or over a limit. */
bool user_event_queue_receive(struct user_event_queue *queue, const struct user_event *event,
			      uint64_t now_us);

/* The lowest transmit count among unretired events; UINT32_MAX if there are none. */
uint32_t user_event_queue_min_transmits(const struct user_event_queue *queue);
/* Append events below `transmit_limit` to `packet`, fewest transmits first, and count them as
 * sent. */
void user_event_queue_fill(struct user_event_queue *queue, uint32_t transmit_limit,
			   struct buffer *packet, uint64_t now_us);
/* Stop transmitting events that have expired or reached `transmit_limit`. */
void user_event_queue_retire(struct user_event_queue *queue, uint32_t transmit_limit,
			     uint64_t now_us);
