/* Requests with the same key form a ring, and a map leads to the oldest. */
#include "core/base/request_table.h"

#include <stdlib.h>

#include "core/base/bytes.h"
#include "core/base/grow.h"
#include "core/base/must.h"

struct ring_node {
	struct id key;
	uint32_t next, previous;
	uint32_t length; /* of the ring in its oldest node, and 0 in the others */
};

struct request_slot {
	void *request; /* NULL if free */
	uint32_t next_free;
	struct ring_node nodes[REQUEST_INDEX_COUNT];
};

void request_table_init(struct request_table *t, uint32_t limit)
{
	*t = (struct request_table){0};
	id_map_init(&t->oldest[REQUESTS_BY_SUBJECT], limit);
	id_map_init(&t->oldest[REQUESTS_BY_LINK], limit);
	heap_init(&t->deadlines, limit);
}

void request_table_fini(struct request_table *t)
{
	id_map_fini(&t->oldest[REQUESTS_BY_SUBJECT]);
	id_map_fini(&t->oldest[REQUESTS_BY_LINK]);
	heap_fini(&t->deadlines);
	free(t->slots);
	*t = (struct request_table){0};
}

struct id request_table_key(uint64_t number)
{
	struct id key = {0};

	/* The map does not mix its keys. An odd factor spreads consecutive ones without collisions. */
	put_u64(key.b, number * UINT64_C(0x9e3779b97f4a7c15));
	return key;
}

static struct ring_node *node_at(const struct request_table *t, enum request_index by,
				 uint32_t slot)
{
	must(slot < t->slot_count);
	return &t->slots[slot].nodes[by];
}

static void set_oldest(struct request_table *t, enum request_index by, uint32_t slot,
		       uint32_t length)
{
	struct ring_node *node = node_at(t, by, slot);

	must_ok(id_map_add(&t->oldest[by], node->key, slot));
	node->length = length;
}

static void ring_append(struct request_table *t, enum request_index by, uint32_t slot,
			struct id key)
{
	const uint32_t first = id_map_find(&t->oldest[by], key);
	struct ring_node *node = node_at(t, by, slot);

	*node = (struct ring_node){.key = key, .next = slot, .previous = slot};
	if (first == ID_MAP_NONE) {
		set_oldest(t, by, slot, 1);
		return;
	}
	struct ring_node *oldest = node_at(t, by, first);

	node->next = first;
	node->previous = oldest->previous;
	node_at(t, by, node->previous)->next = slot;
	oldest->previous = slot;
	oldest->length++;
}

static void ring_remove(struct request_table *t, enum request_index by, uint32_t slot)
{
	const struct ring_node node = *node_at(t, by, slot);

	node_at(t, by, node.previous)->next = node.next;
	node_at(t, by, node.next)->previous = node.previous;
	if (node.length == 0) {
		node_at(t, by, id_map_find(&t->oldest[by], node.key))->length--;
		return;
	}
	id_map_remove(&t->oldest[by], node.key);
	if (node.length > 1)
		set_oldest(t, by, node.next, node.length - 1);
}

uint32_t request_table_add(struct request_table *t, void *request, struct id subject, uint64_t link)
{
	uint32_t slot = t->first_free;

	must(request != NULL && t->count < t->deadlines.limit);
	if (t->count < t->slot_count) {
		t->first_free = t->slots[slot].next_free;
	} else {
		GROW(t->slots, t->slot_capacity, t->slot_count + 1, 16);
		slot = t->slot_count++;
	}
	t->count++;
	t->slots[slot].request = request;
	ring_append(t, REQUESTS_BY_SUBJECT, slot, subject);
	ring_append(t, REQUESTS_BY_LINK, slot, request_table_key(link));
	return slot;
}

void request_table_remove(struct request_table *t, uint32_t slot)
{
	must(request_table_at(t, slot) != NULL);
	ring_remove(t, REQUESTS_BY_SUBJECT, slot);
	ring_remove(t, REQUESTS_BY_LINK, slot);
	heap_remove(&t->deadlines, slot);
	t->slots[slot] = (struct request_slot){.next_free = t->first_free};
	t->first_free = slot;
	t->count--;
}

void request_table_set_deadline(struct request_table *t, uint32_t slot, uint64_t deadline_us)
{
	must(request_table_at(t, slot) != NULL);
	must_ok(heap_set(&t->deadlines, slot, deadline_us));
}

void *request_table_at(const struct request_table *t, uint32_t slot)
{
	return slot < t->slot_count ? t->slots[slot].request : NULL;
}

void *request_table_find(const struct request_table *t, struct id subject)
{
	return request_table_at(t, id_map_find(&t->oldest[REQUESTS_BY_SUBJECT], subject));
}

void *request_table_next(const struct request_table *t, uint32_t slot)
{
	const uint32_t next = node_at(t, REQUESTS_BY_SUBJECT, slot)->next;

	return node_at(t, REQUESTS_BY_SUBJECT, next)->length > 0 ? NULL : t->slots[next].request;
}

uint32_t request_table_count_subject(const struct request_table *t, struct id subject)
{
	const uint32_t first = id_map_find(&t->oldest[REQUESTS_BY_SUBJECT], subject);

	return first == ID_MAP_NONE ? 0 : node_at(t, REQUESTS_BY_SUBJECT, first)->length;
}

void *request_table_find_link(const struct request_table *t, uint64_t link)
{
	if (link == 0)
		return NULL;
	return request_table_at(t,
				id_map_find(&t->oldest[REQUESTS_BY_LINK], request_table_key(link)));
}

void *request_table_find_due(const struct request_table *t, uint64_t now_us)
{
	if (t->deadlines.count == 0 || heap_deadline_us(&t->deadlines) > now_us)
		return NULL;
	return request_table_at(t, t->deadlines.entries[0].slot);
}

uint64_t request_table_deadline_us(const struct request_table *t)
{
	return heap_deadline_us(&t->deadlines);
}
