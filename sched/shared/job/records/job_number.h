/* Job numbers: 1, 2, 3 and so on, written `n123`.
 *
 * No number is stored with its job. The first four bytes of a job's id are a permutation of it, so
 * the map's order of ids is also the index of numbers. The permutation depends on a random salt,
 * which keeps the short ids of two clusters apart. A job from before the salt has whatever number
 * its id maps to. The elements of an array take the numbers after the array's, in index order. */
#pragma once

#include "core/base/id.h"
#include "sched/shared/state/kv.h"

#define JOB_NUMBER_VARIABLE "WITAN_NUMBER="
#define JOB_NUMBER_DIGITS   8u /* the hex digits of an id that encode its number */

/* The record under the key `numbers`. */
struct job_numbering {
	uint32_t salt;
	uint32_t next;
	uint64_t generation; /* of the store, when it was written */
	/* Jobs with lower numbers may keep the rules in sched/shared/old_data/slurm_dependencies.h. */
	uint32_t old_rules_end;
	/* From this number on, a job's `had_secrets` is reliable. 0 until a job has such a number. */
	uint32_t secrets_known_from;
};

MUST_USE enum err job_numbering_encode(const struct job_numbering *numbering, struct buffer *out);
MUST_USE enum err job_numbering_decode(struct bytes record, struct job_numbering *out);
/* False if no job has been numbered yet. */
bool job_numbering_read(const struct kv *map, struct job_numbering *out);

/* These two are inverses, and not for array elements. */
struct id job_number_into_id(uint32_t salt, uint32_t number, struct id id);
uint32_t job_number_from_id(uint32_t salt, struct id id);

/* Parse `n123`. */
bool job_number_parse(const char *text, uint32_t *out);
