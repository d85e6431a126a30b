/* A job that runs many times, each time with another index: `--array 1-1000`.
 *
 * The array itself is one record, however many elements it has. An element is a job of its own, whose id follows from the array's
 * and its index; it comes to be when it begins, and its record goes when history is full. What became of it is then in the
 * array's tally. */
#ifndef SCHED_ARRAY_H
#define SCHED_ARRAY_H

#include <stdbool.h>
#include <stdint.h>

#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

/* What is asked for. */
struct job_array {
	uint32_t first, last;  /* both are run */
	uint32_t step;         /* 0: the job is no array */
	uint32_t max_parallel; /* elements under way at one time; 0: as many as find room */
};

/* What the record of an array knows of its elements. */
struct array_progress {
	uint32_t
		next_index; /* those before it have begun; from it on those have whose record is there */
	uint32_t succeeded, failed; /* have ended, and their records are gone */
	uint64_t retried_us;        /* those that failed before it begin again */
	bool cancelled;             /* nothing more begins, and what runs is being ended */
};

/* `1-1000`, `0-30:10` for 0, 10, 20 and 30, or one number. */
MUST_USE enum err job_array_parse(const char *text, struct job_array *out);
struct job_array_text {
	char s[48];
};
struct job_array_text job_array_text(const struct job_array *array);
uint32_t job_array_count(const struct job_array *array);
bool job_array_contains(const struct job_array *array, uint32_t index);
struct id job_array_element_id(struct id array, uint32_t index);
void job_array_encode(struct pack *p, const struct job_array *array);
struct job_array job_array_decode(struct unpack *u);

/* What an element finds in its environment beside what the array was given: WITAN_INDEX, and the array's id in WITAN_ARRAY. */
#define ARRAY_ENV_COUNT 2u

/* A job as a person names it: its id, or the beginning, and for an element a dot and its index. */
#define JOB_REF_LEN (ID_TEXT_LEN + 1u + 9u)

#endif
