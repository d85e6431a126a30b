/* Transitions between standby and active director, which start and stop the control modules. */
#pragma once

#include "core/machine/notification.h"

struct director;

/* Become a standby: roll back pending batches, tell waiting clients to retry, and detach all
 * workers. `reason` is logged. Does nothing on a standby. */
void leadership_stop(struct director *d, const char *reason);

/* Handle NOTIFY_LEADER. A new epoch restarts the director even if this node led the previous
 * one. */
void leadership_handle_change(struct director *d, const struct notification *notification);
/* Log the reason, and exit with EXIT_CONFIG, which keeps systemd from restarting a program that
 * cannot use the state. */
void leadership_exit(struct director *d, const char *reason);
