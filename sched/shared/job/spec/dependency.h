/* Job dependencies (`--after`, `--after-ok`): jobs that must end before another starts.
 *
 * A spec holds them as an array of strings: a job id after the prefix of its condition, such as `ok:`.
 * Clients may send any job reference. The director expands it and removes each dependency once it
 * is met, though from a long list only in bulk.
 *
 * There is no cycle detection. Cycles are impossible as long as a job depends only on earlier ones. */
#pragma once

#include <stdint.h>

#include "core/base/bytes.h"
#include "core/base/err.h"
#include "core/base/pack.h"
#include "sched/shared/job/arrays/array.h"

enum dependency_condition {
	DEPENDENCY_ENDED,
	DEPENDENCY_SUCCEEDED,
	DEPENDENCY_FAILED, /* ended without success */
	DEPENDENCY_STARTED,
	/* As DEPENDENCY_SUCCEEDED, but between arrays it holds index by index. */
	DEPENDENCY_CORRESPONDING,
	/* The owner's earlier jobs of the same name have ended. The director names one at a time.
	 * Only the last of a list, because each costs a search. */
	DEPENDENCY_SINGLETON,
	DEPENDENCY_CONDITION_COUNT
};

#define DEPENDENCY_ALTERNATIVE_PREFIX "or:" /* before that of the condition */
/* Only in such a list is each end noticed at once, which alternatives and `each:` need. */
#define DEPENDENCY_SHORT_LIST_MAX 64u

extern const char *const dependency_prefixes[DEPENDENCY_CONDITION_COUNT];

struct job_dependency {
	char job[JOB_REF_LEN + 1];
	enum dependency_condition condition;
	bool is_alternative; /* one of these suffices */
};

/* Reads an encoded list in order. */
struct dependency_reader {
	struct unpack u;
	uint32_t left;
};

/* A list being built. Starts zeroed. */
struct dependency_list {
	struct job_dependency *items;
	uint32_t count, capacity;
};

/* Fails with ERR_USAGE if `job` has a colon or an impossible length, or with ERR_TOO_BIG at
 * DEPENDENCIES_MAX. */
MUST_USE enum err dependency_list_add(struct dependency_list *list, struct bytes job,
				      enum dependency_condition condition);
/* For one from another list, so there is room. */
void dependency_list_append(struct dependency_list *list, const struct job_dependency *dependency);
void dependency_list_fini(struct dependency_list *list);

struct dependency_reader dependencies_read(struct bytes encoded);
/* Returns false after the last one. */
bool dependencies_next(struct dependency_reader *reader, struct job_dependency *out);
/* `encoded` may be empty. */
uint32_t dependencies_count(struct bytes encoded);
struct job_dependency dependencies_at(struct bytes encoded, uint32_t i);
/* Validate and consume an array of 1 to DEPENDENCIES_MAX entries. Returns its bytes, borrowed. */
struct bytes dependencies_decode(struct unpack *u);
/* Writes nothing if `count` is 0. */
MUST_USE enum err dependencies_encode(const struct job_dependency *dependencies, uint32_t count,
				      struct buffer *out);
