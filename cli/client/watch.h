/* A listing that is followed, until Ctrl-C or until nobody reads any more. On a terminal it is drawn anew when it differs;
 * elsewhere every row is a line at first, and then every change. */
#ifndef CLI_CLIENT_WATCH_H
#define CLI_CLIENT_WATCH_H

#include "cli/client/local.h"
#include "cli/format/render.h"

/* Takes `--watch` or `-w` out of argv: true when it was there. */
bool watch_flag(int *argc, char **argv);

struct watcher {
	void *context;
	/* Of the next question; `anew`: the node was away, and may have been started again. */
	struct bytes (*next_arguments)(void *context, bool reconnected);
	/* Prints what an answer has to say; the exit code. */
	int (*on_response)(void *context, struct bytes body);
};

/* Asks that call twice a second. The exit code, after the sentence: the first answer must be good; later a node that restarts,
 * or a director that is being replaced, is waited for. */
int watch_poll(struct client *c, enum rpc_method method, const struct watcher *w);
/* A listing whose arguments stay. */
int watch_listing(struct client *c, enum rpc_method method, struct bytes arguments,
		  enum output_format format);

#endif
