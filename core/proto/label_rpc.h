/* The request that changes a node's labels, and the listing of them. */
#pragma once

#include "core/base/limits.h"
#include "core/proto/column.h"

/* Wire format. */
enum label_action {
	LABEL_SET,
	LABEL_UNSET,
	LABEL_RESET, /* return to the configured value */
	LABEL_ACTION_COUNT,
};

/* RPC_LABELS_CHANGE. The decoder does not check the items; see label_problem(). */
struct label_request {
	enum label_action action;
	/* Separated by commas: NAME=VALUE to set, and otherwise NAME. Empty to reset all. */
	char items[LABELS_MAX_LEN + 1];
};

MUST_USE enum err label_request_encode(const struct label_request *request, struct buffer *out);
MUST_USE enum err label_request_decode(struct bytes body, struct label_request *out);

/* clang-format off */

/* The response to RPC_LABELS and RPC_LABELS_CHANGE. A configured label that was unset has no value. */
#define LABEL_COLUMNS(X) \
	X(LABEL_NAME, TEXT, "name", IN_TABLE, NO_API) \
	X(LABEL_VALUE, TEXT, "value", IN_TABLE, NO_API) \
	X(LABEL_SOURCE, TEXT, "source", IN_TABLE, NO_API) \
	X(LABEL_CONFIGURED, TEXT, "configured", IN_TABLE, NO_API)
enum label_column { LABEL_COLUMNS(COLUMN_ENUM) };
extern const struct column_view label_view;

/* clang-format on */
