/* Job arrays: one job run many times with different indexes, as in `--array 1-1000`.
 *
 * An array is one record, however many elements it has. Each element is a job whose id is derived
 * from the array's id and its index. Its record is created when it starts or is changed, and
 * deleted when the history is full; after that it is only counted in the array's progress. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/id.h"
#include "core/base/limits.h"
#include "core/base/pack.h"

/* Separate ranges in an index list: enough to name every failed element of a full history. */
#define ARRAY_RUNS_MAX      20000u
#define ARRAY_RUN_SIZE      8u
#define ARRAY_RUNS_SIZE_MAX ((size_t)ARRAY_RUNS_MAX * ARRAY_RUN_SIZE)

struct job_array {
	uint32_t first, last;  /* inclusive */
	uint32_t step;         /* 0 if the job is not an array */
	uint32_t max_parallel; /* limit on active elements; 0 for none */
	/* Empty unless the indexes are unevenly spaced. Then `step` is 1, and this borrows the
	 * first and last index of each run of consecutive ones, ascending, as two put_u32(). */
	struct bytes runs;
};

/* The part of an array's record that tracks its elements. */
struct array_progress {
	/* All lower indexes have or had a record. */
	uint32_t next_index;
	uint32_t succeeded, failed; /* counts of elements whose records were deleted */
	uint64_t retried_us;        /* elements that failed before this time run again */
	bool cancelled;             /* start no more elements and cancel the active ones */

	uint32_t cancelled_count; /* how many of `failed` were cancelled */
	uint64_t started_us;      /* of the first element; stored before its record is deleted */
	bool follows;             /* its remaining dependencies hold back single elements */
	bool rest_cancelled;      /* the elements without a record can never meet those */

	/* `witan run` is printing its output, so the history treats it as if it had `keep`.
	 * It is no lease, because a client that waits for a pager cannot renew one. */
	bool has_reader;
	bool is_unread; /* the history keeps it; see sched/director/control/results/unread_output.h */
};

/* Parse `1-1000`, `0-30:10` (0, 10, 20 and 30) or a single number. Fails with ERR_USAGE. */
MUST_USE enum err job_array_parse(const char *text, struct job_array *out);
/* Parse a list of those, such as `1,3,10-20`, in any order and with repeats. A trailing `%N` sets
 * max_parallel, which is otherwise kept. `out` borrows from `storage`, which may start zeroed and
 * which the caller frees. Returns NULL, or a message that says what was expected. */
const char *job_array_parse_list(struct bytes text, struct buffer *storage, struct job_array *out);
/* Append the text that job_array_parse_list() reads. */
MUST_USE enum err job_array_format(const struct job_array *array, struct buffer *out);

/* A long list ends with an ellipsis. */
struct job_array_text {
	char s[48];
};

struct job_array_text job_array_text(const struct job_array *array);
uint32_t job_array_count(const struct job_array *array);
bool job_array_contains(const struct job_array *array, uint32_t index);
bool job_array_contains_all(const struct job_array *array, const struct job_array *indexes);
/* The index after `index`; above `last` if there is none. */
uint32_t job_array_next(const struct job_array *array, uint32_t index);
/* How many of the array's indexes are below `index`, which is one of them; and the reverse. */
uint32_t job_array_position(const struct job_array *array, uint32_t index);
bool job_array_at(const struct job_array *array, uint32_t position, uint32_t *index);
struct id job_array_element_id(struct id array, uint32_t index);
/* The reverse. Returns false unless `element` is the id of one of the indexes in `range`. */
bool job_array_element_index(struct id array, const struct job_array *range, struct id element,
			     uint32_t *index);
void job_array_encode(struct pack *p, const struct job_array *array);
struct job_array job_array_decode(struct unpack *u);

/* For each array, the records of elements that were changed or cancelled before their start. */
#define EARLY_CANCELS_MAX 100000u

/* Variables added to an element's environment: WITAN_INDEX and WITAN_ARRAY, the array's id. */
#define ARRAY_ENV_COUNT 2u

/* Maximum length of a job reference: an id or id prefix, plus `.INDEX` for an element. */
#define JOB_REF_LEN (ID_TEXT_LEN + 1u + 9u)
