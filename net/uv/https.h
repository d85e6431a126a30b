/* The supervisor of witan-http. It binds the public port and hands the socket to the helper, so
 * connections wait in the backlog while the helper starts or restarts. */
#pragma once

#include <uv.h>

#include "core/proto/https_status.h"
#include "net/uv/loop.h"

struct https_supervisor {
	const struct loop_options *options;
	struct https_status status;
	struct https_child *child; /* NULL unless the helper is running */
	int listener;              /* -1 unless bound */
	uint32_t bind_attempts;
	uint32_t backoff_ms;
	uv_timer_t timer; /* the next attempt to bind or start, or the next ping */
};

/* Start serving, if this node is configured to. Fails, with a message in `status.error`, only if
 * public_port was set explicitly and cannot be bound. Close the supervisor in either case. */
MUST_USE enum err https_supervisor_open(struct https_supervisor *s, uv_loop_t *loop,
					const struct loop_options *options);
/* Have the helper reload its certificate, with the current settings. */
void https_supervisor_reload(struct https_supervisor *s);
/* Stop the helper, within EXIT_FLUSH_MS, and release the port. `s` stays in use until the loop has run. */
void https_supervisor_close(struct https_supervisor *s);
