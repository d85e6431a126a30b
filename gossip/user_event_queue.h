/* Notices that are under way, or were: so that each is heard once, and told until all have heard it.
 *
 * Each who hears one tells it as a rumor is told: quickly as often as a rumor, and as often again at leisure, which finds
 * those whose line loses much. When its life is over nobody takes it any more; until then it is remembered.
 *
 * Invariants:
 *   1. user_event_queue_receive() is true once for each (origin, boot, time).
 *   2. What was said before we were here is not heard. Who is started again knows the last events it heard in its life before,
 *      by what user_event_queue_save() left: a packet may have lain long in a machine that slept, or be sent again by somebody bad.
 *   3. At most USER_EVENTS_MAX are within their life, USER_EVENTS_PER_SENDER_MAX of one node; of its own a node begins half of that, so
 *      that the others have room for all that was begun. */
#ifndef GOSSIP_USER_EVENT_QUEUE_H
#define GOSSIP_USER_EVENT_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#include "core/proto/user_event.h"

struct user_event_entry {
	struct id origin;
	uint64_t boot, lamport_time;
	uint64_t created_us; /* by our clock; 0: heard in an earlier life */
	uint32_t uid, timeout_ms;
	uint32_t picked_seq; /* the last one it was considered for */
	uint16_t name_len, selector_len, payload_len;
	uint8_t transmits;
	uint8_t *data; /* name, on and text, one behind the other; NULL: told often enough */
};

struct user_event_queue {
	struct user_event_entry *entries;
	uint32_t count, capacity;
	uint32_t packet_seq;   /* running number */
	uint64_t lamport_time; /* the latest heard of */
	uint64_t started_us;   /* since when we are here */
};

void user_event_queue_init(struct user_event_queue *queue, uint64_t now_us);
void user_event_queue_fini(struct user_event_queue *queue);

/* `saved` is what user_event_queue_save() appended, of an earlier life; ERR_MALFORMED: it is damaged, and left out. */
MUST_USE enum err user_event_queue_load(struct user_event_queue *queue, struct bytes saved);
MUST_USE enum err user_event_queue_save(const struct user_event_queue *queue, struct buffer *out);

/* Sets the time of what is said here. ERR_FULL: too much is under way. */
MUST_USE enum err user_event_queue_originate(struct user_event_queue *queue,
					     struct user_event *event, uint64_t now_us);
/* True: it is new. */
bool user_event_queue_receive(struct user_event_queue *queue, const struct user_event *event,
			      uint64_t now_us);

/* How often that one was told which was told least; UINT32_MAX: there is nothing to tell. */
uint32_t user_event_queue_min_transmits(const struct user_event_queue *queue);
/* A datagram is filled: appends, as messages, those told less than `most` times, the least first; each counts as told. */
void user_event_queue_fill(struct user_event_queue *queue, uint32_t transmit_limit,
			   struct buffer *packet, uint64_t now_us);
/* Those told `most` times, or whose life is over, are told no more. */
void user_event_queue_retire(struct user_event_queue *queue, uint32_t transmit_limit,
			     uint64_t now_us);

#endif
