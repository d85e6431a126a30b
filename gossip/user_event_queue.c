/* The user event queue: a small array, searched linearly. */
#include "gossip/user_event_queue.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/codec.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"
#include "gossip/message.h"

#define TTL_US (USER_EVENT_TTL_MS * UINT64_C(1000))
/* Events must be created at least this long after our start. Their age excludes time in transit, so
 * the previous boot may have delivered one without saving it. Queries may be delivered twice and
 * have no margin. */
#define STARTUP_MARGIN_US UINT64_C(1000000)

static_assert((USER_EVENTS_MAX & (USER_EVENTS_MAX - 1)) == 0,
	      "the capacity must reach USER_EVENTS_MAX by doubling");

void user_event_queue_init(struct user_event_queue *queue, uint64_t now_us)
{
	*queue = (struct user_event_queue){.started_us = now_us};
}

void user_event_queue_fini(struct user_event_queue *queue)
{
	for (uint32_t i = 0; i < queue->count; i++)
		free(queue->entries[i].data);
	free(queue->entries);
}

static bool is_expired(const struct user_event_entry *entry, uint64_t now_us)
{
	return entry->created_us == 0 || now_us - entry->created_us >= TTL_US;
}

uint64_t user_event_queue_next_time(const struct user_event_queue *queue)
{
	return queue->lamport_time + 1;
}

bool user_event_queue_contains(const struct user_event_queue *queue, const struct user_event *event)
{
	for (uint32_t i = 0; i < queue->count; i++)
		if (queue->entries[i].event.lamport_time == event->lamport_time &&
		    queue->entries[i].event.boot == event->boot &&
		    id_equal(queue->entries[i].event.origin, event->origin))
			return true;
	return false;
}

/* True if one more event fits within the limits of invariant 3, divided by `divisor`. */
static bool has_capacity(const struct user_event_queue *queue, struct id origin, uint32_t divisor,
			 uint64_t now_us)
{
	uint32_t total = 0, from_origin = 0;

	for (uint32_t i = 0; i < queue->count; i++) {
		bool active = !is_expired(&queue->entries[i], now_us);

		total += active;
		from_origin += active && id_equal(queue->entries[i].event.origin, origin);
	}
	return total < USER_EVENTS_MAX / divisor &&
	       from_origin < USER_EVENTS_PER_SENDER_MAX / divisor;
}

/* If the array is full, reuse the oldest entry. has_capacity() guarantees that it has expired. */
static struct user_event_entry *alloc_entry(struct user_event_queue *queue)
{
	if (queue->count < USER_EVENTS_MAX) {
		GROW(queue->entries, queue->capacity, queue->count + 1, 4);
		return &queue->entries[queue->count++];
	}
	struct user_event_entry *oldest = queue->entries;
	for (uint32_t i = 1; i < queue->count; i++)
		if (queue->entries[i].created_us < oldest->created_us)
			oldest = &queue->entries[i];
	free(oldest->data);
	return oldest;
}

/* Copy `bytes` to `*cursor` and advance that. Returns the copy. */
static struct bytes copy_bytes(uint8_t **cursor, struct bytes bytes)
{
	uint8_t *copy = *cursor;

	if (bytes.len > 0)
		memcpy(copy, bytes.data, bytes.len);
	*cursor += bytes.len;
	return bytes_of(copy, bytes.len);
}

static void insert(struct user_event_queue *queue, const struct user_event *event, uint64_t now_us)
{
	struct user_event_entry *entry = alloc_entry(queue);
	const struct bytes signature =
		bytes_of(event->signature, event->signature ? USER_EVENT_SIGNATURE_LEN : 0);
	uint8_t *cursor = must_malloc(event->name.len + event->selector.len + event->payload.len +
				      signature.len);

	*entry = (struct user_event_entry){
		.event = *event,
		.created_us = now_us - event->age_ms * UINT64_C(1000),
		.data = cursor,
	};
	entry->event.name = copy_bytes(&cursor, event->name);
	entry->event.selector = copy_bytes(&cursor, event->selector);
	entry->event.payload = copy_bytes(&cursor, event->payload);
	if (event->signature)
		entry->event.signature = copy_bytes(&cursor, signature).data;
}

