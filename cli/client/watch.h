/* A listing that is followed, until Ctrl-C or until nobody reads any more. On a terminal it is drawn anew when it differs;
 * elsewhere every row is a line at first, and then every change. */
#ifndef CLI_CLIENT_WATCH_H
#define CLI_CLIENT_WATCH_H

#include "cli/client/local.h"
#include "cli/format/render.h"

/* Takes `--watch` or `-w` out of argv: true when it was there. */
bool watch_flag(int *argc, char **argv);

struct watcher {
	void *self;
	/* Of the next question; `anew`: the node was away, and may have been started again. */
	struct bytes (*arguments)(void *self, bool anew);
	/* Prints what an answer has to say; the exit code. */
	int (*take)(void *self, struct bytes body);
};

/* Asks that call twice a second. The exit code, after the sentence: the first answer must be good; later a node that restarts,
 * or a director that is being replaced, is waited for. */
int watch_with(struct client *c, enum call_verb verb, const struct watcher *w);
/* A listing whose arguments stay. */
int watch(struct client *c, enum call_verb verb, struct bytes arguments, enum show_form form);

#endif
