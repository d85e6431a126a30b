/* Builds the user event that `witan event` and `witan query` send. */
#pragma once

#include "cli/base/options.h"
#include "core/proto/user_event.h"

struct event_args {
	struct user_event event; /* borrows from the arrays below and from the command line */
	/* One byte longer than is valid, so that truncated input still fails validation. */
	char selector[USER_EVENT_SIZE_MAX + 2];
	char payload[USER_EVENT_SIZE_MAX + 2];
};

extern const struct command_option query_options[];

/* The first argument is the name; the others, joined by spaces, are the payload. Prints any error
 * and returns the exit code. */
int event_args_read(struct event_args *args, bool is_query, const struct command_line *line);
/* The RPC_USER_EVENT request, from ARGUMENTS(). */
struct bytes event_args_encode(const struct event_args *args);
