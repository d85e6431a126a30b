/* The broadcast queue. Entries live in one array that moves when it grows, so the lists link them
 * by index. */
#include "gossip/broadcast_queue.h"

#include <assert.h>
#include <stdlib.h>

#include "core/base/grow.h"
#include "core/base/limits.h"
#include "core/base/must.h"

static_assert(MEMBERS_MAX < 1000000 && BROADCAST_RETRANSMIT_MULT * 6 <= BROADCAST_TRANSMITS_MAX,
	      "every transmit count needs a list");

/* An empty queue stays usable afterwards. */
void broadcast_queue_fini(struct broadcast_queue *queue)
{
	free(queue->entries);
	free(queue->by_slot);
	queue->entries = NULL;
	queue->by_slot = NULL;
	queue->capacity = queue->slot_capacity = queue->count = 0;
	queue->free_head = BROADCAST_NONE;
}

void broadcast_queue_init(struct broadcast_queue *queue)
{
	*queue = (struct broadcast_queue){.free_head = BROADCAST_NONE};
	for (uint32_t kind = 0; kind < BROADCAST_KIND_COUNT; kind++)
		for (uint32_t i = 0; i < BROADCAST_TRANSMITS_MAX; i++)
			queue->lists[kind][i] =
				(struct broadcast_list){BROADCAST_NONE, BROADCAST_NONE};
}

bool broadcast_queue_is_empty(const struct broadcast_queue *queue)
{
	return queue->count == 0;
}

static struct broadcast *entry_at(struct broadcast_queue *queue, uint32_t i)
{
	must(i < queue->capacity);

	return &queue->entries[i];
}

static void list_remove(struct broadcast_queue *queue, uint32_t i)
{
	struct broadcast *entry = entry_at(queue, i);
	struct broadcast_list *list = &queue->lists[entry->kind][entry->transmits];

	if (entry->prev == BROADCAST_NONE)
		list->first = entry->next;
	else
		entry_at(queue, entry->prev)->next = entry->next;
	if (entry->next == BROADCAST_NONE)
		list->last = entry->prev;
	else
		entry_at(queue, entry->next)->prev = entry->prev;
}

static void list_append(struct broadcast_queue *queue, uint32_t i)
{
	struct broadcast *entry = entry_at(queue, i);
	struct broadcast_list *list = &queue->lists[entry->kind][entry->transmits];

	entry->next = BROADCAST_NONE;
	entry->prev = list->last;
	if (list->last == BROADCAST_NONE)
		list->first = i;
	else
		entry_at(queue, list->last)->next = i;
	list->last = i;
}

static uint32_t alloc_entry(struct broadcast_queue *queue)
{
	if (queue->free_head == BROADCAST_NONE) {
		uint32_t old_capacity = queue->capacity;

		GROW(queue->entries, queue->capacity, old_capacity + 1, 8);
		for (uint32_t i = queue->capacity; i > old_capacity; i--) {
			queue->entries[i - 1].next = queue->free_head;
			queue->free_head = i - 1;
		}
	}
	uint32_t i = queue->free_head;
	queue->free_head = entry_at(queue, i)->next;
	queue->count++;
	return i;
}

static void free_entry(struct broadcast_queue *queue, uint32_t i)
{
	struct broadcast *entry = entry_at(queue, i);

	must(queue->count > 0);
	list_remove(queue, i);
	queue->by_slot[2 * entry->slot + (entry->kind == BROADCAST_NODE_INFO)] = BROADCAST_NONE;
	entry->next = queue->free_head;
	queue->free_head = i;
	if (--queue->count == 0)
		broadcast_queue_fini(queue);
}

static void grow_slot_index(struct broadcast_queue *queue, uint32_t slot)
{
	uint32_t old_capacity = queue->slot_capacity;

	if (slot < old_capacity)
		return;
	queue->slot_capacity = slot + slot / 2 + 8;
	queue->by_slot =
		grow_resize(queue->by_slot, 2 * queue->slot_capacity, sizeof(*queue->by_slot));
	for (uint32_t i = 2 * old_capacity; i < 2 * queue->slot_capacity; i++)
		queue->by_slot[i] = BROADCAST_NONE;
}

void broadcast_queue_add(struct broadcast_queue *queue, uint32_t slot, enum broadcast_kind kind)
{
	must(slot < MEMBERS_MAX);
	must(kind < BROADCAST_KIND_COUNT);

	grow_slot_index(queue, slot);
	uint32_t *index = &queue->by_slot[2 * slot + (kind == BROADCAST_NODE_INFO)];
	if (*index == BROADCAST_NONE)
		*index = alloc_entry(queue);
	else
		list_remove(queue, *index);
	*entry_at(queue, *index) = (struct broadcast){.slot = slot, .kind = (uint8_t)kind};
	list_append(queue, *index);
}

void broadcast_queue_remove(struct broadcast_queue *queue, uint32_t slot)
{
	for (uint32_t is_info = 0; is_info < 2; is_info++)
		if (slot < queue->slot_capacity &&
		    queue->by_slot[2 * slot + is_info] != BROADCAST_NONE)
			free_entry(queue, queue->by_slot[2 * slot + is_info]);
}

bool broadcast_queue_has_state(const struct broadcast_queue *queue, uint32_t slot)
{
	return slot < queue->slot_capacity && queue->by_slot[2 * slot] != BROADCAST_NONE;
}

/* Sequence number 0 is reserved for entries that have not been picked. */
void broadcast_queue_begin_packet(struct broadcast_queue *queue)
{
	if (++queue->packet_seq == 0)
		queue->packet_seq = 1;
}

/* Entries already sent in this packet are at the tail of the next list, and the few that did not
 * fit are at the head of their own, so the scan skips little. */
uint32_t broadcast_queue_pick(struct broadcast_queue *queue, enum broadcast_kind kind)
{
	must(kind < BROADCAST_KIND_COUNT);
	must(queue->packet_seq > 0);

	for (uint32_t transmits = 0; transmits < BROADCAST_TRANSMITS_MAX && queue->count > 0;
	     transmits++) {
		for (uint32_t i = queue->lists[kind][transmits].first; i != BROADCAST_NONE;
		     i = queue->entries[i].next) {
			if (entry_at(queue, i)->picked_seq == queue->packet_seq)
				continue;
			queue->entries[i].picked_seq = queue->packet_seq;
			return i;
		}
	}
	return BROADCAST_NONE;
}

void broadcast_queue_unpick(struct broadcast_queue *queue, uint32_t index)
{
	must(entry_at(queue, index)->picked_seq == queue->packet_seq);

	entry_at(queue, index)->picked_seq = 0;
}

uint32_t broadcast_queue_slot(const struct broadcast_queue *queue, uint32_t index)
{
	must(index < queue->capacity);

	return queue->entries[index].slot;
}

void broadcast_queue_mark_sent(struct broadcast_queue *queue, uint32_t index, uint32_t limit)
{
	struct broadcast *entry = entry_at(queue, index);

	must(limit > 0 && limit <= BROADCAST_TRANSMITS_MAX);
	if (entry->transmits + 1u >= limit) {
		free_entry(queue, index);
		return;
	}
	list_remove(queue, index);
	entry->transmits++;
	list_append(queue, index);
}

uint32_t broadcast_retransmit_limit(uint32_t member_count)
{
	uint32_t digits = 2; /* a minimum: in a small view, half of the recipients may be cut off */

	for (uint32_t n = member_count; n >= 100; n /= 10)
		digits++;
	return BROADCAST_RETRANSMIT_MULT * digits;
}
