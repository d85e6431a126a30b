/* Periodic checks of the host resources that fail silently: the node's address, its file
 * descriptors and its log. */
#pragma once

#include <uv.h>

#include "net/uv/loop.h"
#include "net/uv/sink.h"

struct host_monitor {
	uv_timer_t timer;
	const struct loop_options *options;
	struct event_sink sink;
	uint32_t address_missing_s;
	bool is_moving;               /* the node is restarting at another address */
	uint64_t fd_shortages_logged; /* METRIC_FD_SHORTAGES at the last message */
	uint64_t next_fd_log_ms;
};

/* `options` must outlive the monitor. */
void host_monitor_open(struct host_monitor *monitor, uv_loop_t *loop,
		       const struct loop_options *options, struct event_sink sink);
void host_monitor_close(struct host_monitor *monitor);
