/* The columns of RPC_DRAINS: the machines that are drained or disabled, ordered by name. */
#pragma once

#include "core/proto/column.h"

/* clang-format off */
#define DRAIN_COLUMNS(X) \
	X(DRAIN_NAME, TEXT, "NAME", IN_TABLE, API("name", "The machine's name", .required = true)) \
	X(DRAIN_STATE, TEXT, "STATE", IN_TABLE, \
	  API("state", "draining, drained or disabled", .required = true)) \
	X(DRAIN_MACHINE, TEXT, "MACHINE", IN_TABLE, \
	  API("machine", "connected, disconnected or removed", .required = true)) \
	X(DRAIN_USER, TEXT, "USER", IN_TABLE, API("user", "Who asked for it, or last changed it")) \
	X(DRAIN_SINCE, TIME, "SINCE", IN_TABLE, API("changed_at", "When")) \
	X(DRAIN_REASON, TEXT, "REASON", IN_TABLE, API("reason", "The reason that was given")) \
	X(DRAIN_ID, TEXT, "ID", IN_WIDE, API("id", "The node id, unless it was removed")) \
	X(DRAIN_UID, NUMBER, "UID", IN_JSON, API("uid", "The user's uid"))
/* clang-format on */

enum drain_column { DRAIN_COLUMNS(COLUMN_ENUM) };
extern const struct column drain_columns[];
extern const struct column_view drain_view;