enum err user_event_queue_originate(struct user_event_queue *queue, struct user_event *event,
				    uint64_t now_us)
{
	must(!user_event_validate(event));

	if (!has_capacity(queue, event->origin, 2, now_us) ||
	    queue->lamport_time >= USER_EVENT_TIME_MAX)
		return ERR_FULL;
	event->lamport_time = ++queue->lamport_time;
	event->age_ms = 0;
	insert(queue, event, now_us);
	return OK;
}

bool user_event_queue_receive(struct user_event_queue *queue, const struct user_event *event,
			      uint64_t now_us)
{
	uint64_t age_us = event->age_ms * UINT64_C(1000);
	uint64_t uptime_us = now_us - queue->started_us;

	queue->lamport_time = max_u64(queue->lamport_time, event->lamport_time);
	if (!user_event_is_query(event))
		age_us += STARTUP_MARGIN_US;
	if (event->age_ms >= USER_EVENT_TTL_MS || age_us > uptime_us ||
	    user_event_queue_contains(queue, event) ||
	    !has_capacity(queue, event->origin, 1, now_us))
		return false;
	insert(queue, event, now_us);
	return true;
}

/* --- persistence: [[origin, boot, lamport_time], …] --- */

CODEC_TABLE(seen_event, user_event, FIELD_ID(origin), FIELD_U64(boot), FIELD_U64(lamport_time));

enum err user_event_queue_load(struct user_event_queue *queue, struct bytes saved)
{
	struct unpack u, lookahead;

	must(queue->count == 0);
	unpack_init(&u, saved);
	uint32_t count = unpack_array(&u, 0);
	lookahead = u;
	unpack_skip(&lookahead, count);
	if (!unpack_done(&lookahead) || count > USER_EVENTS_MAX)
		return ERR_MALFORMED;
	for (uint32_t i = 0; i < count && unpack_err(&u) == OK; i++) {
		struct user_event event = {0};

		codec_unpack(&u, seen_event_table(), &event);
		if (unpack_err(&u) != OK || event.lamport_time > USER_EVENT_TIME_MAX)
			break;
		*alloc_entry(queue) = (struct user_event_entry){.event = event};
		queue->lamport_time = max_u64(queue->lamport_time, event.lamport_time);
	}
	return unpack_err(&u);
}

enum err user_event_queue_save(const struct user_event_queue *queue, struct buffer *out)
{
	uint32_t events = 0;

	for (uint32_t i = 0; i < queue->count; i++)
		events += !user_event_is_query(&queue->entries[i].event);
	struct pack p = pack_to(out);
	pack_array(&p, events);
	for (uint32_t i = 0; i < queue->count; i++)
		if (!user_event_is_query(&queue->entries[i].event))
			codec_pack(&p, seen_event_table(), &queue->entries[i].event);
	return pack_end(&p);
}

/* --- transmission --- */

uint32_t user_event_queue_min_transmits(const struct user_event_queue *queue)
{
	uint32_t min = UINT32_MAX;

	for (uint32_t i = 0; i < queue->count; i++)
		if (queue->entries[i].data != NULL && queue->entries[i].transmits < min)
			min = queue->entries[i].transmits;
	return min;
}

static enum err encode_entry(const struct user_event_entry *entry, struct buffer *packet,
			     uint64_t now_us)
{
	struct user_event event = entry->event;

	event.age_ms = (uint32_t)((now_us - entry->created_us) / 1000);
	return message_encode_user_event(packet, &event);
}

void user_event_queue_fill(struct user_event_queue *queue, uint32_t transmit_limit,
			   struct buffer *packet, uint64_t now_us)
{
	queue->packet_seq++;
	for (uint32_t transmits = 0; transmits < transmit_limit; transmits++)
		for (uint32_t i = 0; i < queue->count; i++) {
			struct user_event_entry *entry = &queue->entries[i];

			if (entry->data == NULL || entry->transmits != transmits ||
			    entry->picked_seq == queue->packet_seq)
				continue;
			entry->picked_seq = queue->packet_seq;
			if (encode_entry(entry, packet, now_us) == OK)
				entry->transmits++;
		}
}

void user_event_queue_retire(struct user_event_queue *queue, uint32_t transmit_limit,
			     uint64_t now_us)
{
	for (uint32_t i = 0; i < queue->count; i++) {
		struct user_event_entry *entry = &queue->entries[i];

		if (entry->data == NULL ||
		    (entry->transmits < transmit_limit && !is_expired(entry, now_us)))
			continue;
		free(entry->data);
		entry->data = NULL;
	}
}
