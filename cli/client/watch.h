/* Repeated polling of an RPC, until the process is interrupted or stdout is closed. */
#pragma once

#include "cli/client/pages.h"
#include "cli/format/render.h"

struct watcher {
	void *context;
	/* Make the next request, and return like client_call(). If `reconnected`, the node may have restarted. */
	int (*fetch)(void *context, struct client *c, bool reconnected, struct bytes *body);
	/* Print a response. Any result but EXIT_OK ends the watch. */
	int (*on_response)(void *context, struct bytes body);
};

/* Fetch twice a second, or less often if that is slow. The first call must succeed; after that, an agent restart or a
 * change of director is waited out. Prints errors and returns the exit code. */
int watch_poll(struct client *c, const struct watcher *w);
/* Draws a listing on a cleared terminal, in place of its table. */
struct listing_drawer {
	void *context;
	void (*draw)(void *context, const struct table *table, bool is_cut);
};

/* Watch a listing. A table on a terminal is redrawn when it changes, or by a drawer at every poll. Otherwise every row is printed
 * once, followed by one line per change. `drawer` may be NULL. */
int watch_pages(struct client *c, const struct pages *request, enum output_format format,
		const struct listing_drawer *drawer);
