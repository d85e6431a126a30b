/* Finds out whom a bearer token stands for. */
#pragma once

#include "sched/shared/auth/records.h"

enum token_status {
	TOKEN_VALID,
	TOKEN_MALFORMED,
	TOKEN_UNKNOWN,
	TOKEN_EXPIRED,
	/* Those of a job's token come last. */
	TOKEN_JOB_KEY_UNKNOWN,
	TOKEN_JOB_ENDED,
	TOKEN_JOB_EXCLUDED,
	TOKEN_JOB_OWNER_GONE
};

/* `principal` and `record` are meaningful only for TOKEN_VALID. */
enum token_status token_verify(const struct kv *map, struct bytes token, uint64_t wall_us,
			       struct principal *principal, struct token_record *record);
/* The error message for any other status. */
const char *token_status_error(enum token_status status);
