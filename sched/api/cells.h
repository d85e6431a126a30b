/* Structured values that travel as text cells in the director's listings.
 *
 * Clients of other versions parse these texts, so they are wire format. Each parser returns false,
 * leaving `out` unchanged, for text that it does not recognize. */
#ifndef SCHED_API_CELLS_H
#define SCHED_API_CELLS_H

#include <stdbool.h>
#include <stdint.h>

#include "sched/api/workers.h"
#include "sched/job/job.h"

/* Large enough for any cell defined here. */
#define CELL_STRING_MAX 160u

struct cell_string {
	char s[CELL_STRING_MAX];
};

/* STATE of a worker: `connected`, `drained, disabled`. */
struct worker_state_cell {
	enum worker_status status;
	bool drained; /* no jobs remain; ignored unless the status is WORKER_STATUS_DRAINING */
	bool disabled;
};

struct cell_string worker_state_cell_format(struct worker_state_cell cell);
bool worker_state_cell_parse(const char *text, struct worker_state_cell *out);

/* SLOTS of a worker: `3/8`. */
struct slots_cell {
	uint32_t used;
	uint32_t total;
};

struct cell_string slots_cell_format(struct slots_cell cell);
bool slots_cell_parse(const char *text, struct slots_cell *out);

/* STATE of a job: `queued`, `executing (unknown)`. */
struct job_state_cell {
	enum job_state state;
	bool unknown; /* its worker is unreachable */
};

struct cell_string job_state_cell_format(struct job_state_cell cell);
bool job_state_cell_parse(const char *text, struct job_state_cell *out);

/* ARRAY of an array job in RPC_JOB: `0-30:10: SUMMARY`. The summary is for display only and is
 * truncated to fit. The parser returns the index range, with max_parallel 0. */
struct cell_string array_cell_format(const struct job_array *range, const char *summary);
bool array_cell_parse(const char *text, struct job_array *out);

#endif
