/* The attempts of a job that ran and ended, as its record stores them: oldest first, and at most
 * ATTEMPT_HISTORY_MAX. A job that succeeds at its only attempt stores none, because its
 * record already describes that attempt. */
#pragma once

#include "core/base/id.h"
#include "core/base/pack.h"

#define ATTEMPT_HISTORY_MAX      32u
#define PAST_ATTEMPT_SIZE_MAX    64u /* encoded bytes */
#define ATTEMPT_HISTORY_SIZE_MAX (ATTEMPT_HISTORY_MAX * PAST_ATTEMPT_SIZE_MAX + 8u)

/* The numbers are stored. */
enum attempt_cause {
	ATTEMPT_SUCCEEDED,
	ATTEMPT_EXIT_CODE,
	ATTEMPT_SIGNAL,
	ATTEMPT_TIMEOUT,
	ATTEMPT_OUT_OF_MEMORY,
	ATTEMPT_CANCELLED,
	ATTEMPT_ABORTED,
	ATTEMPT_DRAINED,
	ATTEMPT_LOST,
	ATTEMPT_PREEMPTED,
	ATTEMPT_SHORTAGE,
	ATTEMPT_CHECK_FAILED,
	ATTEMPT_CAUSE_COUNT,
};

/* Clients compare these names. Ends with NULL. */
extern const char *const attempt_cause_names[];

struct past_attempt {
	uint32_t number;
	uint32_t step;
	struct id worker;
	uint64_t started_us, ended_us;
	enum attempt_cause cause;
	int32_t exit_code; /* -1 if there is none */
};

/* Validate a history. The result borrows from the input, and is empty if there are no attempts. */
struct bytes attempt_history_decode(struct unpack *u);
/* `history` must be valid or empty. Returns the number of attempts. */
uint32_t attempt_history_list(struct bytes history, struct past_attempt out[ATTEMPT_HISTORY_MAX]);
/* Returns false if there is none. */
bool attempt_history_last(struct bytes history, struct past_attempt *out);
/* The latest with this number. */
bool attempt_history_find(struct bytes history, uint32_t number, struct past_attempt *out);
/* The result borrows from `scratch`, as `history` may. */
struct bytes attempt_history_append(struct bytes history, const struct past_attempt *attempt,
				    struct buffer *scratch);
