/* What `witan event` and `witan query` have in common: a name, a text, and whom it is for. */
#ifndef CLI_CMD_EVENT_ARGS_H
#define CLI_CMD_EVENT_ARGS_H

#include "core/proto/user_event.h"

struct event_args {
	struct user_event event;
	char filter[USER_EVENT_SIZE_MAX + 2];
	char text[USER_EVENT_SIZE_MAX + 2];
};

/* Of a query `--on` and `--timeout` are taken, too. The words behind the name are its text, a blank between two. 0, or the exit
 * code after the sentence. */
int event_args_read(struct event_args *t, bool query, int count, char **rest);
/* The arguments of a RPC_USER_EVENT, appended. */
void event_args_encode(const struct event_args *t, struct buffer *out);

#endif
