/* The user events and queries that a node acts on itself. On the wire only their names tell them
 * from the operator's, so each is parsed here, and the node branches on the result. */
#pragma once

#include "net/node/member_removal.h"

enum builtin_event_kind {
	BUILTIN_NONE, /* for the operator's handlers */
	BUILTIN_REMOVAL,
	BUILTIN_PING,
	BUILTIN_VERSION,
	BUILTIN_LOAD,
	BUILTIN_VIEW,
};

struct builtin_event {
	enum builtin_event_kind kind;
	struct member_removal removal; /* of id_none if the payload is malformed */
};

struct builtin_event builtin_event_parse(const struct user_event *event);
