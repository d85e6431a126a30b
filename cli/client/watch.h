/* Repeated polling of an RPC, until the process is interrupted or stdout is closed. */
#ifndef CLI_CLIENT_WATCH_H
#define CLI_CLIENT_WATCH_H

#include "cli/client/local.h"
#include "cli/format/render.h"

struct watcher {
	void *context;
	/* Return the arguments of the next request. If `reconnected`, the node may have
	 * restarted. */
	struct bytes (*next_arguments)(void *context, bool reconnected);
	/* Print a response. Any result but EXIT_OK ends the watch. */
	int (*on_response)(void *context, struct bytes body);
};

/* Call `method` twice a second. The first call must succeed; after that, an agent restart or a
 * change of director is waited out. Prints errors and returns the exit code. */
int watch_poll(struct client *c, enum rpc_method method, const struct watcher *w);
/* Watch a listing. A table on a terminal is redrawn when it changes. Otherwise every row is printed
 * once, followed by one line per change. */
int watch_listing(struct client *c, enum rpc_method method, struct bytes arguments,
		  struct row_filter filter, enum output_format format);

#endif
