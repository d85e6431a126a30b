/* Retransmission schedule of query responses. */
#include "gossip/query_responses.h"

#include <stdlib.h>
#include <string.h>

#include "core/base/backoff.h"
#include "core/base/grow.h"
#include "core/base/minmax.h"
#include "core/base/must.h"

#define WINDOW_PER_MEMBER_US 250u /* limits the origin to 4,000 responses a second */
/* The window is at most a quarter of the query's timeout. */
#define WINDOW_TIMEOUT_DIVISOR 4u
#define RETRY_INITIAL_US       250000u /* doubles with each retransmit */
#define RETRY_MAX_US           4000000u

void query_responses_fini(struct query_responses *queue)
{
	for (uint32_t i = 0; i < queue->count; i++)
		free(queue->entries[i].payload);
	free(queue->entries);
	*queue = (struct query_responses){0};
}

static void remove_at(struct query_responses *queue, uint32_t i)
{
	must(i < queue->count);
	free(queue->entries[i].payload);
	queue->entries[i] = queue->entries[--queue->count];
	if (queue->count == 0)
		query_responses_fini(queue);
}

bool query_responses_add(struct query_responses *queue, const struct query_response *response,
			 uint32_t member_count, uint64_t timeout_us, struct rng *rng,
			 uint64_t now_us)
{
	uint64_t window_us = min_u64((uint64_t)member_count * WINDOW_PER_MEMBER_US,
				     timeout_us / WINDOW_TIMEOUT_DIVISOR);

	if (queue->count == QUERY_RESPONSES_MAX)
		return false;
	GROW(queue->entries, queue->capacity, queue->count + 1, 2);
	struct pending_response *entry = &queue->entries[queue->count++];
	*entry = (struct pending_response){
		.response = *response,
		.next_send_us = now_us + rng_below(rng, window_us + 1),
		.deadline_us = now_us + timeout_us,
		.payload = must_malloc(response->payload.len + USER_EVENT_SIGNATURE_LEN),
	};
	if (response->payload.len > 0)
		memcpy(entry->payload, response->payload.data, response->payload.len);
	entry->response.payload.data = entry->payload;
	if (response->signature)
		entry->response.signature = memcpy(entry->payload + response->payload.len,
						   response->signature, USER_EVENT_SIGNATURE_LEN);
	return true;
}

const struct query_response *query_responses_next_due(struct query_responses *queue,
						      uint64_t now_us, bool *direct)
{
	for (uint32_t i = queue->count; i > 0; i--) {
		struct pending_response *entry = &queue->entries[i - 1];

		if (now_us >= entry->deadline_us) {
			remove_at(queue, i - 1);
		} else if (now_us >= entry->next_send_us) {
			entry->next_send_us = now_us + backoff_nth(RETRY_INITIAL_US,
								   entry->transmits, RETRY_MAX_US);
			*direct = entry->transmits++ % 2 == 0;
			return &entry->response;
		}
	}
	return NULL;
}

void query_responses_ack(struct query_responses *queue, struct id origin, uint64_t boot,
			 uint64_t lamport_time)
{
	for (uint32_t i = queue->count; i > 0; i--) {
		const struct query_response *response = &queue->entries[i - 1].response;

		if (response->lamport_time == lamport_time && response->boot == boot &&
		    id_equal(response->origin, origin))
			remove_at(queue, i - 1);
	}
}

uint64_t query_responses_deadline_us(const struct query_responses *queue)
{
	uint64_t earliest_us = UINT64_MAX;

	for (uint32_t i = 0; i < queue->count; i++) {
		const struct pending_response *entry = &queue->entries[i];

		earliest_us =
			min_u64(earliest_us, min_u64(entry->next_send_us, entry->deadline_us));
	}
	return earliest_us;
}
