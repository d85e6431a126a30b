/* RPC_HOLDERS: holders_query -> a listing of the jobs with `always`, and where they run. */
#pragma once

#include "core/base/limits.h"
#include "core/proto/column.h"

struct holders_query {
	char name[NAME_MAX_LEN + 1];  /* empty for the jobs of all names and owners */
	char owner[NAME_MAX_LEN + 1]; /* as for owner_parse(); empty for the caller */
};

MUST_USE enum err holders_query_encode(const struct holders_query *query, struct buffer *out);
MUST_USE enum err holders_query_decode(struct bytes body, struct holders_query *out);

/* The worker, its address and the fence are nil while the job has no attempt. */
/* clang-format off */
#define HOLDER_COLUMNS(X) \
	X(HOLDER_NAME, TEXT, "NAME", IN_TABLE, NO_API) \
	X(HOLDER_OWNER, TEXT, "OWNER", IN_TABLE, NO_API) \
	X(HOLDER_JOB, TEXT, "ID", IN_TABLE, NO_API) \
	X(HOLDER_STATE, TEXT, "STATE", IN_TABLE, NO_API) \
	X(HOLDER_WORKER, TEXT, "WORKER", IN_TABLE, NO_API) \
	X(HOLDER_IP, TEXT, "IP", IN_TABLE, NO_API) \
	X(HOLDER_FENCE, NUMBER, "FENCE", IN_TABLE, NO_API) \
	X(HOLDER_RESTARTS, NUMBER, "RESTARTS", IN_TABLE, NO_API)
/* clang-format on */
enum holder_column { HOLDER_COLUMNS(COLUMN_ENUM) };
extern const struct column holder_columns[];
extern const struct column_view holder_view;
