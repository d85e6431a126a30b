/* The supervisor of witan-http. It binds the public port and hands the socket to the helper, so
 * connections wait in the backlog while the helper starts or restarts.
 *
 * On a former scheduler the helper is a relay, and runs only while there is a scheduler to relay to. */
#pragma once

#include <uv.h>

#include "core/proto/https_relay.h"
#include "net/uv/loop.h"

struct https_supervisor {
	const struct loop_options *options;
	struct https_status status;
	struct https_schedulers schedulers; /* the node keeps them current */
	uint64_t applied_revision;          /* of `schedulers` */
	bool has_turned;
	struct https_relay_record relay; /* if `status.is_relay` */
	struct https_child *child;       /* NULL unless the helper is running */
	int listener;                    /* -1 unless bound */
	uint16_t port;                   /* 0: HTTPS is off */
	uint32_t bind_attempts;
	uint32_t backoff_ms;
	uv_timer_t timer; /* the next attempt to bind or start, or the next ping */
};

void https_supervisor_open(struct https_supervisor *s, uv_loop_t *loop,
			   const struct loop_options *options);
/* Start serving, unless `port` is 0. Fails, with a message in `status.error`, only if this node's
 * public_port was set explicitly and cannot be bound. */
MUST_USE enum err https_supervisor_start(struct https_supervisor *s, uint16_t port);
/* Follow the cluster's policy later on. A port that cannot be bound is only reported. */
void https_supervisor_set_port(struct https_supervisor *s, uint16_t port);
/* Have the helper reload its certificate, with the current settings. */
void https_supervisor_reload(struct https_supervisor *s);
/* Call after the node's turn. */
void https_supervisor_turn(struct https_supervisor *s);
/* Stop the helper, within EXIT_FLUSH_MS, and release the port. `s` stays in use until the loop has run. */
void https_supervisor_close(struct https_supervisor *s);
