/* Compact records of finished attempts whose output is still on disk, ordered by end time. The
 * oldest is evicted first. */
#pragma once

#include <stdint.h>

#include "sched/proto/output_index.h"
#include "sched/proto/worker_protocol.h"

/* See unfetched.h. */
struct unfetched_results {
	uint64_t end;   /* a client that has RESULTS_FILE up to here has fetched them; 0: none */
	uint32_t owner; /* a hash of the name; 0 if it is unknown */
	bool shared;    /* other steps of the job use the same directory */
	uint8_t move_state;             /* enum move_state */
	bool was_sent, copy_wait_ended; /* see enum copy_wait; a restart forgets them */
};

struct retained_output {
	struct attempt attempt;
	uint64_t ended_wall_us;
	uint64_t size[STREAM_COUNT];
	uint64_t bytes; /* estimated disk usage */
	struct unfetched_results results;
};

/* Starts as zero. */
struct retained_outputs {
	struct retained_output *items;
	uint32_t first; /* the live items are [first, end) */
	uint32_t end;
	uint32_t capacity;
	uint64_t bytes;
};

void retained_outputs_fini(struct retained_outputs *outputs);
uint32_t retained_outputs_count(const struct retained_outputs *outputs);
/* Insert a copy in order of end time. Invalidates pointers to items. */
void retained_outputs_add(struct retained_outputs *outputs, const struct retained_output *output);
const struct retained_output *retained_outputs_find(const struct retained_outputs *outputs,
						    struct attempt attempt);
/* Returns NULL if the queue is empty. */
const struct retained_output *retained_outputs_oldest(const struct retained_outputs *outputs);
/* Index 0 is the oldest. */
const struct retained_output *retained_outputs_at(const struct retained_outputs *outputs,
						  uint32_t index);
void retained_outputs_remove(struct retained_outputs *outputs, uint32_t index);
