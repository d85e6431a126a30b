/* The request and the columns of RPC_HOLDERS. */
#include "sched/shared/api/holders.h"

#include "core/base/codec.h"

CODEC(holders_query, FIELD_STR(name), FIELD_STR(owner));

const struct column holder_columns[] = {HOLDER_COLUMNS(COLUMN_ENTRY)};
const struct column_view holder_view = {VIEW_OF(holder_columns)};
