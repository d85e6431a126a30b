/* RPC_PART_SOURCE: part_report -> part_source, as a long poll. A worker says what it has of its job's upload,
 * and the director says which part it gets next, and from whom (sched/files/transfer/README.md). A report replaces
 * the worker's previous one for that root, whose answer the worker ignores. */
#pragma once

#include "sched/shared/proto/files/blob_parts.h"

#define TICKET_KEY_SIZE 32u

/* Wire format. */
enum part_state {
	PART_UNAVAILABLE, /* it neither has the part nor needs a source for it */
	PART_WANTED,
	PART_FETCHING,
	PART_REFETCHING, /* from a scheduler, because the worker that was to send it has failed */
	PART_HELD,
	PART_STATE_COUNT,
};

struct part_report {
	struct id job;
	struct blob_id root;
	struct bytes states;          /* an enum part_state for each part of the root; borrowed */
	bool has_room;                /* for another fetch */
	uint8_t key[TICKET_KEY_SIZE]; /* of the tickets that this worker accepts */
};

MUST_USE enum err part_report_encode(const struct part_report *report, struct buffer *out);
MUST_USE enum err part_report_decode(struct bytes body, struct part_report *out);

/* Wire format. */
enum part_advice {
	PART_WAIT,
	PART_ALONE, /* no other worker can help, so it asks the schedulers for all parts */
	PART_FROM_SCHEDULER,
	PART_FROM_WORKER,
	PART_ADVICE_COUNT,
};

struct part_source {
	enum part_advice advice;
	uint32_t part; /* in the reported root */
	/* With PART_FROM_WORKER. */
	struct id worker, ticket;
	uint64_t time_limit_us; /* for the whole part */
};

MUST_USE enum err part_source_encode(const struct part_source *source, struct buffer *out);
MUST_USE enum err part_source_decode(struct bytes body, struct part_source *out);

/* Lets one reader have one blob from the worker with this key. It need not expire, because the reader
 * could have kept the blob. */
struct id part_ticket(const uint8_t key[TICKET_KEY_SIZE], struct id reader,
		      const struct blob_id *blob);
