/* Transmit-limited queue of membership changes to gossip.
 *
 * An entry holds a member slot and a kind, not an encoded message. The message is built from the
 * member's current state at send time, so it is never stale. Entries with the fewest transmits go
 * first (SWIM 4.1). Each kind has its own share of a packet, so that a burst of joins cannot delay
 * a failure.
 *
 * There is one list per kind and transmit count, which makes adding and picking independent of the
 * queue length. An empty queue releases its memory. */
#pragma once

#include <stdint.h>

#define BROADCAST_NONE            UINT32_MAX
#define BROADCAST_TRANSMITS_MAX   24u
#define BROADCAST_RETRANSMIT_MULT 4u

enum broadcast_kind {
	BROADCAST_DOWN,      /* suspect, dead, left */
	BROADCAST_ALIVE,     /* alive */
	BROADCAST_NODE_INFO, /* alive, with the node info attached */
	BROADCAST_KIND_COUNT,
};

struct broadcast {
	uint32_t slot;
	uint32_t next, prev; /* neighbours in lists[kind][transmits] */
	uint32_t picked_seq; /* packet_seq when last picked */
	uint8_t kind;
	uint8_t transmits;
};

struct broadcast_list {
	uint32_t first, last;
};

struct broadcast_queue {
	struct broadcast *entries;
	uint32_t capacity, count;
	uint32_t free_head;     /* free list, linked through `next` */
	uint32_t *by_slot;      /* two entry indexes per member slot: state, node info */
	uint32_t slot_capacity; /* member slots that by_slot covers */
	uint32_t packet_seq;    /* identifies the packet being filled */
	struct broadcast_list lists[BROADCAST_KIND_COUNT][BROADCAST_TRANSMITS_MAX];
};

void broadcast_queue_init(struct broadcast_queue *queue);
void broadcast_queue_fini(struct broadcast_queue *queue);
bool broadcast_queue_is_empty(const struct broadcast_queue *queue);

/* Queue a broadcast, or reset its transmit count. DOWN and ALIVE replace each other. */
void broadcast_queue_add(struct broadcast_queue *queue, uint32_t slot, enum broadcast_kind kind);
/* Remove all broadcasts about the member in `slot`. */
void broadcast_queue_remove(struct broadcast_queue *queue, uint32_t slot);
/* True if a DOWN or ALIVE broadcast is queued for `slot`. */
bool broadcast_queue_has_state(const struct broadcast_queue *queue, uint32_t slot);

/* Start filling a packet. Follow each pick with mark_sent, or unpick if it did not fit. */
void broadcast_queue_begin_packet(struct broadcast_queue *queue);
/* Return the index of the least-transmitted entry not yet picked for this packet, or
 * BROADCAST_NONE. */
uint32_t broadcast_queue_pick(struct broadcast_queue *queue, enum broadcast_kind kind);
/* Allow an entry to be picked again for the same packet. */
void broadcast_queue_unpick(struct broadcast_queue *queue, uint32_t index);
uint32_t broadcast_queue_slot(const struct broadcast_queue *queue, uint32_t index);
/* Count a transmit. The entry is removed when it reaches `limit`. */
void broadcast_queue_mark_sent(struct broadcast_queue *queue, uint32_t index, uint32_t limit);

/* BROADCAST_RETRANSMIT_MULT (the paper's lambda) * ceil(log10(member_count + 1)). Views of fewer
 * than ten members count as ten. */
uint32_t broadcast_retransmit_limit(uint32_t member_count);
