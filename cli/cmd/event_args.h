/* What `witan event` and `witan query` have in common: a name, a text, and whom it is for. */
#ifndef CLI_CMD_EVENT_ARGS_H
#define CLI_CMD_EVENT_ARGS_H

#include "core/proto/user_event.h"

struct typed {
	struct notice is;
	char on[NOTICE_MAX + 2];
	char text[NOTICE_MAX + 2];
};

/* Of a query `--on` and `--timeout` are taken, too. The words behind the name are its text, a blank between two. 0, or the exit
 * code after the sentence. */
int typed_read(struct typed *t, bool query, int count, char **rest);
/* The arguments of a CALL_NOTICE, appended. */
void typed_put(const struct typed *t, struct buffer *out);

#endif
