/* The codec and the column table for labels. */
#include "core/proto/label_rpc.h"

#include "core/base/codec.h"

CODEC(label_request, FIELD_ENUM(action, LABEL_ACTION_COUNT), FIELD_STR(items));

static const struct column label_columns[] = {LABEL_COLUMNS(COLUMN_ENTRY)};
const struct column_view label_view = {VIEW_OF(label_columns)};
