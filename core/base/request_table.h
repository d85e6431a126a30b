/* An index of requests that wait, by subject, by the caller's link and by deadline. A node holds
 * thousands of long polls, so no event may scan them all.
 *
 * The requests belong to the caller. Each has a slot, which is stable until it is removed. Lookups
 * return the oldest match, or NULL. */
#pragma once

#include <stdint.h>

#include "core/base/heap.h"
#include "core/base/id_map.h"

enum request_index { REQUESTS_BY_SUBJECT, REQUESTS_BY_LINK, REQUEST_INDEX_COUNT };

struct request_table {
	struct request_slot *slots;
	uint32_t slot_count; /* used and free */
	uint32_t slot_capacity;
	uint32_t first_free; /* valid if count < slot_count */
	uint32_t count;
	struct id_map oldest[REQUEST_INDEX_COUNT];
	struct heap deadlines;
};

void request_table_init(struct request_table *t, uint32_t limit);
void request_table_fini(struct request_table *t);
/* The subject for a request that is identified by a number. */
struct id request_table_key(uint64_t number);

/* Add a request with no deadline, and return its slot. The table must be below its limit. */
uint32_t request_table_add(struct request_table *t, void *request, struct id subject,
			   uint64_t link);
void request_table_remove(struct request_table *t, uint32_t slot);
/* UINT64_MAX clears the deadline. */
void request_table_set_deadline(struct request_table *t, uint32_t slot, uint64_t deadline_us);

/* NULL if the slot is free or out of range. */
void *request_table_at(const struct request_table *t, uint32_t slot);
void *request_table_find(const struct request_table *t, struct id subject);
/* The next request with the same subject. */
void *request_table_next(const struct request_table *t, uint32_t slot);
uint32_t request_table_count_subject(const struct request_table *t, struct id subject);
/* Link 0 stands for this node itself, and matches nothing. */
void *request_table_find_link(const struct request_table *t, uint64_t link);
/* The request with the earliest deadline, if that has passed. It stays in the table. */
void *request_table_find_due(const struct request_table *t, uint64_t now_us);
uint64_t request_table_deadline_us(const struct request_table *t);
