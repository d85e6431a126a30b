/* Compact records of finished attempts whose output is still on disk, ordered by end time. The
 * oldest is evicted first. */
#pragma once

#include <stdint.h>

#include "sched/shared/proto/exec/output_index.h"
#include "sched/shared/proto/results/result_checks.h"

/* Whether anybody has read all of an archive, and whether the director has been told. */
enum receipt { RECEIPT_NONE, RECEIPT_NEW, RECEIPT_REPORTED };

/* As `end`: there is no archive, and the files are in UNPACKED_DIRECTORY. */
#define RESULTS_UNPACKED (UINT64_MAX - 1)

/* An attempt's archive of result files. */
struct stored_result {
	uint64_t end;       /* a client that has RESULTS_FILE up to here has all of it */
	uint32_t owner;     /* a hash of the name; 0 if it is unknown */
	uint8_t state;      /* enum result_state; see stored_result_move() */
	uint8_t move_state; /* enum move_state */
	bool shared;        /* other steps of the job use the same directory */
	uint8_t receipt;    /* enum receipt */
};

/* The transition must be legal. */
void stored_result_move(struct stored_result *result, enum result_state next);

static inline bool stored_result_is_needed(const struct stored_result *result)
{
	return result->state == RESULT_NEEDED || result->state == RESULT_SENT;
}

/* Of an attempt's output, in memory only (movable_files.h). */
struct output_move {
	uint8_t state;  /* enum move_state */
	bool is_needed; /* as the director has answered in this round, for it or its archive */
};

struct retained_output {
	struct attempt attempt;
	uint64_t ended_wall_us;
	uint64_t size[STREAM_COUNT];
	uint64_t bytes; /* estimated disk usage */
	struct stored_result results;
	uint32_t owner;       /* as in struct spool_entry */
	bool is_needed;       /* likewise */
	uint8_t output_class; /* enum output_class, while it is evictable */
	bool is_lost;         /* it was SPOOL_LOST */
	struct output_move output_move;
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
/* For many outputs in any order. Sort them before using the queue. */
void retained_outputs_append(struct retained_outputs *outputs,
			     const struct retained_output *output);
void retained_outputs_sort(struct retained_outputs *outputs);
const struct retained_output *retained_outputs_find(const struct retained_outputs *outputs,
						    struct attempt attempt);
/* Returns NULL if the queue is empty. */
const struct retained_output *retained_outputs_oldest(const struct retained_outputs *outputs);
/* Index 0 is the oldest. */
const struct retained_output *retained_outputs_at(const struct retained_outputs *outputs,
						  uint32_t index);
/* Remove one of its items. */
struct retained_output retained_outputs_take(struct retained_outputs *outputs,
					     const struct retained_output *item);
