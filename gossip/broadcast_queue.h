/* What is still to be told, and how often it was.
 *
 * A rumor is not bytes but a member's slot and a kind; its text is made from what is known of the member when it is
 * sent, so that nothing stale is told and a newer change replaces the older by itself. The one told least often goes
 * first (SWIM, 4.1), and each kind has its share of a packet, so that a storm of joins does not hide a death.
 *
 * Per kind and number of tellings there is a queue; picking and filing cost the same whatever is queued. Memory is
 * given back when there is nothing left to tell. */
#ifndef GOSSIP_BROADCAST_QUEUE_H
#define GOSSIP_BROADCAST_QUEUE_H

#include <stdbool.h>
#include <stdint.h>

#define BROADCAST_NONE            UINT32_MAX
#define BROADCAST_TRANSMITS_MAX   24u
#define BROADCAST_RETRANSMIT_MULT 4u

enum broadcast_kind {
	BROADCAST_DOWN,      /* suspect, dead, left */
	BROADCAST_ALIVE,     /* alive */
	BROADCAST_NODE_INFO, /* alive, and who that is */
	BROADCAST_KIND_COUNT,
};

struct broadcast {
	uint32_t slot;
	uint32_t next, prev; /* in its queue */
	uint32_t picked_seq; /* the last one it was considered for */
	uint8_t kind;
	uint8_t transmits;
};

struct broadcast_list {
	uint32_t first, last;
};

struct broadcast_queue {
	struct broadcast *entries;
	uint32_t capacity, count;
	uint32_t free_head;     /* chained by `next` */
	uint32_t *by_slot;      /* two for each slot: its state, its facts */
	uint32_t slot_capacity; /* room of by_slot */
	uint32_t packet_seq;    /* running number */
	struct broadcast_list lists[BROADCAST_KIND_COUNT][BROADCAST_TRANSMITS_MAX];
};

void broadcast_queue_init(struct broadcast_queue *queue);
void broadcast_queue_fini(struct broadcast_queue *queue);
bool broadcast_queue_is_empty(const struct broadcast_queue *queue);

/* To be told from the beginning: what was told of it earlier is out of date. GOOD and BAD replace each other. */
void broadcast_queue_add(struct broadcast_queue *queue, uint32_t slot, enum broadcast_kind kind);
/* Nothing more to tell of this slot. */
void broadcast_queue_remove(struct broadcast_queue *queue, uint32_t slot);
/* Whether the state of this slot is still to be told. */
bool broadcast_queue_has_state(const struct broadcast_queue *queue, uint32_t slot);

/* A packet is filled: pick, and when it fitted say so. */
void broadcast_queue_begin_packet(struct broadcast_queue *queue);
/* The rumor told least often that was not yet picked for this packet; BROADCAST_NONE: no more. */
uint32_t broadcast_queue_pick(struct broadcast_queue *queue, enum broadcast_kind kind);
/* It did not fit; there may be room later in this packet. */
void broadcast_queue_unpick(struct broadcast_queue *queue, uint32_t index);
uint32_t broadcast_queue_slot(const struct broadcast_queue *queue, uint32_t index);
/* It went out once more; at `limit` tellings it is done. */
void broadcast_queue_mark_sent(struct broadcast_queue *queue, uint32_t index, uint32_t limit);

/* lambda * ceil(log10(members + 1)), and at least as for ten. */
uint32_t broadcast_retransmit_limit(uint32_t member_count);

#endif
